/**
 * Compares what a mirror selects in its source with what this cluster has. It is a pure function of the two inventories.
 *
 * The local topics must be read before the source. A copy's offsets then never exceed those of a healthy source.
 */
import { abridged } from '@jackdaw/base';
import { aclText, mirrorLag, quotaEntityText, type Acl, type MirrorSourceListing, type MirrorStatus } from '@jackdaw/client';
import { enableAuthorizer, unenforcedAcls } from './acl-copier.ts';
import { aclKey, covers } from './acl-plan.ts';
import { compareGroup } from './compare-groups.ts';
import { compareTopic, copiedEnds, type Copy } from './compare-topics.ts';
import {
  localUnreadable,
  reportedProblem,
  waitRemedy,
  type Finding,
  type LocalInventory,
  type SourceInventory,
} from './findings.ts';
import { quotaKey, type QuotaEntry } from './source-inventory.ts';
import { checkStreamsState, checkUnselectedApplications, lastKnownLostState } from './streams-state.ts';

/** How each section is called in messages, and the option of `mirror alter` that selects more of it. */
const sections = {
  topics: { plural: 'topics', counted: 'topic(s)', option: '--topic' },
  groups: { plural: 'groups', counted: 'group(s)', option: '--group' },
  acls: { plural: 'ACLs', counted: 'ACL(s)', option: '--acls' },
  quotas: { plural: 'quotas', counted: 'quota(s)', option: '--quotas' },
} as const;

export function compareInventories(source: SourceInventory, local: LocalInventory): Finding[] {
  const { status } = local;
  const copies = copiesByName(status);
  const groupContext = {
    status,
    ends: new Map(Array.from(copies, ([name, copy]) => [name, copiedEnds(copy)])),
    sourceEnds: new Map(
      source.topics.topics.map(({ localName, partitions }) => [
        localName,
        new Map(partitions.map((one) => [one.partition, one.endOffset])),
      ]),
    ),
    promoted: new Set(status.promoted.map(({ topic }) => topic)),
  };
  return [
    ...(['topics', 'groups', 'acls', 'quotas'] as const).flatMap((name) => checkCoverage(name, source[name], status)),
    ...(source.topics.sourceError === null
      ? checkNotEmpty(source.topics, status)
      : [...lastKnownLag(status), ...lastKnownLostState(status)]),
    ...source.topics.topics.flatMap((one) =>
      compareTopic(one, copies.get(one.localName), local.topics.get(one.localName), status),
    ),
    ...(source.groups?.groups ?? []).flatMap((one) =>
      compareGroup(one, local.groups.get(one.groupId) ?? { error: 'it was not read' }, groupContext),
    ),
    ...(source.groups?.groups ?? []).flatMap((one) => checkStreamsState(one, status.name, groupContext.promoted)),
    ...checkUnselectedApplications(status, source.groups?.groups ?? []),
    ...compareAcls(source.acls?.acls ?? [], local),
    ...compareQuotas(source.quotas?.quotas ?? [], local),
  ];
}

export function copiesByName({ topics, promoted }: MirrorStatus): Map<string, Copy> {
  return new Map([...topics, ...promoted].map((copy) => [copy.topic, copy]));
}

/** Reports what a section's listing leaves out. */
function checkCoverage(section: keyof typeof sections, listing: MirrorSourceListing | null, { name }: MirrorStatus): Finding[] {
  if (listing === null) return [];
  const { plural, counted, option } = sections[section];
  if (listing.sourceError !== null) {
    const message = `cannot read the ${plural} of the source cluster: ${listing.sourceError}`;
    const remedy = `check the source and its ACLs, or update the credentials with \`jackdaw mirror alter ${name} --source FILE\``;
    return [{ severity: 'unknown', code: 'source-unreadable', resource: '', message, remedy, resolvedBy: 'mirror' }];
  }
  const findings: Finding[] = [];
  if (!listing.isExhaustive) {
    const message = `the source may have selected ${plural} that it hides from the mirror's user; they cannot be ruled out`;
    const rights =
      section === 'groups'
        ? 'DESCRIBE and DESCRIBE_CONFIGS on the source cluster, and DESCRIBE on its topic __consumer_offsets'
        : 'DESCRIBE on the source cluster';
    const remedy = `grant that user ${rights}, or select the ${plural} by their full names`;
    findings.push({ severity: 'unknown', code: 'hidden', resource: '', message, remedy, resolvedBy: 'operator' });
  }
  if (listing.unselectedCount > 0) {
    const message = `the source has ${listing.unselectedCount} ${counted} that the mirror does not select`;
    const remedy = `if you need them, see ${option} in \`jackdaw mirror alter --help\``;
    findings.push({ severity: 'warning', code: 'not-selected', resource: '', message, remedy, resolvedBy: 'operator' });
  }
  return findings;
}

function checkNotEmpty({ topics }: MirrorSourceListing, { name }: MirrorStatus): Finding[] {
  if (topics.length > 0) return [];
  const message = 'there is nothing to compare, because the mirror selects none of the topics at the source';
  const remedy = `change the selection with \`jackdaw mirror alter ${name}\``;
  return [{ severity: 'unknown', code: 'nothing-selected', resource: '', message, remedy, resolvedBy: 'operator' }];
}

/** Reports the mirror's last known lag when the source cannot be reached. That lag is a lower bound for the missing records. */
function lastKnownLag({ topics }: MirrorStatus): Finding[] {
  return topics.flatMap((copy): Finding[] => {
    const lag = mirrorLag(copy);
    if (lag === 0) return [];
    const message =
      lag === null
        ? `topic ${copy.topic} lacks an unknown number of records`
        : `topic ${copy.topic} lacked ${lag} record(s) when the source last responded`;
    const remedy = 'restore access to the source, and verify again';
    const severity = lag === null ? 'unknown' : 'difference';
    return [{ severity, code: 'records-missing', resource: copy.topic, message, remedy, resolvedBy: 'promotion' }];
  });
}

function compareAcls(source: MirrorSourceListing['acls'], { acls, status }: LocalInventory): Finding[] {
  if (source.length === 0) return [];
  if (acls === null) {
    const remedy = `${enableAuthorizer}, or run \`jackdaw mirror alter ${status.name} --no-acls\``;
    return [
      { severity: 'difference', code: 'open-target', resource: '', message: unenforcedAcls, remedy, resolvedBy: 'operator' },
    ];
  }
  if ('error' in acls) return [localUnreadable('', 'the ACLs', acls)];
  const here = new Set(acls.map(aclKey));
  const missing = Map.groupBy(
    source.filter((acl) => !here.has(aclKey(acl))),
    (acl) =>
      status.promoted.length === 0 || (acl.resourceType === 'TOPIC' && status.topics.some(({ topic }) => covers(acl, topic))),
  );
  return Array.from(missing, ([isFollowed, some]) => ({
    code: 'acl-missing',
    resource: '',
    message: `${some.length} ACL(s) are missing here: ${abridged(some.map((acl) => aclText(acl as Acl)))}`,
    ...accessVerdict(isFollowed, reportedProblem(status, 'acl', '') ?? waitRemedy(status)),
  }));
}

/** After a promotion, this cluster's operators may have changed an ACL or a quota on purpose, and the mirror leaves it alone. */
function accessVerdict(isFollowed: boolean, remedy: string): Pick<Finding, 'severity' | 'remedy' | 'resolvedBy'> {
  return isFollowed
    ? { severity: 'difference', remedy, resolvedBy: 'mirror' }
    : { severity: 'warning', remedy: 'change that here, unless the difference is intended', resolvedBy: 'operator' };
}

function compareQuotas(source: readonly QuotaEntry[], { quotas, status }: LocalInventory): Finding[] {
  if (source.length === 0) return [];
  if ('error' in quotas) return [localUnreadable('', 'the quotas', quotas)];
  const values = new Map(quotas.map((quota) => [quotaKey(quota), quota.value]));
  const verdict = accessVerdict(status.promoted.length === 0, reportedProblem(status, 'quota', '') ?? waitRemedy(status));
  return source.flatMap((quota): Finding[] => {
    const here = values.get(quotaKey(quota));
    if (here === quota.value) return [];
    const entity = quotaEntityText(Object.fromEntries(quota.entity.map(({ type, name }) => [type, name])));
    const message = `the quota ${quota.key} of ${entity} is ${quota.value} at the source, and ${here ?? 'not set'} here`;
    const code = here === undefined ? 'quota-missing' : 'quota-differs';
    return [{ ...verdict, code, resource: '', message }];
  });
}
