import { execFile } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import pg from "pg";
import { choosePort } from "../../../local/process/free-port.ts";
import { type Contained, spawnContained } from "../../support/contained.ts";
import { installPgbouncer } from "../../support/pgbouncer.ts";
import { clusterName, type Lab, type LabInstance, until } from "./lab.ts";
import { namespace } from "./lab-instance.ts";
import { listProcesses } from "./processes.ts";

/** Does what the operator does for a cluster with poolers; gives the path of PgBouncer. */
export async function prepareForPoolers(lab: Lab, primary: LabInstance): Promise<string> {
  await lab.issueSecret("lab-pooler", "cnpg_pooler_pgbouncer");
  await lab.patchStatus({ poolerIntegrations: { pgBouncerIntegration: { secrets: ["lab-pooler"] } } });
  await until("the auth query", async () => primary.psql("SELECT count(*) FROM public.user_search('app')") === "1");
  return installPgbouncer(lab.root);
}

/** A Pooler with one pod: the real manager and the real PgBouncer, in front of the lab's `-rw`. */
export class LabPooler {
  readonly lab: Lab;
  readonly name: string;
  readonly scratch: string;
  port = 0;
  metricsPort = 0;
  #running: Contained | undefined;
  #version = 0;
  readonly #clients: pg.Client[] = [];

  constructor(lab: Lab, name: string) {
    this.lab = lab;
    this.name = name;
    this.scratch = join(lab.root, name);
  }

  async start(program: string, pgbouncer: object, environment: Record<string, string> = {}): Promise<void> {
    const { lab, name } = this;
    [this.port, this.metricsPort] = [await choosePort(), await choosePort()];
    mkdirSync(this.scratch);
    lab.giveAway(this.scratch);
    const spec = { cluster: { name: clusterName }, pgbouncer };
    await lab.apply({ apiVersion: "postgresql.cnpg.io/v1", kind: "Pooler", metadata: { name }, spec });
    await this.noteSecrets();
    const log = openSync(`${this.scratch}.log`, "a");
    const env = {
      PATH: "/usr/bin:/bin",
      KUBECONFIG: join(lab.root, "kubeconfig"),
      NAMESPACE: namespace,
      POOLER_NAME: name,
      CNPG_TS_ROOT: this.scratch,
      CNPG_TS_PGBOUNCER: program,
      CNPG_TS_POOLER_PORT: String(this.port),
      CNPG_TS_METRICS_PORT: String(this.metricsPort),
      CNPG_TS_SERVICE_RW: "127.0.0.1",
      CNPG_TS_PRIMARY_PORT: String(lab.proxy.port),
      ...environment,
    };
    const command = [lab.node, lab.bundle, "pgbouncer", "run"];
    this.#running = spawnContained(command, { env, user: lab.user, stdio: ["ignore", log, log] });
    closeSync(log);
    await until(`${name} to listen`, async () => this.output.includes("process up")).catch((error) => {
      throw new Error(this.output, { cause: error });
    });
  }

  get output(): string {
    return readFileSync(`${this.scratch}.log`, "utf8");
  }

  get exit(): Promise<number | string> | undefined {
    return this.#running?.exit;
  }

  count(text: string): number {
    return this.output.split(text).length - 1;
  }

  /** Writes new versions of the Secrets into the status, as the operator does. */
  noteSecrets(): Promise<void> {
    const entry = (name: string) => ({ name, version: String(++this.#version) });
    const secrets = { clientTLS: entry("lab-server"), clientCA: entry("lab-ca"), serverCA: entry("lab-ca") };
    return this.patch({ status: { secrets } }, "--subresource=status");
  }

  async patch(body: object, ...flags: string[]): Promise<void> {
    const patch = ["--type=merge", "-p", JSON.stringify(body), ...flags];
    await this.lab.plane.kubectl(["patch", "pooler", this.name, "-n", namespace, ...patch]);
  }

  configure(pgbouncer: object): Promise<void> {
    return this.patch({ spec: { pgbouncer } });
  }

  async connect(config: pg.ClientConfig = {}): Promise<pg.Client> {
    const login = { user: "app", password: "app-password", database: "app" };
    const client = new pg.Client({ host: "127.0.0.1", port: this.port, ...login, ...config });
    client.on("error", () => undefined);
    await client.connect();
    this.#clients.push(client);
    return client;
  }

  /** The first two columns of an answer of the admin console, which only PgBouncer's own system user gets. */
  async show(what: string): Promise<Record<string, string>> {
    const lines = (await this.admin(`SHOW ${what}`)).split("\n");
    return Object.fromEntries(lines.map((line) => line.split("|").slice(0, 2)));
  }

  async admin(command: string): Promise<string> {
    const where = ["-h", join(this.scratch, "run"), "-p", String(this.port), "-U", "pgbouncer", "pgbouncer"];
    const options = { ...this.lab.user, cwd: "/" };
    return (await promisify(execFile)(join(this.lab.binDir, "psql"), ["-XAtc", command, ...where], options)).stdout;
  }

  async isPaused(): Promise<boolean> {
    return (await this.show("STATE"))["paused"] === "yes";
  }

  /** Signals the manager, and not PgBouncer. */
  signal(signal: NodeJS.Signals): void {
    const isOurs = (pid: number) => readFileSync(`/proc/${pid}/environ`, "utf8").includes(`=${this.scratch}\0`);
    const isManager = (command: string) => command.startsWith(`${this.lab.node}\0${this.lab.bundle}\0pgbouncer`);
    const manager = listProcesses().find(({ pid, command }) => isManager(command) && isOurs(pid));
    if (!manager) throw new Error(`the manager of ${this.name} does not run`);
    process.kill(manager.pid, signal);
  }

  async remove(): Promise<void> {
    await this.#running?.kill();
    await Promise.all(this.#clients.map((client) => client.end().catch(() => undefined)));
  }
}
