/**
 * Reads the journal left by a crash, and finds the entries that the logs may still need. `restore-logs.ts` then replays them.
 * The files are read several times, so that only a few offsets per log stay in memory.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { join } from 'node:path';
import type { Fs } from '../disk/fs.ts';
import { journalFiles } from '../files/file-names.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { FileWindow } from './file-window.ts';
import { readJournalFile, type FrameRun, type JournalFileContent } from './journal-file.ts';
import { firstFramePosition, secretOf, settledMark, truncatedMark, type JournalEntry } from './journal-frames.ts';

/** The last contiguous offset range that the journal holds for one log. */
export interface JournaledRange {
  readonly from: Offset;
  readonly to: Offset;
}

export interface FoundJournal {
  /** The ranges of each log name that has entries, keyed by topic id. The topic that was written last comes last. */
  readonly ranges: ReadonlyMap<string, ReadonlyMap<string, JournaledRange>>;
  /** The lowest offset among each log name's entries. */
  readonly firstOffsets: ReadonlyMap<string, Offset>;
  /** Reads the entries of all logs in write order. Throws StorageError. */
  readonly entries: () => Iterable<JournalEntry>;
  /** True if synced frames are corrupt or missing, so that any log may have lost records. */
  readonly isDamaged: boolean;
}

export const noJournal: FoundJournal = { ranges: new Map(), firstOffsets: new Map(), entries: () => [], isDamaged: false };

/** Throws StorageError. */
export function readJournal(fs: Fs, directory: string, onDamagedFile?: DamageListener): FoundJournal {
  const sources = journalFiles.flatMap((name) => {
    const path = join(directory, name);
    const stat = fs.stat(path);
    return stat === null ? [] : [new FileWindow(fs, path, stat.sizeBytes)];
  });
  const secrets = sources.map((file) => secretOf(file.read(0, firstFramePosition)));
  const files = sources.map((file, i) => readJournalFile({ file, otherSecret: secrets[1 - i] ?? null, onDamagedFile }));
  const [newer, older] = files.toSorted((a, b) => b.generation - a.generation);
  if (newer === undefined) return noJournal;
  // A release entry in the newer file allows the older file to be overwritten, so a crash may have left that half written.
  // Without such an entry, the older file must be intact.
  const isOlderNeeded = older !== undefined && newer.generation > 0 && !newer.hasRelease && !isOverwritten(older, newer);
  const found = [...(isOlderNeeded ? [framesOfOlder(older, newer)] : []), framesOfNewer(newer)];
  // Also check the file without a valid frame. It may hold the next generation, whose only frame is damaged.
  if (older !== undefined && newer.generation === 0) found.push(framesOfNewer(older));
  const damaged = found.filter(({ hasGap }) => hasGap);
  for (const { path } of damaged) {
    const consequence = 'its intact batches are restored; this broker must catch up from other replicas before it may lead';
    onDamagedFile?.({ path, problem: 'frames are damaged or missing, and acknowledged records may be lost', consequence });
  }
  const runs = found.flatMap((file) => file.runs).sort((a, b) => a.firstNumber - b.firstNumber);
  if (runs.length > 0) sometimes('log: journal found after a crash');
  const marks = readMarks(runs);
  const entries = (): Iterable<JournalEntry> => neededEntries(runs, marks);
  return { ...offsetsOf(entries()), entries, isDamaged: damaged.length > 0 };
}

interface UsableFrames {
  readonly path: string;
  readonly runs: readonly FrameRun[];
  readonly hasGap: boolean;
}

/**
 * Whether an older Jackdaw release had started to overwrite this file with the next generation. Those releases write no control
 * entry that frees the file first, so this relies on the generation in the first frame's header.
 */
function isOverwritten({ partialFrames, firstGeneration }: JournalFileContent, newer: JournalFileContent): boolean {
  return partialFrames.length > 0 && firstGeneration === newer.generation + 1;
}

function framesOfNewer({ path, runs, partialFrames, lastInvalid, isUnreadable }: JournalFileContent): UsableFrames {
  const last = runs.at(-1);
  const isLastDamaged =
    lastInvalid?.mayBeTorn === false && (last === undefined || lastInvalid.firstNumber === last.lastNumber + 1);
  const partial = isLastDamaged ? [...partialFrames, lastInvalid] : partialFrames;
  return { path, runs: [...runs, ...partial], hasGap: partial.length > 0 || isUnreadable || runs.length > 1 };
}

function framesOfOlder(older: JournalFileContent, newer: JournalFileContent): UsableFrames {
  const { path, runs, partialFrames, lastInvalid, generation } = older;
  if (generation !== newer.generation - 1) return { path, runs: [], hasGap: true };
  const lastNumber = (newer.runs[0] as FrameRun).firstNumber - 1;
  const isEndMissing = newer.partialFrames.length === 0 && runs.at(-1)?.lastNumber !== lastNumber;
  const partial = isEndMissing && lastInvalid?.generation === generation ? [...partialFrames, lastInvalid] : partialFrames;
  return { path, runs: [...runs, ...partial], hasGap: isEndMissing || partial.length > 0 || runs.length > 1 };
}

/** What the control entries say about one log. */
interface LogMarks {
  /** The log does not need the frames numbered below this. */
  settled: number;
  /** Each truncation invalidates the entries that start at or above `offset` in the frames numbered below `number`. */
  truncations: { readonly number: number; readonly offset: Offset }[];
}

function* framesIn(runs: readonly FrameRun[]): ReturnType<FrameRun['read']> {
  for (const run of runs) yield* run.read();
}

function readMarks(runs: readonly FrameRun[]): Map<string, LogMarks> {
  const byLog = new Map<string, LogMarks>();
  for (const { number, entries } of framesIn(runs)) {
    for (const { name, from, to } of entries) {
      if (from !== settledMark && from !== truncatedMark) continue;
      const marks = byLog.get(name) ?? { settled: 0, truncations: [] };
      byLog.set(name, marks);
      if (from === settledMark) marks.settled = Math.max(marks.settled, to);
      else marks.truncations.push({ number, offset: to });
      marks.truncations = marks.truncations.filter((truncation) => truncation.number > marks.settled);
    }
  }
  return byLog;
}

function* neededEntries(runs: readonly FrameRun[], byLog: ReadonlyMap<string, LogMarks>): Generator<JournalEntry, void> {
  for (const { number, entries } of framesIn(runs)) {
    for (const entry of entries) {
      if (entry.from === settledMark || entry.from === truncatedMark) continue;
      const { settled = 0, truncations = [] } = byLog.get(entry.name) ?? {};
      const isTruncated = truncations.some((truncation) => truncation.number > number && entry.from >= truncation.offset);
      if (number >= settled && !isTruncated) yield entry;
    }
  }
}

function offsetsOf(entries: Iterable<JournalEntry>): Pick<FoundJournal, 'ranges' | 'firstOffsets'> {
  const firstOffsets = new Map<string, Offset>();
  const ranges = new Map<string, Map<string, JournaledRange>>();
  for (const { name, topicId, from, to } of entries) {
    firstOffsets.set(name, Math.min(from, firstOffsets.get(name) ?? from));
    const byTopic = ranges.get(name) ?? new Map<string, JournaledRange>();
    const last = byTopic.get(topicId);
    byTopic.delete(topicId);
    ranges.set(name, byTopic.set(topicId, { from: last?.to === from ? last.from : from, to }));
  }
  return { ranges, firstOffsets };
}
