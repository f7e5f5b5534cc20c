import { annotations } from "../../src/api/labels.ts";
import { isPlain } from "../base/merge.ts";
import { checkOptions, PropError } from "../base/prop-error.ts";
import { formatSize, isSize, type SizeLike } from "../base/values.ts";

/** When and how far one kind of volume grows. */
export interface GrowthOptions {
  /** The volume grows once it is this full, in percent. @default 80 */
  readonly threshold?: number;
  /** What each resize adds: a percentage of the present size, such as `"50%"`, or a size. @default "25%" */
  readonly step?: string | SizeLike;
  /** The size beyond which it does not grow by itself. */
  readonly max: string | SizeLike;
}

/** The volumes that grow when they fill up. Their StorageClass must allow expansion. */
export interface VolumeGrowthOptions {
  /** The data volumes. @default - they do not grow */
  readonly storage?: GrowthOptions;
  /** The WAL volumes. @default - they do not grow */
  readonly walStorage?: GrowthOptions;
  /** Tablespace volumes, by the tablespace's name. @default - they do not grow */
  readonly tablespaces?: Readonly<Record<string, GrowthOptions>>;
}

interface GrowthProps {
  readonly volumeGrowth?: VolumeGrowthOptions;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The props with `volumeGrowth` as its annotation, whose values the admission rules then check. */
export function withVolumeGrowth<Props extends GrowthProps>(props: Props): Props {
  const { volumeGrowth: growth } = props;
  if (!growth) return props;
  checkOptions("volumeGrowth", growth, {
    keys: { storage: true, walStorage: true, tablespaces: true },
    example: '{ storage: { max: "100Gi" } }',
  });
  if (props.annotations?.[annotations.volumeGrowth] !== undefined)
    throw new PropError("volumeGrowth", `the annotation ${annotations.volumeGrowth} is set too. Remove one of the two`);
  const { storage, walStorage, tablespaces } = growth;
  const value = {
    storage: toSection("storage", storage),
    walStorage: toSection("walStorage", walStorage),
    tablespaces: isPlain(tablespaces)
      ? Object.fromEntries(
          Object.entries(tablespaces).map(([name, it]) => [name, toSection(`tablespaces.${name}`, it)]),
        )
      : tablespaces,
  };
  return { ...props, annotations: { ...props.annotations, [annotations.volumeGrowth]: JSON.stringify(value) } };
}

function toSection(name: string, options: GrowthOptions | undefined): object | undefined {
  if (options === undefined) return undefined;
  checkOptions(`volumeGrowth.${name}`, options, {
    keys: { threshold: true, step: true, max: true },
    required: ["max"],
    example: '{ threshold: 80, step: "25%", max: "100Gi" }',
  });
  const quantity = (size: unknown) => (isSize(size) ? formatSize(size) : size);
  return { threshold: options.threshold, step: quantity(options.step), max: quantity(options.max) };
}
