/**
 * Checks that this cluster would restrict access to a mirror's copies, as the source does.
 */
import { abridged } from '@jackdaw/base';
import { aclText, describeConfigs, KafkaError, listAcls, UnsupportedError } from '@jackdaw/client';
import type { Acl, Cluster, Obstacle } from '@jackdaw/client';
import { covers, enableAuthorizer, unenforcedAcls, type FindingCode } from '@jackdaw/mirror';
import { ErrorCode } from '@jackdaw/protocol';
import type { Output } from '../output/output.ts';
import type { PreviewedTopic } from './preview.ts';

export interface AccessCheck {
  /** Whether both clusters have an authorizer. */
  readonly isEnforcedByBoth: boolean;
  readonly obstacles: readonly Obstacle<FindingCode>[];
}

const allowEveryoneKey = 'allow.everyone.if.no.acl.found';

export async function checkAccess(
  source: Cluster,
  target: Cluster,
  { copiesAcls, topics }: { readonly copiesAcls: boolean; readonly topics: readonly PreviewedTopic[] },
): Promise<AccessCheck> {
  const sourceAuthorizer = await probeAuthorizer(source);
  if (sourceAuthorizer === 'none') return { isEnforcedByBoth: false, obstacles: [] };
  const obstacles: Obstacle<FindingCode>[] = [];
  const targetAuthorizer = await probeAuthorizer(target);
  const isEnforcedByBoth = targetAuthorizer !== 'none';
  if (!isEnforcedByBoth) {
    const message = 'the source enforces ACLs, but this cluster has no authorizer, so any client could read the copies';
    obstacles.push({ code: 'open-target', message, remedy: enableAuthorizer });
  } else if ((await allowsEveryone(target)) === true && (await allowsEveryone(source)) !== true) {
    const message = 'this cluster lets any client read a topic that has no ACLs, and the source is not known to do so';
    obstacles.push({ code: 'open-target', message, remedy: `set ${allowEveryoneKey}=false on all brokers` });
  }
  if (targetAuthorizer === 'readable') {
    const sourceRules = sourceAuthorizer === 'readable' ? await readRulesOf(source) : [];
    const wider = widerRules(await readRulesOf(target), sourceRules, topics);
    if (wider.length > 0) {
      const message = `these rules would open copies to users who may not read the originals: ${abridged(wider.map(aclText))}`;
      obstacles.push({ code: 'open-target', message, remedy: 'remove or narrow those rules' });
    }
  }
  if (isEnforcedByBoth && copiesAcls && sourceAuthorizer === 'denied') {
    const message = "the mirror's user may not read the source's ACLs, and the mirror creates no topic without them";
    const remedy = 'grant that user DESCRIBE on the source cluster, or pass --no-acls and create the ACLs yourself';
    obstacles.push({ code: 'source-unreadable', message, remedy });
  }
  return { isEnforcedByBoth, obstacles };
}

async function readRulesOf(cluster: Cluster): Promise<Acl[]> {
  const acls = await listAcls(cluster.probing(), { resourceType: 'TOPIC' });
  return acls.filter(({ permission, operation }) => permission === 'ALLOW' && (operation === 'READ' || operation === 'ALL'));
}

/**
 * Returns the target's wildcard and prefixed rules that cover a copy, unless the source lets the same user read the original. A
 * rule that names a copy was made for it on purpose.
 */
function widerRules(targetRules: readonly Acl[], sourceRules: readonly Acl[], topics: readonly PreviewedTopic[]): Acl[] {
  return targetRules.filter((rule) => {
    if (rule.patternType === 'LITERAL' && rule.resourceName !== '*') return false;
    const ofUser = sourceRules.filter(({ principal }) => principal === rule.principal || principal === 'User:*');
    return topics.some(({ name, nameHere }) => covers(rule, nameHere) && !ofUser.some((other) => covers(other, name)));
  });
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
