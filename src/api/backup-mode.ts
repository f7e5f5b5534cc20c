// The backup mode of an instance, in which its volumes may be copied while it runs.

/** What the operator asks for. */
export interface BackupModeRequest {
  backupName: string;
  immediateCheckpoint: boolean;
  waitForArchive: boolean;
}

/** How far it is, as the operator reads it; files are base64, what is empty is left out (reference: instance manager §6.4). */
export interface BackupModeData {
  backupName: string;
  phase: "starting" | "started" | "closing" | "completed";
  beginLSN?: string;
  endLSN?: string;
  labelFile?: string;
  spcmapFile?: string;
}
