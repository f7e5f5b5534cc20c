// cdk8s validates the whole app again for every chart. The checks here run once and their result is kept until something changes.
import { ApiObject } from "cdk8s";
import type { IConstruct } from "constructs";
import { ownGroup } from "../../src/api/restore-drill.ts";
import { buildSamplePod } from "../../src/build/sample-pod.ts";
import { type CheckedObject, checkObject } from "../../src/schema/checks/check-object.ts";
import type { Problem } from "../../src/schema/checks/finding.ts";
import { checkRelations } from "../../src/schema/checks/relations.ts";

interface Entry {
  readonly text: string;
  readonly checked: CheckedObject;
}

const checks = new WeakMap<IConstruct, AppCheck>();

/** The problems of the objects of our API groups in one app, whichever construct made them. */
export class AppCheck {
  readonly #root: IConstruct;
  readonly #entries = new WeakMap<ApiObject, Entry>();
  #problems: Map<ApiObject, Problem[]> | undefined;
  readonly #asked = new Set<ApiObject>();
  #hasFailed = false;
  #isRunning = false;

  private constructor(root: IConstruct) {
    this.#root = root;
  }

  static of(construct: IConstruct): AppCheck {
    const { root } = construct.node;
    const check = checks.get(root) ?? new AppCheck(root);
    checks.set(root, check);
    return check;
  }

  /** An object was added or changed. */
  invalidate(): void {
    this.#problems = undefined;
  }

  /** Synth is about to stop. The user may fix the cause in ways that nobody reports, so the next validation looks again. */
  noteFailure(): void {
    this.#hasFailed = true;
  }

  /** Whether an object was checked as something else than it is now, as after a change of its metadata or of a `Lazy`. */
  isOutdated(object: ApiObject, manifest: object): boolean {
    const entry = this.#isRunning ? undefined : this.#entries.get(object);
    return entry !== undefined && entry.text !== JSON.stringify(manifest);
  }

  problemsOf(object: ApiObject): readonly Problem[] {
    // An object that is asked about twice shows that the next validation of the app has begun.
    if (this.#hasFailed && this.#asked.has(object)) this.invalidate();
    this.#problems ??= this.#run();
    this.#asked.add(object);
    return this.#problems.get(object) ?? [];
  }

  #run(): Map<ApiObject, Problem[]> {
    this.#asked.clear();
    this.#hasFailed = false;
    this.#isRunning = true;
    try {
      const objects = this.#root.node.findAll().filter(isOfOurGroups);
      const checked = objects.map((object) => this.#check(object));
      const problems = checked.map((entry) => [...entry.problems]);
      for (const finding of checkRelations(checked)) problems[finding.index]?.push(finding);
      return new Map(objects.map((object, index) => [object, problems[index] ?? []]));
    } finally {
      this.#isRunning = false;
    }
  }

  #check(object: ApiObject): CheckedObject {
    const manifest: unknown = object.toJson();
    const text = JSON.stringify(manifest);
    const known = this.#entries.get(object);
    if (known?.text === text) return known.checked;
    const checked = checkObject(manifest, { buildPod: buildSamplePod });
    this.#entries.set(object, { text, checked });
    return checked;
  }
}

function isOfOurGroups(construct: IConstruct): construct is ApiObject {
  return (
    ApiObject.isApiObject(construct) && (construct.apiGroup.endsWith(".cnpg.io") || construct.apiGroup === ownGroup)
  );
}
