import { kubectl } from "../e2e/support/kubectl.ts";
import { signalRuntime } from "../e2e/support/runtime-processes.ts";
import { freezeContainer } from "./container-freezer.ts";
import { type Fault, nothing } from "./fault.ts";
import { deleteByForce, inInstance } from "./in-instance.ts";

/** Faults of the primary's pod and of its processes. */
export const podFaults: Readonly<Record<string, Fault>> = {
  "pod-deleted": {
    about: "the primary's pod is force-deleted",
    holdSeconds: 0,
    make: async ({ cluster, primary }) => {
      await deleteByForce(cluster.namespace, primary.name);
      return nothing;
    },
  },
  "pod-deleted-in-a-second": {
    about: "the primary's pod is deleted with a grace period of 1 s",
    holdSeconds: 0,
    make: async ({ cluster, primary }) => {
      await kubectl(["delete", "pod", "-n", cluster.namespace, primary.name, "--grace-period=1"]);
      return nothing;
    },
  },
  "postmaster-killed": {
    about: "the postmaster is killed",
    holdSeconds: 0,
    make: once("kill -9 $(head -1 $PGDATA/postmaster.pid)"),
  },
  "postmaster-stopped": {
    about: "only the postmaster is frozen for 30 s (SIGSTOP): sessions continue, new connections hang",
    holdSeconds: 30,
    make: stopped((signal) => `kill -${signal} $(head -1 $PGDATA/postmaster.pid)`),
  },
  "walsenders-stopped": {
    about: "the WAL senders are frozen for 20 s (SIGSTOP)",
    holdSeconds: 20,
    make: stopped(signalWalSenders),
  },
  "runtime-killed": {
    about: "the instance manager's runtime is killed",
    holdSeconds: 0,
    survived: true,
    make: once(signalRuntime("KILL")),
  },
  "runtime-stopped": {
    about: "the instance manager's runtime is frozen (SIGSTOP)",
    holdSeconds: 20,
    make: once(signalRuntime("STOP")),
  },
  "processes-stopped": {
    about: "all processes of the primary's container except PID 1 are frozen for 25 s (SIGSTOP)",
    holdSeconds: 25,
    // To all that may be signalled but the sender; the first process of a container is out of its reach.
    make: stopped((signal) => `kill -${signal} -1`),
  },
  "container-frozen": {
    about: "the primary's container is frozen for 25 s, longer than the Lease",
    holdSeconds: 25,
    stopsLauncher: true,
    make: (scene) => freezeContainer(scene, scene.primary),
  },
  "container-frozen-briefly": {
    about: "the primary's container is frozen for 9 s",
    holdSeconds: 9,
    survived: true,
    make: (scene) => freezeContainer(scene, scene.primary),
  },
};

/** Runs a script in the primary's container; nothing has to be ended. */
function once(script: string): Fault["make"] {
  return async (scene) => {
    await inInstance(scene, scene.primary, script);
    return nothing;
  };
}

/** Stops processes of the primary's container by the script that sends a signal, and lets them go on in the end. */
function stopped(script: (signal: string) => string): Fault["make"] {
  return async (scene) => {
    const send = (signal: string) => inInstance(scene, scene.primary, script(signal));
    await send("STOP");
    // They may have been ended meanwhile, and the pod too.
    return () => send("CONT").catch(() => undefined);
  };
}

/** Fails when there is none: a fault that was not made proves nothing. */
function signalWalSenders(signal: string): string {
  return `
pids=$(psql -X -A -t -c "select pid from pg_stat_replication where state = 'streaming'" -d postgres)
[ -n "$pids" ] && kill -${signal} $pids`;
}
