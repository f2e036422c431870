/**
 * Scans one of the journal's two files after a crash: the frames of its last generation, including what can be recovered from
 * damaged ones. The batches stay on disk until they are replayed. `found-journal.ts` combines the two files.
 */
import type { BytePosition } from '@jackdaw/base';
import { hasUnwrittenSector } from '../disk/bit-errors.ts';
import { StorageError } from '../disk/fs.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { correctFrame, intactEntries } from './damaged-frames.ts';
import type { FileWindow } from './file-window.ts';
import {
  everyLog,
  firstFramePosition,
  frameHeaderBytes,
  frameMagic,
  readFrame,
  readFrameHeader,
  secretOf,
  type JournalFrame,
} from './journal-frames.ts';

/** Adjacent frames of one generation with consecutive numbers. The frames of an undamaged file form a single run. */
export interface FrameRun {
  readonly generation: number;
  readonly firstNumber: number;
  readonly lastNumber: number;
  /** Reads the frames from the file. Throws StorageError. */
  readonly read: () => Iterable<Pick<JournalFrame, 'number' | 'entries'>>;
}

export interface JournalFileContent {
  readonly path: string;
  /** The valid frames of the last generation. */
  readonly runs: readonly FrameRun[];
  /** True if one of those frames allows the other file to be overwritten. */
  readonly hasRelease: boolean;
  /** The file's latest generation, or −1 if it has no valid frame. */
  readonly generation: number;
  /** The generation in the first frame's header, whether or not that frame is valid. */
  readonly firstGeneration: number | null;
  /** The recoverable parts of frames that fail their CRC, although a later frame shows that they were synced. */
  readonly partialFrames: readonly FrameRun[];
  /** The recoverable part of an invalid frame after the last valid one. Usually the crash interrupted its write. */
  readonly lastInvalid: (FrameRun & { readonly mayBeTorn: boolean }) | null;
  /** True if the file has content, but the secret that identifies its frames cannot be recovered. */
  readonly isUnreadable: boolean;
}

export interface JournalFileSource {
  readonly file: FileWindow;
  /** The secret in the other file's header. Both files have the same one, unless a crash interrupted their creation. */
  readonly otherSecret: string | null;
  readonly onDamagedFile?: DamageListener | undefined;
}

interface ValidRun extends FrameRun {
  readonly start: BytePosition;
  end: BytePosition;
  lastNumber: number;
  hasRelease: boolean;
}

/** Limits what a corrupt length field can make recovery allocate. No release writes frames of nearly this size. */
const maxValidFrameBytes = 64 << 20;
/** The most that is examined of a damaged frame. */
const maxDamagedFrameBytes = 10 << 20;

/** Throws StorageError. */
export function readJournalFile(source: JournalFileSource): JournalFileContent {
  const { file } = source;
  const secret = findSecret(source);
  const all = secret === null ? [] : findRuns(source, secret);
  const generation = all.reduce((newest, run) => Math.max(newest, run.generation), -1);
  const runs = all.filter((run) => run.generation === generation);
  const partialFrames: FrameRun[] = [];
  let position = firstFramePosition;
  for (const { start, end, firstNumber } of runs) {
    if (start > position) partialFrames.push(partialFrame(file, position, start - position, generation, firstNumber - 1));
    position = end;
  }
  const lastInvalid = secret === null ? null : invalidFrameAt(file, position, secret);
  // Without a secret, a file that extends beyond its header has a corrupt header, because frames are written only after the
  // header is durable.
  const isUnreadable = secret === null && file.sizeBytes > firstFramePosition;
  const firstGeneration = headerAt(file, firstFramePosition)?.generation ?? null;
  const hasRelease = runs.some((run) => run.hasRelease);
  return { path: file.path, runs, hasRelease, generation, firstGeneration, partialFrames, lastInvalid, isUnreadable };
}

/**
 * Returns the secret that identifies the file's frames. The file header holds it, but has no checksum. The first frame repeats it
 * under a CRC, at a position that record data can never occupy, so that copy wins if the two differ.
 */
function findSecret({ file, otherSecret, onDamagedFile }: JournalFileSource): string | null {
  const inHeader = secretOf(file.read(0, firstFramePosition));
  const first = headerAt(file, firstFramePosition);
  if (first === null || first.secret === inHeader) return inHeader ?? (file.sizeBytes > firstFramePosition ? otherSecret : null);
  if (first.secret !== otherSecret && frameAt(file, firstFramePosition, first.secret) === null) return inHeader ?? otherSecret;
  onDamagedFile?.({
    path: file.path,
    problem: 'its header is damaged',
    consequence: 'its frames are read without the header',
    outcome: 'repaired',
  });
  return first.secret;
}

/** Finds all valid and correctable frames in file order, including those of earlier generations. */
function findRuns({ file, onDamagedFile }: JournalFileSource, secret: string): ValidRun[] {
  const runs: ValidRun[] = [];
  const magic = Buffer.alloc(4);
  magic.writeUInt32BE(frameMagic);
  for (let at = firstFramePosition; at < file.sizeBytes;) {
    const last = runs.at(-1);
    const isFrameExpected = at === (last?.end ?? firstFramePosition);
    const valid = frameAt(file, at, secret);
    const frame = valid ?? (isFrameExpected ? correctedFrameAt(file, at, secret) : null);
    if (frame === null) {
      at = file.find(magic, at + 1);
      continue;
    }
    if (valid === null) {
      const problem = `a bit has flipped in the frame at byte ${at}`;
      onDamagedFile?.({
        path: file.path,
        problem,
        consequence: 'the bit is corrected, and no record is lost',
        outcome: 'repaired',
      });
    }
    const isContinued = last?.end === at && last.generation === frame.generation && last.lastNumber === frame.number - 1;
    const run = isContinued ? last : startRun(file, at, secret, frame);
    if (!isContinued) runs.push(run);
    at += frame.sizeBytes;
    run.end = at;
    run.lastNumber = frame.number;
    run.hasRelease ||= frame.entries.some(({ name }) => name === everyLog);
  }
  return runs;
}

function startRun(file: FileWindow, start: BytePosition, secret: string, { generation, number }: JournalFrame): ValidRun {
  const run = { generation, firstNumber: number, lastNumber: number, start, end: start, hasRelease: false, read };
  function* read(): Generator<JournalFrame, void> {
    for (let at = start; at < run.end;) {
      const frame = frameAt(file, at, secret) ?? correctedFrameAt(file, at, secret);
      if (frame === null) throw new StorageError('io', file.path, `${file.path} changed at byte ${at} during recovery`);
      yield frame;
      at += frame.sizeBytes;
    }
  }
  return run;
}

function headerAt(file: FileWindow, position: BytePosition): ReturnType<typeof readFrameHeader> {
  return readFrameHeader(file.read(position, frameHeaderBytes));
}

function frameAt(file: FileWindow, position: BytePosition, secret: string): JournalFrame | null {
  const header = headerAt(file, position);
  if (header?.secret !== secret || header.sizeBytes > maxValidFrameBytes) return null;
  return readFrame(file.read(position, header.sizeBytes), secret);
}

function correctedFrameAt(file: FileWindow, position: BytePosition, secret: string): JournalFrame | null {
  const copy = Buffer.from(file.read(position, maxDamagedFrameBytes));
  return correctFrame(copy, 0, secret) ? readFrame(copy, secret) : null;
}

function partialFrame(file: FileWindow, start: BytePosition, sizeBytes: number, generation: number, number: number): FrameRun {
  return {
    generation,
    firstNumber: number,
    lastNumber: number,
    read: () => [{ number, entries: intactEntries(file.read(start, Math.min(sizeBytes, maxDamagedFrameBytes))) }],
  };
}

function invalidFrameAt(file: FileWindow, position: BytePosition, secret: string): JournalFileContent['lastInvalid'] {
  const header = headerAt(file, position);
  if (header?.secret !== secret) return null;
  const { generation, number, sizeBytes } = header;
  // From the third generation on, a torn write cannot be ruled out: frames overwrite old ones, so an unwritten sector does not
  // read as zeros.
  const mayBeTorn =
    generation >= 2 ||
    position + sizeBytes > file.sizeBytes ||
    hasUnwrittenSector(file.read(position, Math.min(sizeBytes, maxValidFrameBytes)), position);
  return { ...partialFrame(file, position, sizeBytes, generation, number), mayBeTorn };
}
