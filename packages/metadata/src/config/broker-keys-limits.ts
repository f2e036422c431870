/**
 * The broker configs for Jackdaw's adjustable limits: pools (totals that users share) and ceilings (the size of one request or
 * object). A config that no other key table declares is generated from `limitTable`.
 */
import { adjustableNames, limitTable } from '@jackdaw/base';
import type { ConfigKey } from './config-key.ts';
import { readKeyTable } from './key-table.ts';

/**
 * Adds a config key for each adjustable limit that `declared` lacks, and makes DescribeConfigs list every limit even if it is
 * unset.
 */
export function withLimitKeys(declared: readonly ConfigKey[]): ConfigKey[] {
  const limits = adjustableNames.map((name) => limitTable[name]);
  const limitKeys = new Set(limits.map(({ key }) => key));
  const declaredKeys = new Set(declared.map(({ name }) => name));
  const rows = limits
    .filter(({ key }) => !declaredKeys.has(key))
    .map(({ key, value, what, isCommon }) => {
      const automatic = typeof value === 'number' ? `${value}` : "a value that follows from the broker's memory";
      return `${key} long -1 >=-1 cluster ${isCommon ? 'medium' : 'low'}\n  Limit on the ${what}. -1 means ${automatic}.`;
    });
  return [
    ...declared.map((key) => (limitKeys.has(key.name) ? { ...key, isDynamicOnly: false } : key)),
    ...readKeyTable(rows.join('\n'), { status: 'honoured' }),
  ];
}
