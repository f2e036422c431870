/** Sends an operator's decisions about an object store that differs from the cluster's metadata. */
import { KafkaError, type Cluster } from '@jackdaw/client';
import { apis, ErrorCode, storeActions } from '@jackdaw/protocol';

/** Whether the cluster has stopped changing the store, because the store is ahead of its metadata. */
export async function isStoreAhead(cluster: Cluster): Promise<boolean> {
  const report = await cluster.callAny(apis.describeHealth, { wantsAddressCheck: false });
  if (report.errorCode !== ErrorCode.NONE) throw new KafkaError(report.errorCode);
  if (!report.isAuthorized) throw new KafkaError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  return report.foreignStoreObject !== '';
}

/** Declares that no other copy of the cluster uses the store. It changes nothing unless the store is ahead of the metadata. */
export function claimStore(cluster: Cluster): Promise<void> {
  return alterStore(cluster, storeActions.claim, 'claim the store');
}

/** Lets the backup begin again in a store that has none of its restore points. It deletes nothing. */
export function startBackupOver(cluster: Cluster): Promise<void> {
  return alterStore(cluster, storeActions.startBackupOver, 'start the backup over');
}

async function alterStore(cluster: Cluster, action: number, what: string): Promise<void> {
  await cluster.retrying(
    async () => {
      const { errorCode, errorMessage } = await cluster.callAny(apis.alterStore, { action });
      if (errorCode !== ErrorCode.NONE) throw new KafkaError(errorCode, errorMessage);
    },
    { what },
  );
}
