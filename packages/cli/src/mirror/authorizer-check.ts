/**
 * Checks that this cluster would restrict access to a mirror's copies, as the source does.
 */
import { describeConfigs, KafkaError, listAcls, UnsupportedError, type Cluster, type Obstacle } from '@jackdaw/client';
import { enableAuthorizer, unenforcedAcls, type FindingCode } from '@jackdaw/mirror';
import { ErrorCode } from '@jackdaw/protocol';
import type { Output } from '../output/output.ts';

export interface AccessCheck {
  /** Whether both clusters have an authorizer. */
  readonly isEnforcedByBoth: boolean;
  readonly obstacles: readonly Obstacle<FindingCode>[];
}

const allowEveryoneKey = 'allow.everyone.if.no.acl.found';

export async function checkAccess(
  source: Cluster,
  target: Cluster,
  { copiesAcls }: { readonly copiesAcls: boolean },
): Promise<AccessCheck> {
  const sourceAuthorizer = await probeAuthorizer(source);
  if (sourceAuthorizer === 'none') return { isEnforcedByBoth: false, obstacles: [] };
  const obstacles: Obstacle<FindingCode>[] = [];
  const isEnforcedByBoth = (await probeAuthorizer(target)) !== 'none';
  if (!isEnforcedByBoth) {
    const message = 'the source enforces ACLs, but this cluster has no authorizer, so any client could read the copies';
    obstacles.push({ code: 'open-target', message, remedy: enableAuthorizer });
  } else if ((await allowsEveryone(target)) === true && (await allowsEveryone(source)) === false) {
    const message = 'unlike the source, this cluster lets any client read a topic that has no ACLs';
    obstacles.push({ code: 'open-target', message, remedy: `set ${allowEveryoneKey}=false on all brokers` });
  }
  if (isEnforcedByBoth && copiesAcls && sourceAuthorizer === 'denied') {
    const message = "the mirror's user may not read the source's ACLs, and the mirror creates no topic without them";
    const remedy = 'grant that user DESCRIBE on the source cluster, or pass --no-acls and create the ACLs yourself';
    obstacles.push({ code: 'source-unreadable', message, remedy });
  }
  return { isEnforcedByBoth, obstacles };
}

/**
 * Warns if the target cluster has no authorizer to enforce the copied ACLs. It is not an error, because the operator may enable
 * one later.
 */
export async function warnWithoutAuthorizer(out: Output, target: Cluster): Promise<void> {
  if ((await probeAuthorizer(target)) === 'none') out.warn(`${unenforcedAcls}; ${enableAuthorizer}, or drop --acls`);
}

/** `denied` means that the cluster has an authorizer, and that the user may not read its ACLs. */
async function probeAuthorizer(cluster: Cluster): Promise<'none' | 'readable' | 'denied'> {
  try {
    await listAcls(cluster.probing(), { resourceType: 'CLUSTER' });
    return 'readable';
  } catch (error) {
    if (error instanceof UnsupportedError) return 'none';
    if (error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED) return 'none';
    if (error instanceof KafkaError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return 'denied';
    throw error;
  }
}

/** Returns null if the value is hidden. Kafka omits the config if it is not set, and otherwise hides its value. */
async function allowsEveryone(cluster: Cluster): Promise<boolean | null> {
  const resource = { type: 'broker' as const, name: String([...cluster.brokers.keys()][0]) };
  const [configs] = await describeConfigs(cluster.probing(), [resource], { keys: [allowEveryoneKey] });
  if (configs?.error !== undefined) return null;
  const { value = 'false' } = configs?.entries[0] ?? {};
  return value === null ? null : value.trim().toLowerCase() === 'true';
}
