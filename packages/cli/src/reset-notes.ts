/** The messages that accompany a change of a group's offsets. They go to standard error, in every output format. */
import { describeGroupLag, partitionKey, type Cluster, type PlannedReset, type ResetTarget } from '@jackdaw/client';
import { shellQuote } from './invocation.ts';
import type { Output } from './output/output.ts';

export const undoHeading = 'to undo this, save the old offsets below';

/** Prints the current offsets in the form that `--from-file` reads. */
export function offerUndo(out: Output, groupId: string, rows: readonly Omit<PlannedReset, 'newOffset'>[], isLive = false): void {
  const committed = rows.filter(({ currentOffset }) => currentOffset !== null);
  if (committed.length === 0) return;
  const flags = isLive ? '--live --execute' : '--execute';
  const command = `jackdaw group reset-offsets ${shellQuote(groupId)} --from-file old-offsets.csv ${flags}`;
  out.note(`${undoHeading} as old-offsets.csv, and run \`${command}\``);
  for (const { topic, partition, currentOffset } of committed) out.note(`${topic},${partition},${currentOffset}`);
  const others = rows.length - committed.length;
  if (others > 0) out.note(`${others} other partition(s) had no committed offset, and would keep their new one`);
}

/** Warns if a plan does nothing, or cannot use the offsets that the user has given. */
export function warnOfPlan(out: Output, groupId: string, target: ResetTarget, plan: readonly PlannedReset[]): void {
  if (plan.length === 0) return out.warn(`nothing to reset: ${whyEmpty(groupId, target)}`);
  const given = new Map(
    'offsets' in target ? target.offsets.map((one) => [partitionKey(one.topic, one.partition), one.offset]) : [],
  );
  const clamped = plan.flatMap(({ topic, partition, newOffset }) => {
    const offset = target.kind === 'offset' ? target.offset : (given.get(partitionKey(topic, partition)) ?? newOffset);
    return offset === newOffset ? [] : [`${topic}-${partition} has no offset ${offset}, so it gets the nearest, ${newOffset}`];
  });
  const others = clamped.length > 1 ? `; the same applies to ${clamped.length - 1} more partition(s)` : '';
  if (clamped.length > 0) out.warn(`${clamped[0]}${others}`);
}

/** Warns if a change starts from a committed offset that may be a late commit, and not the end of a live rewind's replay. */
export async function warnOfUnconfirmedReplay(
  out: Output,
  cluster: Cluster,
  groupId: string,
  rows: readonly Omit<PlannedReset, 'newOffset'>[],
): Promise<void> {
  const committed = new Map(rows.map((row) => [partitionKey(row.topic, row.partition), row.currentOffset]));
  // The warning is only advice, so a failed measurement must not fail the command.
  const measured = await describeGroupLag(cluster, groupId).catch(() => null);
  for (const { topic, partition, resumeOffset } of measured?.protectedOffsets ?? []) {
    const offset = committed.get(partitionKey(topic, partition)) ?? -1;
    if (resumeOffset >= offset) continue;
    out.warn(
      `${topic}-${partition}: group "${groupId}" may not have replayed offsets ${resumeOffset} to ${offset - 1} since its live ` +
        `reset; this change starts from its commit of ${offset}, which gives up that replay`,
    );
  }
}

function whyEmpty(groupId: string, target: ResetTarget): string {
  if (target.kind === 'offsets') return 'the file has no offsets for the selected partitions';
  return `group "${target.kind === 'group' ? target.groupId : groupId}" has no committed offsets in the selected partitions`;
}
