/** The options and messages that `group reset-offsets --live` and `group skip --live` share. */
import {
  canResetLive,
  explainLiveReset,
  maxOwnerWaitMs,
  partitionOwnerText,
  protectionText,
  uncommittedPolicies,
  waitForOwners,
  type Cluster,
  type GroupActivity,
  type LiveReset,
  type LiveResetOptions,
} from '@jackdaw/client';
import { exitCodes, UsageError, type ExitCode } from './failure.ts';
import { flag, text } from './input/options.ts';
import type { Output } from './output/output.ts';

export const liveOption = flag('Change the offsets while the group runs, by evicting the members that own the partitions');
export const uncommittedOption = text(
  'uncommitted',
  "With --live: where the group's other partitions continue if they have no committed offset, earliest or latest",
);

const defaultWaitMs = 60_000;
const maxReported = 20;

interface LiveArgs {
  readonly live: boolean;
  readonly uncommitted: string | undefined;
  readonly wait: number | undefined;
}

export interface LiveSettings extends LiveResetOptions {
  readonly waitMs: number;
}

/** Returns null without `--live`. */
export function liveSettingsOf({ live, uncommitted, wait: waitMs = defaultWaitMs }: LiveArgs): LiveSettings | null {
  if (!live && uncommitted !== undefined) throw new UsageError('--uncommitted needs --live');
  if (!live) return null;
  const policy = uncommittedPolicies.find((one) => one === uncommitted) ?? null;
  if (uncommitted !== undefined && policy === null) {
    throw new UsageError(`--uncommitted is "${uncommitted}"; it must be ${uncommittedPolicies.join(' or ')}`);
  }
  if (waitMs > maxOwnerWaitMs) throw new UsageError(`--wait is ${waitMs} ms; with --live, the limit is ${maxOwnerWaitMs} ms`);
  return { uncommitted: policy, waitMs };
}

/** Returns null if the group gets an ordinary reset. */
export async function applicableSettings(
  cluster: Cluster,
  group: GroupActivity,
  settings: LiveSettings | null,
): Promise<LiveSettings | null> {
  return settings !== null && (await canResetLive(cluster, group)) ? settings : null;
}

/** Only a dry run explains what an eviction means, so that the warnings and the old offsets stand out. */
export function reportEffects(out: Output, preview: LiveReset, { isDryRun }: { readonly isDryRun: boolean }): void {
  const { summary, details, warnings } = explainLiveReset(preview);
  for (const line of summary) out.note(line);
  if (isDryRun) for (const line of details) out.note(`  ${line}`);
  for (const line of warnings) out.warn(line);
}

/** Waits for the partitions' new owners, and reports them. The result is partial if no member has read a new offset. */
export async function reportOwners(
  out: Output,
  cluster: Cluster,
  { groupId, reset, waitMs }: { readonly groupId: string; readonly reset: LiveReset; readonly waitMs: number },
): Promise<ExitCode> {
  if (reset.protectedUntilMs !== null) out.note(protectionText('the new offsets', reset.protectedUntilMs));
  if (reset.unread.length > 0 && waitMs > 0) out.note(`waiting for the members of ${groupId} to read the new offsets`);
  const owners = await waitForOwners(cluster, groupId, reset, { timeoutMs: waitMs });
  const unfollowedFirst = owners.toSorted((a, b) => Number(a.isFollowed) - Number(b.isFollowed));
  for (const one of unfollowedFirst.slice(0, maxReported)) {
    if (one.isFollowed) out.note(partitionOwnerText(one));
    else out.warn(partitionOwnerText(one));
  }
  const followed = owners.filter(({ isFollowed }) => isFollowed).length;
  if (owners.length > maxReported) out.note(`in all, the members have read ${followed} of ${owners.length} new offsets`);
  return waitMs > 0 && followed < owners.length ? exitCodes.partial : exitCodes.done;
}
