/**
 * Limits what a broker reports about its groups. Each console keeps a copy of every broker's report, in a form that takes more
 * memory than the coordinator's own state.
 */
import { createHash } from 'node:crypto';
import type { GroupStats } from '@jackdaw/console';

/** The most pairs of a group and a topic in one broker's statistics. */
const maxReportedGroupTopics = 50_000;
/**
 * Group ids up to this length are always reported. Longer ones are reported only until their total length reaches
 * `maxLongIdsLength`.
 */
const usualIdLength = 256;
const maxLongIdsLength = 1_000_000;

/** Returns the most topics to report for any one group, given each group's count. Only the largest groups lose topics. */
export function topicsPerGroup(counts: readonly number[]): number {
  let room = maxReportedGroupTopics;
  for (const [index, count] of Uint32Array.from(counts).sort().entries()) {
    const share = Math.floor(room / (counts.length - index));
    if (count > share) return Math.max(1, share);
    room -= count;
  }
  return Number.POSITIVE_INFINITY;
}

/** Returns a filter for the group ids of one report. */
export function groupIdFilter(): (groupId: string) => boolean {
  let room = maxLongIdsLength;
  return ({ length }) => length <= usualIdLength || (room -= length) >= 0;
}

/** Returns a text that changes when a group makes progress. It is short, because a reporter keeps one for each group. */
export function positionsFingerprint(topics: GroupStats['topics']): string {
  const parts = topics.map(({ topic, partitions, offsets, isWhole }) => {
    const sum = offsets.reduce((all, offset, i) => all + (offset + 1) * ((partitions[i] ?? 0) + 1), 0);
    return `${topic} ${partitions.length} ${sum} ${isWhole}`;
  });
  const text = parts.join();
  return text.length <= usualIdLength ? text : createHash('sha256').update(text).digest('base64');
}
