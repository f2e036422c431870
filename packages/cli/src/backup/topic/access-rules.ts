/**
 * Keeps a restored topic as closed as its original. The restore creates the DENY rules that the topic lacks, and never an ALLOW
 * rule, which may have been revoked since the restore point.
 */
import { abridged } from '@jackdaw/base';
import {
  aclOf,
  aclText,
  createAcls,
  describeConfigs,
  describePrincipal,
  KafkaError,
  listAcls,
  mayCreateAcls,
  type Acl,
  type Cluster,
} from '@jackdaw/client';
import { authorizerKey, rememberedValueOf, requirementStates } from '@jackdaw/metadata';
import { escapeControls } from '../../output/table.ts';
import type { PlannedTopic, RestorePlan } from './restore-plan.ts';

const maxListedRules = 3;
const openByDefaultKey = 'allow.everyone.if.no.acl.found';

export async function planAccessRules(plan: RestorePlan): Promise<void> {
  const { image } = plan.point;
  const former = Array.from(image.access.acls.values(), aclOf);
  // A point from below `jackdaw.version` 8 does not say whether the cluster enforced its ACLs.
  const authorizer = rememberedValueOf(image, authorizerKey);
  const wasEnforced = authorizer === undefined ? former.length > 0 : authorizer === requirementStates.required;
  // Under its own name, a topic needs no check unless the point has rules to lose.
  if (!plan.isCopy && !wasEnforced) return;
  const names = plan.topics.map(({ name }) => name).join(', ');
  try {
    const current = await listAcls(plan.cluster.probing(), { resourceType: 'TOPIC' });
    for (const topic of plan.topics) await planRules(plan, topic, former, current);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    if (error.codeName !== 'SECURITY_DISABLED') {
      plan.obstacles.push({
        code: 'acls-unchecked',
        message: `cannot check that the ACLs of ${names} would be as strict as before: ${error.message}`,
        remedy: 'restore as a user with DESCRIBE and DESCRIBE_CONFIGS on the cluster',
      });
    } else if (wasEnforced) {
      plan.obstacles.push({
        code: 'acls-weaker',
        message: `the backed-up cluster enforced ACLs, but this one does not, so every client could read ${names}`,
        remedy: 'set authorizer.class.name=StandardAuthorizer and super.users on all brokers',
      });
    }
  }
}

async function planRules(plan: RestorePlan, topic: PlannedTopic, former: readonly Acl[], current: readonly Acl[]): Promise<void> {
  const { cluster, out, isCopy, obstacles } = plan;
  const { name, original } = topic;
  const ownRules = rulesFor(name, current);
  const originalRules = [...rulesFor(original.name, former), ...rulesFor(original.name, current)];
  const denials: Acl[] = [];
  for (const rule of originalRules.filter(isDenial)) {
    if ([...ownRules, ...denials].some((other) => covers(other, rule))) continue;
    denials.push({ ...rule, resourceName: name, patternType: 'LITERAL' });
  }
  const weaker = (message: string, remedy: string): void => void obstacles.push({ code: 'acls-weaker', message, remedy });

  if (denials.length > 0 && !(await mayCreateAcls(cluster))) {
    weaker(
      `topic ${name} needs DENY rules that you may not create: ${listed(denials)}`,
      'restore as a user with ALTER on the cluster',
    );
  } else if (denials.length > 0) {
    for (const rule of denials) out.note(`topic ${name} gets this rule: ${escapeControls(aclText(rule))}`);
    plan.afterRecords.push(async () => {
      for (const { error } of await createAcls(cluster, denials)) if (error !== undefined) throw error;
    });
  }

  if (isCopy) {
    // The user who restores the topic can read the backup anyway.
    const { principal } = await describePrincipal(cluster);
    const limits = [
      ...rulesFor(original.name, current).filter((rule) => !isDenial(rule)),
      ...ownRules.filter(isDenial),
      ...denials,
    ];
    const opening = ownRules
      .filter((rule) => !isDenial(rule) && ['READ', 'ALL'].includes(rule.operation) && rule.principal !== principal)
      .filter((rule) => !limits.some((limit) => covers(limit, { ...rule, operation: 'READ', permission: limit.permission })));
    if (opening.length > 0) {
      const message = `topic ${name} would be open to users who cannot read ${original.name}: ${listed(opening)}`;
      weaker(message, 'choose another name with --as, or remove those rules');
    }
  } else {
    const lost = originalRules.filter((rule) => !isDenial(rule) && !ownRules.some((other) => covers(other, rule)));
    if (lost.length > 0) out.warn(`a restore does not bring back these ALLOW rules of ${name}: ${escapeControls(listed(lost))}`);
  }

  if (originalRules.length > 0 && ownRules.length + denials.length === 0 && (await isOpenByDefault(cluster))) {
    const message = `topic ${name} would have no ACL, unlike its original, so ${openByDefaultKey} would open it to everyone`;
    weaker(message, `create an ACL for it first, such as \`jackdaw acl allow USER read --topic ${name}\``);
  }
}

function rulesFor(topic: string, acls: readonly Acl[]): Acl[] {
  return acls.filter(
    ({ resourceType, resourceName, patternType }) =>
      resourceType === 'TOPIC' &&
      (patternType === 'PREFIXED' ? topic.startsWith(resourceName) : [topic, '*'].includes(resourceName)),
  );
}

function isDenial({ permission }: Acl): boolean {
  return permission === 'DENY';
}

/** Whether `wider` has at least the effect of `rule`, given that both apply to the topic. */
function covers(wider: Acl, rule: Acl): boolean {
  return (
    wider.permission === rule.permission &&
    [rule.principal, 'User:*'].includes(wider.principal) &&
    [rule.host, '*'].includes(wider.host) &&
    [rule.operation, 'ALL'].includes(wider.operation)
  );
}

async function isOpenByDefault(cluster: Cluster): Promise<boolean> {
  const brokers = Array.from(cluster.brokers.keys(), (id) => ({ type: 'broker', name: String(id) }) as const).slice(0, 1);
  const [described] = await describeConfigs(cluster.probing(), brokers, { keys: [openByDefaultKey] });
  if (described?.error !== undefined) throw described.error;
  return described?.entries.some(({ name, value }) => name === openByDefaultKey && value?.toLowerCase() === 'true') === true;
}

function listed(rules: readonly Acl[]): string {
  return abridged(rules.map(aclText), maxListedRules);
}
