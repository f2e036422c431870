/**
 * All broker configs by name, both supported and ignored. The types of their names are inferred from the tables, so that the
 * compiler rejects a misspelled key or the wrong accessor.
 */

import { adjustableNames, limitTable, type AdjustableName } from '@jackdaw/base';
import { accessBrokerKeys } from './broker-keys-access.ts';
import { acceptedBrokerKeys } from './broker-keys-accepted.ts';
import { backupBrokerKeys } from './broker-keys-backup.ts';
import { balanceBrokerKeys } from './broker-keys-balance.ts';
import { logBrokerKeys } from './broker-keys-log.ts';
import { replicaBrokerKeys } from './broker-keys-replicas.ts';
import { schemaBrokerKeys } from './broker-keys-schemas.ts';
import { securityBrokerKeys } from './broker-keys-security.ts';
import { serverBrokerKeys } from './broker-keys-server.ts';
import { shareBrokerKeys } from './broker-keys-share.ts';
import { storeBrokerKeys } from './broker-keys-store.ts';
import { streamsBrokerKeys } from './broker-keys-streams.ts';
import { tierBrokerKeys } from './broker-keys-tier.ts';
import type { ConfigKey, ConfigTable, ConfigType } from './config-key.ts';
import { readKeyTable, tableOf } from './key-table.ts';

const tables = [
  serverBrokerKeys,
  replicaBrokerKeys,
  accessBrokerKeys,
  balanceBrokerKeys,
  logBrokerKeys,
  schemaBrokerKeys,
  securityBrokerKeys,
  shareBrokerKeys,
  storeBrokerKeys,
  streamsBrokerKeys,
  tierBrokerKeys,
  backupBrokerKeys,
  acceptedBrokerKeys,
] as const;

/** Only Jackdaw's own programs set these. The manual leaves them out, and DescribeConfigs lists them only if they are set. */
export const internalBrokerKeys: ReadonlySet<string> = new Set<BrokerKey>([
  'jackdaw.balance.drain',
  'jackdaw.balance.fill',
  'jackdaw.console.dev.options',
  'jackdaw.instance',
  'jackdaw.rack.warning',
  'jackdaw.volume.warning',
]);

const declaredKeys = tables.flat().map((key) => (internalBrokerKeys.has(key.name) ? { ...key, isDynamicOnly: true } : key));

/** The keys that are derived from `limitTable` alone. The manual lists them with the limits. */
export const derivedLimitKeys: ConfigTable = tableOf(keysOfLimits(declaredKeys));

export const brokerConfigKeys: ConfigTable = tableOf(withLimitsListed(declaredKeys), [...derivedLimitKeys.values()]);

type NamesOf<Type extends ConfigType> = Extract<(typeof tables)[number][number], { type: Type }>['name'];

export type NumberKey = NamesOf<'int' | 'short' | 'long' | 'double'> | (typeof limitTable)[AdjustableName]['key'];
export type BooleanKey = NamesOf<'boolean'>;
export type StringKey = NamesOf<'string' | 'password' | 'class'>;
export type ListKey = NamesOf<'list'>;
export type BrokerKey = NumberKey | BooleanKey | StringKey | ListKey;

/** Makes DescribeConfigs list every limit, even if it is unset. */
function withLimitsListed(declared: readonly ConfigKey[]): ConfigKey[] {
  const limitKeys = new Set<string>(adjustableNames.map((name) => limitTable[name].key));
  return declared.map((key) => (limitKeys.has(key.name) ? { ...key, isDynamicOnly: false } : key));
}

/** Returns a config key for each adjustable limit in `limitTable` that `declared` lacks. */
function keysOfLimits(declared: readonly ConfigKey[]): ConfigKey[] {
  const declaredNames = new Set(declared.map(({ name }) => name));
  const rows = adjustableNames
    .map((name) => limitTable[name])
    .filter(({ key }) => !declaredNames.has(key))
    .map(({ key, value, what, isCommon, dynamicMin }) => {
      const automatic = typeof value === 'number' ? `${value}` : "a value that follows from the broker's memory";
      const minimum = dynamicMin === undefined ? '' : ` A dynamic value must be at least ${dynamicMin}.`;
      const doc = `Limit on the ${what}. -1 means ${automatic}.${minimum}`;
      return `${key} long -1 >=-1 cluster ${isCommon ? 'medium' : 'low'}\n  ${doc}`;
    });
  return readKeyTable(rows.join('\n'), { status: 'honoured' });
}
