/**
 * Warns about what a mirror may have copied or promoted earlier, but can no longer account for. It does not copy the deletion of
 * a group's offsets or of a quota, it deletes only the ACLs that it has created, and it forgets a promoted topic that is deleted
 * here. Each can also be intended.
 */
import { abridged } from '@jackdaw/base';
import { aclText, describeConfigs, listGroups, partitionKey, quotaEntityText, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { aclKey, covers } from './acl-plan.ts';
import { definitionOf, type MirrorDefinition } from './definition.ts';
import { type Finding, type LocalInventory, type SourceInventory } from './findings.ts';
import { isSelected } from './names.ts';
import { groupOffsets } from './source-groups.ts';
import { aclEntries, quotaEntries, quotaKey } from './source-inventory.ts';

const warning = { severity: 'warning', code: 'only-here', resolvedBy: 'operator' } as const;

/** Returns warnings about leftovers of earlier mirroring in this cluster. Resources that the caller may not read are skipped. */
export async function findLeftovers(cluster: Cluster, source: SourceInventory, local: LocalInventory): Promise<Finding[]> {
  const [described] = await describeConfigs(cluster, [{ type: 'mirror', name: local.status.name }]);
  const textOf = (key: string): string => described?.entries.find(({ name }) => name === key)?.value ?? '';
  const definition = definitionOf(local.status.name, { overrides: new Map(), textOf });
  // The ACLs are read only if the whole mirror is verified.
  const isWholeMirror = source.acls !== null;
  return [
    ...(isWholeMirror ? excludedTopics(definition, local) : []),
    ...(await localOffsets(cluster, definition, source, local)),
    ...(await localAcls(cluster, definition, source, local)),
    ...(await localQuotas(cluster, definition, source)),
  ];
}

function excludedTopics({ name: mirror, topics }: MirrorDefinition, { status }: LocalInventory): Finding[] {
  const compared = new Set([...status.topics, ...status.promoted].map(({ sourceTopic }) => sourceTopic));
  const names = topics.excluded.filter((name) => !name.includes('*') && !compared.has(name));
  if (names.length === 0) return [];
  const message = `excluded topics are not compared: ${abridged(names, 20)}. That includes promoted topics deleted here`;
  const remedy = `to copy one again, run \`jackdaw mirror alter ${mirror} --unexclude TOPIC\``;
  return [{ ...warning, resource: '', message, remedy }];
}

async function localOffsets(
  cluster: Cluster,
  definition: MirrorDefinition,
  { groups: listing }: SourceInventory,
  { status }: LocalInventory,
): Promise<Finding[]> {
  if (!definition.copiesOffsets || listing?.sourceError !== null || status.topics.length === 0) return [];
  const copies = new Set(status.topics.map(({ topic }) => topic));
  const sources = new Map(listing.groups.map((group) => [group.groupId, group]));
  const findings: Finding[] = [];
  for (const { groupId, type } of await listGroups(cluster, { onSilent: () => undefined })) {
    const { offsets = [], errorCode = ErrorCode.NONE } = sources.get(groupId) ?? {};
    if (!isSelected(groupId, definition.groups) || errorCode !== ErrorCode.NONE) continue;
    const atSource = new Set(offsets.map(({ topic, partition }) => partitionKey(topic, partition)));
    const extra = (await groupOffsets(cluster, groupId, type).catch(() => []))
      .filter(({ topic, partition, offset }) => offset >= 0 && copies.has(topic) && !atSource.has(partitionKey(topic, partition)))
      .map(({ topic, partition, offset }) => `${topic}-${partition} (${offset})`);
    if (extra.length === 0) continue;
    const message = `group ${groupId} has offsets here and none at the source: ${abridged(extra)}`;
    const remedy = 'if they were deleted at the source to process the records again, delete or reset the group here too';
    findings.push({ ...warning, resource: groupId, message, remedy });
  }
  return findings;
}

async function localAcls(
  cluster: Cluster,
  { copiesAcls, aclScope }: MirrorDefinition,
  { acls: listing }: SourceInventory,
  { status }: LocalInventory,
): Promise<Finding[]> {
  if (!copiesAcls || listing?.sourceError !== null) return [];
  const atSource = new Set(listing.acls.map(aclKey));
  const extra = (await aclEntries(cluster).catch(() => []))
    .filter((acl) => !atSource.has(aclKey(acl)))
    .filter(
      (acl) => aclScope === 'all' || (acl.resourceType === 'TOPIC' && status.topics.some(({ topic }) => covers(acl, topic))),
    );
  if (extra.length === 0) return [];
  const message = `${extra.length} ACL(s) exist here and not at the source: ${abridged(extra.map(aclText))}`;
  return [{ ...warning, resource: '', message, remedy: 'delete those that should not apply here' }];
}

async function localQuotas(
  cluster: Cluster,
  { copiesQuotas }: MirrorDefinition,
  { quotas: listing }: SourceInventory,
): Promise<Finding[]> {
  if (!copiesQuotas || listing?.sourceError !== null) return [];
  const atSource = new Set(listing.quotas.map(quotaKey));
  const extra = (await quotaEntries(cluster).catch(() => []))
    .filter((quota) => !atSource.has(quotaKey(quota)))
    .map(({ entity, key }) => `${key} of ${quotaEntityText(Object.fromEntries(entity.map(({ type, name }) => [type, name])))}`);
  if (extra.length === 0) return [];
  const message = `${extra.length} quota(s) exist here and not at the source: ${abridged(extra)}`;
  return [{ ...warning, resource: '', message, remedy: 'a mirror never deletes quotas; delete those that no longer apply' }];
}
