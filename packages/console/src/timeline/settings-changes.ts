/**
 * Describes changes to configs, ACLs, users and quotas for the timeline. The metadata does not record who made them.
 */
import { abridged } from '@jackdaw/base';
import { aclResourceName } from '@jackdaw/base/notation';
import { balanceKeys, brokersText } from '@jackdaw/client/drain';
import type { ClusterState } from '@jackdaw/http';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import type { AclState, ClusterChange } from '../host.ts';
import type { TimelineKind } from '../contract.ts';

export interface SettingsChange {
  readonly kind: TimelineKind;
  readonly text: string;
}

export type IsSecret = (type: 'topic' | 'broker', key: string) => boolean;

/** Kafka's config resource type codes. */
const resources: ReadonlyMap<number, string> = new Map([
  [2, 'topic'],
  [4, 'broker'],
  [16, 'client metrics'],
  [32, 'group'],
]);
/** The number of items listed in a long description. The rest are only counted. */
const maxListed = 3;
const drainKeys: ReadonlySet<string> = new Set([balanceKeys.drain, balanceKeys.fill]);

export function settingsChanges(change: ClusterChange, cluster: ClusterState, isSecret: IsSecret): SettingsChange[] {
  const { acls, removedAcls, users, quotas } = change.access;
  const added = [...acls.values()].flatMap((acl) => (acl === null ? [] : [aclText(acl)]));
  const removed = removedAcls.map((acl) => aclText(acl));
  return [
    ...configChanges(change, cluster, isSecret),
    ...(added.length > 0 ? [{ kind: 'rights-changed' as const, text: listed(added) }] : []),
    ...(removed.length > 0 ? [{ kind: 'rights-changed' as const, text: `ACL removed: ${listed(removed)}` }] : []),
    ...Array.from(users, (name) => {
      return {
        kind: 'users-changed' as const,
        text: cluster.access.users.has(name) ? `user ${name} has a new password` : `user ${name} was deleted`,
      };
    }),
    ...Array.from(quotas, ([key, quota]) => ({
      kind: 'quotas-changed' as const,
      text: quotaText(key, quota?.values ?? new Map()),
    })),
  ];
}

function configChanges(change: ClusterChange, cluster: ClusterState, isSecret: IsSecret): SettingsChange[] {
  const fresh = new Set([...change.createdTopics.values(), ...[...change.deletedTopics.values()].map(({ name }) => name)]);
  const changes: SettingsChange[] = [];
  for (const [key, { resourceType, resourceName, names }] of change.changedConfigs) {
    const type = resources.get(resourceType);
    // Do not report config changes that are part of creating or deleting a topic.
    if (type === undefined || (type === 'topic' && fresh.has(resourceName))) continue;
    const overrides = cluster.configs.get(key)?.overrides;
    const values = Array.from(names, (name) => {
      const value = overrides?.get(name);
      if (value === undefined) return `${name} was reset to its default`;
      return isSecret(type === 'topic' ? 'topic' : 'broker', name) ? `${name} changed` : `${name} is ${shown(value)}`;
    });
    const whose = type === 'broker' && resourceName === '' ? 'all brokers' : `${type} ${resourceName}`;
    const action = type === 'broker' ? balancerActionText(names, overrides) : null;
    changes.push({ kind: 'config-changed', text: action ?? `${whose}: ${listed(values)}` });
  }
  for (const name of change.changedFeatures) {
    changes.push({ kind: 'config-changed', text: `feature level of ${name} is now ${cluster.features.get(name) ?? 0}` });
  }
  return changes;
}

/** Describes a drain or a pause, which are stored as configs. Returns null for any other change. */
function balancerActionText(names: ReadonlySet<string>, overrides: ReadonlyMap<string, string> | undefined): string | null {
  const paused = overrides?.get(balanceKeys.paused);
  if (names.size === 1 && names.has(balanceKeys.paused) && paused !== undefined)
    return /true/i.test(paused) ? 'balancing was paused' : 'balancing was resumed';
  // A drain also changes the balancer's list of brokers to fill, which says nothing to an operator.
  if (!names.has(balanceKeys.drain) || ![...names].every((name) => drainKeys.has(name))) return null;
  const ids = overrides?.get(balanceKeys.drain)?.match(/\d+/g)?.map(Number) ?? [];
  return ids.length === 0 ? 'no broker is being drained' : `draining ${brokersText(ids)}`;
}

function aclText({ principal, permissionType, operation, resourceType, resourceName, patternType, host }: AclState): string {
  const may = permissionType === AclPermission.DENY ? 'may not' : 'may';
  const verb = operation === AclOperation.ALL ? 'perform any operation on' : nameOf(AclOperation, operation);
  const resource = `${nameOf(AclResource, resourceType)} ${aclResourceName(resourceName, patternType === AclPattern.PREFIXED)}`;
  return `${principal} ${may} ${verb} ${resource}${host === '*' ? '' : ` from ${host}`}`;
}

/** `DESCRIBE_CONFIGS` → `describe configs` */
function nameOf(values: Readonly<Record<string, number>>, value: number): string {
  const [name = 'something'] = Object.entries(values).find(([, one]) => one === value) ?? [];
  return name.toLowerCase().replaceAll('_', ' ');
}

/** `key` is the entity's JSON list of types and names. A null name means the default entity. */
function quotaText(key: string, values: ReadonlyMap<string, number>): string {
  const parts = (JSON.parse(key) as [string, string | null][]).map(([type, name]) =>
    name === null ? `every ${type}` : `${type} ${name}`,
  );
  const quotas = Array.from(values, ([name, value]) => `${name} is ${value}`);
  return `quota of ${parts.join(', ')}: ${quotas.length === 0 ? 'none' : listed(quotas)}`;
}

const longestValue = 60;

function shown(value: string): string {
  if (value === '') return 'empty';
  return value.length > longestValue ? `${value.slice(0, longestValue)}…` : value;
}

function listed(texts: readonly string[]): string {
  return texts.length > maxListed + 1 ? abridged(texts, maxListed, { hasSerialComma: true }) : texts.join(', ');
}
