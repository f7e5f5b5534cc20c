import { dirname } from "node:path";
import type { InstanceContext } from "../instance-context.ts";

/** Beside PGDATA, where pg_rewind does not remove it and backups do not copy it. */
export function damageRecordPath({ paths }: InstanceContext): string {
  return `${dirname(paths.pgData)}/.cnpg-ts.damaged`;
}

/** The damage that was found on this volume, also by an earlier container. */
export function readDamageRecord(context: InstanceContext): Promise<string | undefined> {
  return context.files.read(damageRecordPath(context));
}

export async function writeDamageRecord(context: InstanceContext, damage: string): Promise<void> {
  await context.files.writeAtomic(damageRecordPath(context), damage, 0o600);
}

export async function clearDamageRecord(context: InstanceContext): Promise<void> {
  const path = damageRecordPath(context);
  // Even unlinking a missing file blocks on a frozen file system.
  if (await context.files.exists(path)) await context.files.remove(path);
}
