// # A database with pgvector from an extension image
//
// It needs PostgreSQL 18 and a Kubernetes with image volumes. The catalog keeps each PostgreSQL image together with the
// extension images that were built for it.
import { type App, Chart } from "cdk8s";
import { Cluster, ImageCatalog } from "../constructs/index.ts";

export interface VectorSearchOptions {
  readonly namespace?: string;
  readonly postgresImage?: string;
  readonly pgvectorImage?: string;
}

export function vectorSearch(app: App, options: VectorSearchOptions = {}): Chart {
  const {
    namespace = "shop",
    postgresImage = "ghcr.io/cloudnative-pg/postgresql:18-minimal-trixie",
    pgvectorImage = "ghcr.io/cloudnative-pg/pgvector:0.8.1-18-trixie",
  } = options;
  const chart = new Chart(app, "vector-search", { namespace });
  const catalog = new ImageCatalog(chart, "images", {
    spec: {
      images: [
        { major: 18, image: postgresImage, extensions: [{ name: "pgvector", image: { reference: pgvectorImage } }] },
      ],
    },
  });
  const cluster = new Cluster(chart, "search", {
    instances: 2,
    storage: "1Gi",
    imageCatalog: { catalog, major: 18 },
    // This mounts the extension's files.
    spec: { postgresql: { extensions: [{ name: "pgvector" }] } },
  });
  // This runs CREATE EXTENSION, under the extension's SQL name.
  cluster.addDatabase("products", { extensions: ["vector"] });
  return chart;
}
