// cdk8s's value classes are taken by shape: the user's copy of cdk8s may not be ours, and their private fields would clash.
import { type Cron, type Duration, type Size, SizeRoundingBehavior } from "cdk8s";
import { PropError } from "./prop-error.ts";

/** A cdk8s `Size`, such as `Size.gibibytes(20)`. */
export type SizeLike = Pick<Size, "toKibibytes">;

/** A cdk8s `Duration`, such as `Duration.days(30)`. */
export type DurationLike = Pick<Duration, "toMilliseconds">;

/** A cdk8s `Cron`, or a string of six fields with seconds first: `"0 0 2 * * *"` is every day at 02:00. */
export type Schedule = string | Pick<Cron, "expressionString">;

/** Another object: its name, or anything that has the name, such as a construct of this library or a cdk8s-plus `Secret`. */
export type Reference = string | { readonly name: string };

/** Part of a `spec`: every field is optional, except in the items of lists. */
export type PartialSpec<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { [Key in keyof T]?: PartialSpec<T[Key]> }
    : T;

function has(value: unknown, member: string): boolean {
  return typeof value === "object" && value !== null && member in value;
}

export function isSize(value: unknown): value is SizeLike {
  return has(value, "toKibibytes");
}

export function isDuration(value: unknown): value is DurationLike {
  return has(value, "toMilliseconds");
}

/** In the largest unit that gives a whole number, which is how Kubernetes writes it back. */
export function formatSize(size: SizeLike, units: readonly string[] = ["Ki", "Mi", "Gi", "Ti", "Pi"]): string {
  const amount = Math.ceil(size.toKibibytes({ rounding: SizeRoundingBehavior.NONE }));
  const power = Math.max(
    units.findLastIndex((_, at) => amount % 1024 ** at === 0),
    0,
  );
  return `${amount / 1024 ** power}${units[power]}`;
}

export function millisecondsOf(duration: DurationLike): number {
  return Math.round(duration.toMilliseconds({ integral: false }));
}

/** In the units that PostgreSQL and Prometheus share. */
export function formatDuration(duration: DurationLike): string {
  const amount = millisecondsOf(duration);
  return amount % 1000 === 0 ? `${amount / 1000}s` : `${amount}ms`;
}

/** A `Cron` has crontab's five fields; schedules here start with seconds. */
export function formatSchedule(schedule: Schedule): string {
  return typeof schedule === "object" && has(schedule, "expressionString")
    ? `0 ${schedule.expressionString}`
    : (schedule as string);
}

/** A spec whose `schedule` is text, as the API wants it. */
export function withScheduleText(spec: { readonly schedule: Schedule }): object {
  return typeof spec?.schedule === "object" ? { ...spec, schedule: formatSchedule(spec.schedule) } : spec;
}

export function nameOf(prop: string, reference: Reference): string {
  const name: unknown = typeof reference === "string" ? reference : reference?.name;
  if (typeof name === "string" && name !== "") return name;
  throw new PropError(prop, 'must be a construct or the name of an object, like "backups"');
}

/** The namespace of a construct of this library or of cdk8s-plus, when it has one. */
export function namespaceOf(reference: unknown): string | undefined {
  type Named = { readonly metadata?: { readonly namespace?: string } };
  const { apiObject, metadata } = (reference ?? {}) as Named & { readonly apiObject?: Named };
  return (apiObject?.metadata ?? metadata)?.namespace;
}

/** The name of an object that has to be in `namespace`. */
export function localName(prop: string, reference: Reference, namespace: string | undefined): string {
  const [name, other] = [nameOf(prop, reference), namespaceOf(reference)];
  if (!namespace || !other || other === namespace) return name;
  throw new PropError(
    prop,
    `"${name}" is in namespace "${other}", and references cannot cross namespaces. Define one with namespace: "${namespace}"`,
  );
}
