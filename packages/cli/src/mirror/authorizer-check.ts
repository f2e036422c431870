/**
 * Checks that this cluster would enforce the ACLs that a mirror is about to copy.
 */
import { KafkaError, listAcls, type Cluster } from '@jackdaw/client';
import { enableAuthorizer, unenforcedAcls } from '@jackdaw/mirror';
import { ErrorCode } from '@jackdaw/protocol';
import { CommandError } from '../failure.ts';
import type { Output } from '../output/output.ts';

/** Throws if the cluster has no authorizer. With `isForced`, it only warns. */
export async function expectAuthorizer(out: Output, target: Cluster, isForced: boolean): Promise<void> {
  if (await hasAuthorizer(target)) return;
  if (isForced) return out.warn(unenforcedAcls);
  throw new CommandError('SECURITY_DISABLED', `--acls: ${unenforcedAcls}`, {
    hint: `${enableAuthorizer}, or drop --acls; --force copies the ACLs for an authorizer that you enable later`,
  });
}

async function hasAuthorizer(cluster: Cluster): Promise<boolean> {
  try {
    await listAcls(cluster, { resourceType: 'CLUSTER' });
    return true;
  } catch (error) {
    if (error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED) return false;
    if (error instanceof KafkaError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return true;
    throw error;
  }
}
