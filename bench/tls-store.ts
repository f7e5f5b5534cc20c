import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { choosePort } from "../local/process/free-port.ts";
import type { ObjectStore } from "../src/ports/object-store.ts";
import { createS3Store } from "../src/store/s3/s3-store.ts";
import { caExtensions, opensslCertificate } from "../test/support/openssl-certificates.ts";
import { type S3Server, startS3Server } from "../test/support/s3-server.ts";
import { inFolder } from "./base/passes.ts";

/** SeaweedFS with a TLS port, which pgBackRest requires. */
export interface TlsStore {
  server: S3Server;
  bucket: string;
  /** The TLS port on 127.0.0.1. */
  port: number;
  ca: string;
  caFile: string;
  /** A client for set-up and checks. */
  store: ObjectStore;
  /** Scratch space that PostgreSQL's user may write to. */
  folder: string;
}

export function withTlsStore<T>(work: (s3: TlsStore) => Promise<T>): Promise<T> {
  return inFolder(async (folder) => {
    const issuer = opensslCertificate({ subject: "/CN=bench", extensions: caExtensions });
    // pgBackRest 2.45 compares even an address with DNS names only.
    const extensions = ["subjectAltName=DNS:127.0.0.1,IP:127.0.0.1"];
    const leaf = opensslCertificate({ subject: "/CN=127.0.0.1", extensions, issuer });
    const [caFile, certFile, keyFile] = [join(folder, "ca.crt"), join(folder, "s3.crt"), join(folder, "s3.key")];
    await writeFile(caFile, issuer.certificate, { mode: 0o644 });
    await writeFile(certFile, leaf.certificate);
    await writeFile(keyFile, leaf.privateKey, { mode: 0o600 });
    const port = await choosePort();
    const flags = [`-s3.port.https=${port}`, `-s3.cert.file=${certFile}`, `-s3.key.file=${keyFile}`];
    const server = await startS3Server(flags);
    const bucket = "bench";
    const store = await createS3Store(server.options(bucket));
    try {
      await store.checkBucket({ create: true });
      return await work({ server, bucket, port, ca: issuer.certificate, caFile, store, folder });
    } finally {
      store.close();
      await server.stop();
    }
  });
}
