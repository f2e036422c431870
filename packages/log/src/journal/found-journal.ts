/**
 * Reads the journal left by a crash, and groups its entries by log in write order. `restore-logs.ts` then replays them.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { join } from 'node:path';
import { readSmallFile, type Fs } from '../disk/fs.ts';
import { journalFiles } from '../files/file-names.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { readJournalFile, type JournalFileContent } from './journal-file.ts';
import { everyLog, secretOf, settledMark, truncatedMark, type JournalEntry, type JournalFrame } from './journal-frames.ts';

/** The last contiguous offset range that the journal holds for one log. */
export interface JournaledRange {
  readonly from: Offset;
  readonly to: Offset;
}

export interface FoundJournal {
  /** The entries of each log in write order, keyed by log name. */
  readonly entries: ReadonlyMap<string, readonly JournalEntry[]>;
  /** True if synced frames are corrupt or missing, so that any log may have lost records. */
  readonly isDamaged: boolean;
}

export const noJournal: FoundJournal = { entries: new Map(), isDamaged: false };

/** Throws StorageError. */
export function readJournal(fs: Fs, directory: string, onDamagedFile?: DamageListener): FoundJournal {
  const sources = journalFiles.flatMap((name) => {
    const path = join(directory, name);
    const bytes = readSmallFile(fs, path);
    return bytes === null ? [] : [{ path, bytes: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length) }];
  });
  const files = sources.map((source, i) => {
    const other = sources[1 - i];
    return readJournalFile({ ...source, otherSecret: other === undefined ? null : secretOf(other.bytes), onDamagedFile });
  });
  const [newer, older] = files.toSorted((a, b) => b.generation - a.generation);
  if (newer === undefined) return noJournal;
  // A release entry in the newer file allows the older file to be overwritten, so a crash may have left that half written.
  // Without such an entry, the older file must be intact.
  const isReleased = newer.frames.some(({ entries }) => entries.some(({ name }) => name === everyLog));
  const isOlderNeeded = older !== undefined && newer.generation > 0 && !isReleased && !isOverwritten(older, newer);
  const found = [...(isOlderNeeded ? [framesOfOlder(older, newer)] : []), framesOfNewer(newer)];
  // Also check the file without a valid frame. It may hold the next generation, whose only frame is damaged.
  if (older !== undefined && newer.generation === 0) found.push(framesOfNewer(older));
  const damaged = found.filter(({ hasGap }) => hasGap);
  for (const { path } of damaged) {
    const consequence = 'its intact batches are restored; this broker must catch up from other replicas before it may lead';
    onDamagedFile?.({ path, problem: 'frames are damaged or missing, and acknowledged records may be lost', consequence });
  }
  const frames = found.flatMap((file) => file.frames).sort((a, b) => a.number - b.number);
  if (frames.length > 0) sometimes('log: journal found after a crash');
  return { entries: byLog(frames), isDamaged: damaged.length > 0 };
}

interface UsableFrames {
  readonly path: string;
  readonly frames: readonly JournalFrame[];
  readonly hasGap: boolean;
}

/**
 * Whether an older Jackdaw release had started to overwrite this file with the next generation. Those releases write no control
 * entry that frees the file first, so this relies on the generation in the first frame's header.
 */
function isOverwritten({ partialFrames, firstGeneration }: JournalFileContent, newer: JournalFileContent): boolean {
  return partialFrames.length > 0 && firstGeneration === newer.generation + 1;
}

function framesOfNewer({ path, frames, partialFrames, lastInvalid, isUnreadable }: JournalFileContent): UsableFrames {
  const last = frames.at(-1);
  const isLastDamaged = lastInvalid?.mayBeTorn === false && (last === undefined || lastInvalid.number === last.number + 1);
  const partial = isLastDamaged ? [...partialFrames, lastInvalid] : partialFrames;
  return { path, frames: [...frames, ...partial], hasGap: partial.length > 0 || isUnreadable || !areConsecutive(frames) };
}

function framesOfOlder(older: JournalFileContent, newer: JournalFileContent): UsableFrames {
  const { path, frames, partialFrames, lastInvalid, generation } = older;
  if (generation !== newer.generation - 1) return { path, frames: [], hasGap: true };
  const lastNumber = ((newer.partialFrames[0] ?? newer.frames[0]) as JournalFrame).number - 1;
  const isEndMissing = newer.partialFrames.length === 0 && frames.at(-1)?.number !== lastNumber;
  const partial = isEndMissing && lastInvalid?.generation === generation ? [...partialFrames, lastInvalid] : partialFrames;
  return { path, frames: [...frames, ...partial], hasGap: isEndMissing || partial.length > 0 || !areConsecutive(frames) };
}

function areConsecutive(frames: readonly JournalFrame[]): boolean {
  return frames.every(({ number }, i) => i === 0 || number === (frames[i - 1] as JournalFrame).number + 1);
}

function byLog(frames: readonly JournalFrame[]): Map<string, JournalEntry[]> {
  const found = new Map<string, { readonly number: number; readonly entry: JournalEntry }[]>();
  for (const { number, entries } of frames) {
    for (const entry of entries) {
      const known = found.get(entry.name);
      if (entry.from === settledMark)
        found.set(
          entry.name,
          (known ?? []).filter((one) => one.number >= entry.to),
        );
      else if (entry.from === truncatedMark)
        found.set(
          entry.name,
          (known ?? []).filter((one) => one.entry.from < entry.to),
        );
      else if (known === undefined) found.set(entry.name, [{ number, entry }]);
      else known.push({ number, entry });
    }
  }
  return new Map([...found].map(([name, all]) => [name, all.map(({ entry }) => entry)]));
}

/** Returns the log's last contiguous range in the journal, or undefined if it has no entries. */
export function rangeOf(
  { entries }: FoundJournal,
  { name, topicId }: Pick<JournalEntry, 'name' | 'topicId'>,
): JournaledRange | undefined {
  const own = (entries.get(name) ?? []).filter((entry) => entry.topicId === topicId);
  const last = own.at(-1);
  if (last === undefined) return undefined;
  let { from } = last;
  for (const entry of own.toReversed().slice(1)) {
    if (entry.to !== from) break;
    ({ from } = entry);
  }
  return { from, to: last.to };
}
