/**
 * Computes and lists the progress of mirrored topics, and the problems of mirrors.
 */
import { mirrorLag, problemOf, type MirrorProblem, type MirrorStatus, type MirrorTopicStatus } from '@jackdaw/client';
import type { Listing } from '../output/output.ts';
import { formatDuration } from '../input/quantities.ts';

export interface MirrorRow extends MirrorTopicStatus {
  /** Offsets copied per second since the previous sample. Null for the first sample. */
  readonly rate: number | null;
  readonly isPaused: boolean;
  readonly problem: string | null;
}

export interface ProblemRow extends MirrorProblem {
  readonly mirror: string;
}

export function topicRows(now: readonly MirrorStatus[], before: readonly MirrorStatus[], elapsedMs: number): MirrorRow[] {
  const ends = new Map(before.flatMap(({ topics }) => topics).map((one) => [one.topic, endOf(one)]));
  return now.flatMap(({ topics, isPaused, problems }) => {
    const byTopic = new Map(problems.filter(({ kind }) => kind === 'topic').map(({ resource, message }) => [resource, message]));
    return topics.map((one) => {
      const end = ends.get(one.topic);
      const rate = end === undefined || elapsedMs <= 0 ? null : Math.max(0, endOf(one) - end) / (elapsedMs / 1_000);
      return { ...one, rate, isPaused, problem: problemOf(one) ?? leaderProblem(one) ?? byTopic.get(one.sourceTopic) ?? null };
    });
  });
}

function endOf({ partitions }: MirrorTopicStatus): number {
  return partitions.reduce((sum, { logEndOffset }) => sum + logEndOffset, 0);
}

function leaderProblem({ partitions, partitionCount }: MirrorTopicStatus): string | null {
  const leaderless = partitionCount - partitions.length;
  return leaderless > 0 ? `${leaderless} partition(s) have no leader that responds` : null;
}

export function mirrorListing(rows: readonly MirrorRow[]): Listing<MirrorRow> {
  const timeLeft = (row: MirrorRow): string | null => {
    const missing = mirrorLag(row);
    if (missing === null || missing === 0 || row.rate === null || row.rate === 0) return null;
    return formatDuration((missing / row.rate) * 1_000);
  };
  return {
    rows,
    columns: [
      { header: 'MIRROR', value: ({ mirror }) => mirror },
      { header: 'TOPIC', value: ({ topic }) => topic },
      { header: 'STATE', value: (row) => (row.isPaused && row.state === 'mirroring' ? 'paused' : publicState(row)) },
      { header: 'PARTITIONS', align: 'right', value: ({ partitionCount }) => partitionCount },
      { header: 'MISSING', align: 'right', value: mirrorLag },
      { header: 'RECORDS/S', align: 'right', value: ({ rate }) => (rate === null ? null : Math.round(rate)) },
      { header: 'LEFT', align: 'right', value: timeLeft },
      { header: 'LAG', align: 'right', value: (row) => secondsText(worst(row, 'lagMs')) },
      { header: 'CONTACT', align: 'right', value: (row) => secondsText(worst(row, 'lastContactAgeMs')) },
      { header: 'PROBLEM', value: ({ problem }) => problem, tone: () => 'bad' },
    ],
    name: ({ topic }) => topic,
    data: (row) => ({
      topic: row.topic,
      mirror: row.mirror,
      state: publicState(row),
      missing: mirrorLag(row),
      recordsPerSecond: row.rate,
      sourceTopic: row.sourceTopic,
      isPaused: row.isPaused,
      lagMs: worst(row, 'lagMs'),
      lastContactAgeMs: worst(row, 'lastContactAgeMs'),
      problem: row.problem,
      partitions: row.partitions,
    }),
    whenEmpty: 'no mirrored topics',
  };
}

/** Returns the problems that do not belong to a single partition, such as selected topics that have no copy. */
export function mirrorProblems(mirrors: readonly MirrorStatus[]): ProblemRow[] {
  return mirrors.flatMap(({ name: mirror, problems }) => problems.map((problem) => ({ mirror, ...problem })));
}

export function partitionProblems(mirrors: readonly MirrorStatus[]): ProblemRow[] {
  return mirrors
    .flatMap(({ topics }) => topics)
    .flatMap((status) => {
      const { mirror, sourceTopic: resource, topic, partitions } = status;
      const messages = partitions.flatMap(({ partition, problem }) =>
        problem === null ? [] : [`${topic}-${partition}: ${problem}`],
      );
      const leaders = leaderProblem(status);
      if (leaders !== null) messages.push(`${topic}: ${leaders}`);
      return messages.map((message) => ({ mirror, kind: 'partition', resource, message }));
    });
}

export function problemListing(rows: readonly ProblemRow[]): Listing<ProblemRow> {
  return {
    rows,
    columns: [
      { header: 'MIRROR', value: ({ mirror }) => mirror },
      { header: 'KIND', value: ({ kind }) => kind },
      { header: 'PROBLEM', value: ({ message }) => message, tone: () => 'bad' },
    ],
    name: ({ resource, mirror }) => (resource === '' ? mirror : resource),
    whenEmpty: 'no problems',
  };
}

/** Returns the state as the config `mirror.topic.state` names it. There, `finishing` covers the whole of an orderly promotion. */
function publicState({ state }: MirrorRow): string {
  return state === 'draining' ? 'finishing' : state;
}

/** Returns the highest value among the partitions, or null unless it is known for all of them. */
function worst({ partitions, partitionCount }: MirrorRow, field: 'lagMs' | 'lastContactAgeMs'): number | null {
  const values = partitions.flatMap((partition) => partition[field] ?? []);
  return values.length < partitionCount ? null : values.reduce((a, b) => Math.max(a, b), 0);
}

function secondsText(durationMs: number | null): string | null {
  if (durationMs === null) return null;
  return durationMs < 1_000 ? '0s' : formatDuration(durationMs);
}
