/**
 * Handles DescribeMirrorSource: returns one page of the topics, groups, ACLs or quotas that a mirror selects at its source.
 */
import { KafkaError, listAcls, listQuotas, type Acl, type Cluster } from '@jackdaw/client';
import { ErrorCode, type DescribeMirrorSourceResponse, type MirrorSourceSection } from '@jackdaw/protocol';
import { aclFactsOf } from './acl-copier.ts';
import { aclKey, planAcls } from './acl-plan.ts';
import { needingClusterAcl } from './source-denials.ts';
import { describeSourceGroups } from './source-groups.ts';
import type { InventoryContext, InventoryPage } from './source-page.ts';
import { describeSourceTopics } from './source-topics.ts';

export type AclEntry = DescribeMirrorSourceResponse['acls'][number];
export type QuotaEntry = DescribeMirrorSourceResponse['quotas'][number];

const maxEntriesPerPage = 5_000;

/** Rejects if the source cannot list the section. */
export async function describeSourcePage(context: InventoryContext, section: MirrorSourceSection): Promise<InventoryPage> {
  const { source, target, definition, cursor } = context;
  switch (section) {
    case 'topics':
      return describeSourceTopics(context);
    case 'groups':
      return describeSourceGroups(context);
    case 'acls': {
      if (!definition.copiesAcls) return countOnly(aclEntries(source));
      const acls = await needingClusterAcl('DESCRIBE', aclEntries(source));
      const { required, optional, released, unselectedCount } = planAcls(acls, aclFactsOf(target, definition));
      const { items, nextCursor } = pageAfter([...required, ...optional, ...released], aclKey, cursor);
      return { acls: items, unselectedCount, nextCursor };
    }
    case 'quotas': {
      if (!definition.copiesQuotas) return countOnly(quotaEntries(source));
      const quotas = await needingClusterAcl('DESCRIBE_CONFIGS', quotaEntries(source));
      const { items, nextCursor } = pageAfter(quotas, quotaKey, cursor);
      return { quotas: items, nextCursor };
    }
  }
}

/** Like `aclEntries`, but returns null if there is no authorizer, which would enforce none of the copied ACLs. */
export async function enforcedAclEntries(cluster: Cluster): Promise<Acl[] | null> {
  try {
    return await listAcls(cluster);
  } catch (error) {
    if (error instanceof KafkaError && error.code === ErrorCode.SECURITY_DISABLED) return null;
    throw error;
  }
}

/** A cluster without an authorizer has no ACLs. */
export async function aclEntries(cluster: Cluster): Promise<Acl[]> {
  return (await enforcedAclEntries(cluster)) ?? [];
}

export async function quotaEntries(cluster: Cluster): Promise<QuotaEntry[]> {
  return (await listQuotas(cluster)).flatMap(({ entity, values }) => {
    const parts = Object.entries(entity).map(([type, name]) => ({ type, name }));
    parts.sort((a, b) => (a.type < b.type ? 1 : -1));
    return Object.entries(values).map(([key, value]) => ({ entity: parts, key, value }));
  });
}

export function quotaKey({ entity, key }: QuotaEntry): string {
  return JSON.stringify([entity.map(({ type, name }) => [type, name]), key]);
}

/**
 * Returns only the item count of a section that the mirror does not copy. A failed listing counts as 0, because the mirror's user
 * needs no access to such a section.
 */
async function countOnly(listing: Promise<readonly unknown[]>): Promise<InventoryPage> {
  return { unselectedCount: (await listing.catch(() => [])).length };
}

function pageAfter<T>(all: readonly T[], keyOf: (item: T) => string, cursor: string | null) {
  const remaining = all.map((item) => ({ item, key: keyOf(item) })).filter(({ key }) => cursor === null || key > cursor);
  const page = remaining.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, maxEntriesPerPage);
  return { items: page.map(({ item }) => item), nextCursor: page.length < remaining.length ? (page.at(-1)?.key ?? null) : null };
}
