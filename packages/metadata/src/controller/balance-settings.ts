/**
 * Reads and updates the `jackdaw.balance.*` configs, which both operators and the controller set.
 */

import type { NodeId } from '@jackdaw/base';
import type { BalanceGoals } from '../balance/layout-rules.ts';
import { balanceModes } from '../config/broker-keys-balance.ts';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { configResourceTypes, type ConfigRecord } from '../records.ts';

export interface BalanceSettings extends BalanceGoals {
  readonly isPaused: boolean;
  readonly maxPartitions: number;
  readonly maxBytes: number;
}

export const fillKey = 'jackdaw.balance.fill';
export const drainKey = 'jackdaw.balance.drain';

export function balanceSettings(view: ConfigView): BalanceSettings {
  return {
    mode: balanceModes[view.string('jackdaw.balance.mode') as keyof typeof balanceModes],
    isPaused: view.boolean('jackdaw.balance.paused'),
    fill: idsIn(view, fillKey),
    drain: idsIn(view, drainKey),
    maxPartitions: view.number('jackdaw.balance.max.partitions'),
    maxBytes: view.number('jackdaw.balance.max.bytes'),
  };
}

/** Whether reassignments run at full speed even if they raise produce latency. */
export function haveReassignmentsPriority(view: Pick<ConfigView, 'string'>): boolean {
  return view.string('jackdaw.balance.priority') === 'reassignments';
}

export function idsIn(view: ConfigView, key: typeof fillKey | typeof drainKey): ReadonlySet<NodeId> {
  return new Set(view.list(key).map(Number));
}

/** Returns a record that adds brokers to the list, or null if all are already listed. */
export function listedRecord(image: MetadataImage, key: typeof fillKey, ids: readonly NodeId[]): ConfigRecord | null {
  const before = overrideOf(image, key);
  const added = ids.filter((id) => !before.includes(id));
  return added.length === 0 ? null : recordOf(key, [...before, ...added]);
}

/** Returns a record that removes brokers from the list, or null if none is listed. */
export function unlistedRecord(
  image: MetadataImage,
  key: typeof fillKey | typeof drainKey,
  ids: ReadonlySet<NodeId>,
): ConfigRecord | null {
  const before = overrideOf(image, key);
  const left = before.filter((id) => !ids.has(id));
  return left.length === before.length ? null : recordOf(key, left);
}

function overrideOf(image: MetadataImage, key: string): readonly NodeId[] {
  const text = image.overridesOf(configResourceTypes.broker, '').get(key) ?? '';
  return text
    .split(',')
    .filter((id) => id.trim() !== '')
    .map(Number);
}

function recordOf(name: string, ids: readonly NodeId[]): ConfigRecord {
  const value = ids.length === 0 ? null : ids.join(',');
  return { type: 'config', resourceType: configResourceTypes.broker, resourceName: '', name, value };
}
