import { ApiObject } from "cdk8s";
import { activeBootstrap, applicationDatabase, isReplicaCluster, secretNames } from "../../src/api/cluster-facts.ts";
import { ports } from "../../src/api/constants.ts";
import { childNames } from "../../src/api/names.ts";
import { wantsApplicationSecret } from "../../src/build/credentials.ts";
import { poolerServicePort } from "../../src/build/pooler/service.ts";
import type { CustomResource } from "../base/custom-resource.ts";
import { checkOptions, forObject, PropError } from "../base/prop-error.ts";
import { namespaceOf } from "../base/values.ts";
import type { Database } from "../database/database.ts";
import type { DatabaseRole } from "../database/database-role.ts";
import type { Pooler } from "../pooler/pooler.ts";
import { currentManifest } from "./facts.ts";

/** The value of an environment variable. It is an `EnvValue` to every cdk8s-plus, and with a `name` a Kubernetes `EnvVar`. */
export interface EnvReference {
  /** A value that is known at synth. */
  readonly value?: string;
  /** A key of a Secret in the cluster's namespace. */
  readonly valueFrom?: { readonly secretKeyRef: { readonly name: string; readonly key: string } };
}

/** What to connect to, and as whom. */
export interface ConnectionOptions {
  /** A database of `addDatabase`, or its name in PostgreSQL. @default - the application database */
  readonly database?: Database | string;
  /** A role of `addRole` that has a password. @default - the owner of the application database */
  readonly role?: DatabaseRole;
  /** The Service to connect to. @default primary */
  readonly via?: "primary" | "replicas" | Pooler;
}

/** References to what an application needs to connect. No password is ever written into a manifest. */
export class Connection {
  readonly #cluster: CustomResource;
  readonly #options: ConnectionOptions;

  /** @internal */
  constructor(cluster: CustomResource, options: ConnectionOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#explained(() =>
      checkOptions("connectionFor", options, {
        keys: { database: true, role: true, via: true },
        example: "{ database: reports }",
      }),
    );
  }

  /** `postgresql://user:password@host:5432/database`. Only the operator's own Secret holds one; otherwise use `env`. */
  get uri(): EnvReference {
    return this.#generated("uri", "uri");
  }

  /** The same as a JDBC URL. */
  get jdbcUri(): EnvReference {
    return this.#generated("jdbcUri", "jdbc-uri");
  }

  /** Name of the Service, with its namespace when that is known. */
  get host(): EnvReference {
    const { via = "primary" } = this.#options;
    const names = childNames(this.#cluster.name);
    const service = via === "primary" ? names.rw : via === "replicas" ? names.ro : via.name;
    if (!service) this.#refuse("via", 'must be "primary", "replicas" or a Pooler');
    const namespace = namespaceOf(this.#cluster);
    return { value: namespace ? `${service}.${namespace}` : service };
  }

  /** Port of the Service. */
  get port(): EnvReference {
    const { via } = this.#options;
    const pooled = typeof via === "object" ? poolerServicePort(ApiObject.of(via).toJson().spec) : undefined;
    return { value: String(pooled?.port ?? ports.postgres) };
  }

  /** Name of the database. */
  get database(): EnvReference {
    const { database = applicationDatabase(currentManifest(this.#cluster))?.database } = this.#options;
    if (!database)
      this.#refuse(
        "database",
        'the cluster has no application database. Use connectionFor({ database: "orders", role })',
      );
    return { value: typeof database === "string" ? database : specOf(database).name };
  }

  /** Name of the role. */
  get user(): EnvReference {
    return fromSecret(this.secretName, "username");
  }

  /** Password of the role. */
  get password(): EnvReference {
    return fromSecret(this.secretName, "password");
  }

  /** The CA of the server's certificate, in PEM. */
  get ca(): EnvReference {
    return fromSecret(this.caSecretName, "ca.crt");
  }

  /** `PGHOST`, `PGPORT`, `PGDATABASE`, `PGUSER` and `PGPASSWORD`, which libpq and most drivers read. */
  get env(): Record<"PGHOST" | "PGPORT" | "PGDATABASE" | "PGUSER" | "PGPASSWORD", EnvReference> {
    return {
      PGHOST: this.host,
      PGPORT: this.port,
      PGDATABASE: this.database,
      PGUSER: this.user,
      PGPASSWORD: this.password,
    };
  }

  /** Name of the Secret with `username` and `password`. */
  get secretName(): string {
    const { role } = this.#options;
    if (role) {
      const { name, passwordSecret } = specOf(role);
      return (
        passwordSecret?.name ??
        this.#refuse("role", `"${name}" has no password. Write addRole("${name}", { password: secret })`)
      );
    }
    const manifest = currentManifest(this.#cluster);
    if (wantsApplicationSecret(manifest) || activeBootstrap(manifest)?.secret?.name) return secretNames(manifest).app;
    const why = isReplicaCluster(manifest) ? "a replica cluster" : "a cluster without an application database";
    return this.#refuse(
      "connection",
      `the operator creates no Secret for ${why}. Name yours in spec.bootstrap, like recovery: { secret: { name: "orders-app" } }`,
    );
  }

  /** Name of the Secret with `ca.crt`. It may hold the CA's private key too, so mount that one key only. */
  get caSecretName(): string {
    return secretNames(currentManifest(this.#cluster)).serverCa;
  }

  #generated(prop: string, key: string): EnvReference {
    const { database, role, via = "primary" } = this.#options;
    const name = this.secretName;
    const isOwnSecret = wantsApplicationSecret(currentManifest(this.#cluster));
    if (isOwnSecret && !database && !role && via === "primary") return fromSecret(name, key);
    const why =
      isOwnSecret || role
        ? "only the application database's owner has one, to the primary"
        : `your Secret "${name}" need not hold one`;
    return this.#refuse(
      `connection.${prop}`,
      `${why}. Write envVariables: connection.env, or use host, user and password`,
    );
  }

  #refuse(prop: string, message: string): never {
    return this.#explained(() => {
      throw new PropError(prop, message);
    });
  }

  #explained<T>(action: () => T): T {
    return forObject("Cluster", this.#cluster.name, action);
  }
}

function fromSecret(name: string, key: string): EnvReference {
  return { valueFrom: { secretKeyRef: { name, key } } };
}

function specOf(member: CustomResource): {
  readonly name: string;
  readonly passwordSecret?: { readonly name: string };
} {
  return ApiObject.of(member).toJson().spec;
}
