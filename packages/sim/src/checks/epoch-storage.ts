/**
 * Checks that the leader epoch checkpoint on disk is always sufficient for crash recovery.
 *
 * - EpochsAreFound: the checkpoint has the correct epoch for the records that recovery would not scan (B6).
 * - EpochsOutliveRecords: when retention deletes records, the checkpoint already includes their epoch (B6, A4).
 */
import type { MemoryFs, PartitionLog } from '@jackdaw/log';
import { batchLeaderEpoch, batchSizeInBytes } from '@jackdaw/protocol';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import { RecoveryPoints } from './recovery-points.ts';
import { segmentPath } from './segment-path.ts';
import type { Family, LiveNode } from './watch.ts';

interface Seen {
  readonly points: RecoveryPoints;
  /** Each log's truncation count at the time of its last check. */
  readonly truncations: Map<PartitionLog, number>;
  /** Whether retention has deleted segments during the current event. */
  hasRetained: boolean;
}

interface EpochEntry {
  readonly epoch: number;
  readonly start: number;
}

const checkIntervalMs = 50;
const retained = 'log: segments deleted by retention';
/** The size of a batch header. */
const headerBytes = 61;

export class EpochStorage implements Family {
  readonly #seen = new Map<LiveNode, Seen>();
  #nextCheckMs = 0;

  onStarted(live: LiveNode): void {
    this.#seen.set(live, { points: new RecoveryPoints(live.node), truncations: new Map(), hasRetained: false });
  }

  onDied(live: LiveNode): void {
    this.#seen.delete(live);
  }

  onMark(live: LiveNode, name: string): void {
    const seen = this.#seen.get(live);
    if (seen !== undefined && name === retained) seen.hasRetained = true;
  }

  onEvent(live: LiveNode): void {
    const seen = this.#seen.get(live);
    if (seen === undefined || live.cluster.damaged.has(live.node.id)) return;
    if (seen.points.refresh()) expectFound(live, seen.points);
    for (const log of live.services.logManager.logs()) {
      const before = seen.truncations.get(log) ?? 0;
      if (log.isOffline || log.truncations === before) continue;
      seen.truncations.set(log, log.truncations);
      // Run the check only after a deletion by retention, which increments `truncations` once. A full truncation increments it
      // twice, and legitimately discards the old epochs.
      if (seen.hasRetained && log.truncations === before + 1) expectOutlived(live, log);
    }
    seen.hasRetained = false;
  }

  onTime(cluster: SimCluster): void {
    const { nowMs } = cluster.world.loop;
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + checkIntervalMs;
    for (const [live, { points }] of this.#seen) {
      points.refresh();
      if (!cluster.damaged.has(live.node.id)) expectFound(live, points);
    }
  }
}

/** Checks the epoch at the end of each segment that recovery would skip. */
function expectFound({ node, services, label }: LiveNode, points: RecoveryPoints): void {
  for (const log of services.logManager.logs()) {
    const start = points.startOf(log);
    if (start === null || log.isOffline) continue;
    const unwalked = log.segmentBaseOffsets.filter((baseOffset) => baseOffset <= start && baseOffset > log.logStartOffset);
    if (unwalked.length === 0) continue;
    const entries = entriesOf(log, node.disk);
    for (const baseOffset of unwalked) {
      const [known, inFile] = [log.epochForOffset(baseOffset - 1), epochIn(entries, baseOffset - 1)];
      // Tolerate an offset that precedes the checkpoint's first entry. That happens if a crash lowered the log start offset, and
      // recovery then rewrites the checkpoint.
      if (inFile === null || known === inFile) continue;
      fail(
        'EpochsAreFound',
        `${label}: ${log.name} has epoch ${known} at ${baseOffset - 1}, its file ${inFile}, and recovery begins at ${start}`,
      );
    }
  }
}

/** Checks the epoch of the newest segment that retention has just renamed to `.deleted`. */
function expectOutlived({ node, label }: LiveNode, log: PartitionLog): void {
  // Skip a log without any epoch. A follower's log gets there when it is emptied to match the leader's log start offset, and its
  // last epoch is then truncated.
  if (log.latestEpoch() === null) return;
  const [first = 0] = log.segmentBaseOffsets;
  const gone = node.disk
    .list(log.directory)
    .filter((name) => name.endsWith('.log.deleted'))
    .map((name) => Number.parseInt(name, 10))
    .filter((baseOffset) => baseOffset < first);
  if (gone.length === 0) return;
  const epoch = lastEpochIn(node.disk.contentOf(`${segmentPath(log.directory, Math.max(...gone))}.deleted`));
  const entries = entriesOf(log, node.disk);
  // If a crash lowered the log start offset, the checkpoint's first entry may start after it. Use that entry's epoch in that
  // case.
  if ((epochIn(entries, log.logStartOffset) ?? entries[0]?.epoch ?? -1) >= epoch) return;
  const where = `records of epoch ${epoch} before ${first} are gone, the log starts at ${log.logStartOffset}`;
  const listed = entries.map((entry) => `${entry.epoch} from ${entry.start}`).join(', ');
  fail('EpochsOutliveRecords', `${label}: ${log.name}: ${where}, and the file has the epochs ${listed}`);
}

/**
 * Parses a leader epoch checkpoint file, which consists of a version line, an entry count, and one `<epoch> <startOffset>` line
 * per entry.
 */
function entriesOf(log: PartitionLog, disk: MemoryFs): EpochEntry[] {
  const content = disk.contentOf(`${log.directory}/leader-epoch-checkpoint`);
  const lines = Buffer.from(content ?? [])
    .toString()
    .split('\n')
    .slice(2);
  return lines
    .filter((line) => line !== '')
    .map((line) => {
      const [epoch = 0, start = 0] = line.split(' ').map(Number);
      return { epoch, start };
    });
}

function epochIn(entries: readonly EpochEntry[], offset: number): number | null {
  return entries.findLast(({ start }) => start <= offset)?.epoch ?? null;
}

function lastEpochIn(segment: Uint8Array | null): number {
  let epoch = -1;
  for (let at = 0; segment !== null && segment.length - at >= headerBytes; at += batchSizeInBytes(segment, at)) {
    if (batchSizeInBytes(segment, at) < headerBytes) break;
    epoch = batchLeaderEpoch(segment, at);
  }
  return epoch;
}
