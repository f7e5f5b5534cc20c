/** Reason of the events that say how far a copy is: on a Backup, and on a Cluster that is being restored. */
export const progressReasons = { Backup: "BackupProgress", Cluster: "RestoreProgress" } as const;
