import { driverName, expandableStorageClass, snapshotClass } from "../../csi/names.ts";

/** Command lines of the programs that turn claims and VolumeSnapshots into calls of the driver; they run beside the control plane. */
export function csiControllerArguments(
  kubeconfig: string,
  socket: string,
): { provisioner: string[]; resizer: string[]; snapshotter: string[]; snapshotController: string[] } {
  const common = [`--kubeconfig=${kubeconfig}`, `--csi-address=${socket}`, "--kube-api-qps=50", "--kube-api-burst=100"];
  return {
    provisioner: [...common, "--default-fstype=xfs", "--strict-topology", "--retry-interval-max=5s"],
    resizer: [...common, "--retry-interval-max=5s"],
    snapshotter: [...common, "--retry-interval-max=5s"],
    snapshotController: [
      `--kubeconfig=${kubeconfig}`,
      "--kube-api-qps=50",
      "--kube-api-burst=100",
      "--retry-interval-max=5s",
    ],
  };
}

/** What the cluster has to know of the driver: how it is used, and its classes. */
export function csiManifests(): object[] {
  return [
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "CSIDriver",
      metadata: { name: driverName },
      spec: {
        attachRequired: false,
        podInfoOnMount: false,
        fsGroupPolicy: "File",
        volumeLifecycleModes: ["Persistent"],
      },
    },
    {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: expandableStorageClass },
      provisioner: driverName,
      // The volume is made on the node that its first pod goes to.
      volumeBindingMode: "WaitForFirstConsumer",
      reclaimPolicy: "Delete",
      allowVolumeExpansion: true,
    },
    {
      apiVersion: "snapshot.storage.k8s.io/v1",
      kind: "VolumeSnapshotClass",
      metadata: { name: snapshotClass, annotations: { "snapshot.storage.kubernetes.io/is-default-class": "true" } },
      driver: driverName,
      deletionPolicy: "Delete",
    },
  ];
}
