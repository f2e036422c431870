/** The fields that make an offset reset or a skip apply to a running group, and the report on its members. */
import {
  canResetLive,
  liveResetEffects,
  partitionOwnerText,
  protectionText,
  uncommittedPolicies,
  waitForOwners,
  type Cluster,
  type GroupActivity,
  type LiveReset,
  type LiveResetOptions,
} from '@jackdaw/client';
import { badRequest, optionalText, optionalWhole, type Fields } from '@jackdaw/http';
import type { LiveReport } from '../contract.ts';

export const liveFields = ['live', 'uncommitted', 'waitMs'] as const;

const defaultWaitMs = 15_000;
const waitRange = { min: 0, max: 25_000 };

export interface LiveSettings extends LiveResetOptions {
  readonly waitMs: number;
}

/** Returns null if the group gets an ordinary reset. */
export async function liveSettingsOf(cluster: Cluster, group: GroupActivity, fields: Fields): Promise<LiveSettings | null> {
  const { live = false } = fields;
  if (typeof live !== 'boolean') throw badRequest('live must be true or false');
  const given = optionalText(fields, 'uncommitted');
  const waitMs = optionalWhole(fields, 'waitMs', waitRange);
  if (!live && (given !== undefined || waitMs !== undefined)) throw badRequest('uncommitted and waitMs require "live": true');
  const uncommitted = uncommittedPolicies.find((one) => one === given) ?? null;
  if (given !== undefined && uncommitted === null) {
    throw badRequest(`uncommitted is "${given.slice(0, 60)}"; it must be ${uncommittedPolicies.join(' or ')}`);
  }
  return live && (await canResetLive(cluster, group)) ? { uncommitted, waitMs: waitMs ?? defaultWaitMs } : null;
}

/** After a change, this waits up to `timeoutMs` for the partitions' new owners. Pass null for a dry run. */
export async function liveReportOf(
  cluster: Cluster,
  groupId: string,
  reset: LiveReset,
  wait: { readonly timeoutMs: number; readonly signal: AbortSignal } | null,
): Promise<LiveReport> {
  const owners = wait === null ? [] : await waitForOwners(cluster, groupId, reset, wait);
  return {
    evicted: reset.evicted,
    fallbacks: reset.fallbacks.map(({ topic, partition, newOffset: after }) => ({ topic, partition, before: null, after })),
    effects: liveResetEffects(reset),
    protection: reset.protectedUntilMs === null ? null : protectionText('the new offsets', reset.protectedUntilMs),
    ...(reset.protectedUntilMs !== null && { protectedUntilMs: reset.protectedUntilMs }),
    owners: owners.map((one) => ({ ...one, text: partitionOwnerText(one) })),
  };
}
