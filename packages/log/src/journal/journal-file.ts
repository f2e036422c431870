/**
 * Reads one of the journal's two files after a crash: the frames of its last generation, including what can be recovered from
 * damaged ones. `found-journal.ts` combines the two files.
 */
import type { BytePosition } from '@jackdaw/base';
import { hasUnwrittenSector } from '../disk/bit-errors.ts';
import type { DamageListener } from '../files/damaged-file.ts';
import { correctFrame, intactEntries } from './damaged-frames.ts';
import { firstFramePosition, readFrameHeader, readFrames, secretOf, type JournalFrame } from './journal-frames.ts';

export interface JournalFileContent {
  readonly path: string;
  /** The valid frames of the last generation. */
  readonly frames: readonly JournalFrame[];
  /** The file's latest generation, or −1 if it has no valid frame. */
  readonly generation: number;
  /** The generation in the first frame's header, whether or not that frame is valid. */
  readonly firstGeneration: number | null;
  /** The recoverable parts of frames that fail their CRC, although a later frame shows that they were synced. */
  readonly partialFrames: readonly JournalFrame[];
  /** The recoverable part of an invalid frame after the last valid one. Usually the crash interrupted its write. */
  readonly lastInvalid: (JournalFrame & { readonly mayBeTorn: boolean }) | null;
  /** True if the file has content, but the secret that identifies its frames cannot be recovered. */
  readonly isUnreadable: boolean;
}

export interface JournalFileSource {
  readonly path: string;
  readonly bytes: Buffer;
  /** The secret in the other file's header. Both files have the same one, unless a crash interrupted their creation. */
  readonly otherSecret: string | null;
  readonly onDamagedFile?: DamageListener | undefined;
}

export function readJournalFile(source: JournalFileSource): JournalFileContent {
  const { path, bytes } = source;
  const secret = findSecret(source);
  const all = secret === null ? [] : readCorrectedFrames(source, secret);
  const generation = all.reduce((newest, frame) => Math.max(newest, frame.generation), -1);
  const frames = all.filter((frame) => frame.generation === generation);
  const partialFrames: JournalFrame[] = [];
  let position = firstFramePosition;
  for (const frame of frames) {
    if (frame.position > position) {
      const entries = intactEntries(bytes.subarray(position, frame.position));
      partialFrames.push({ position, generation, number: frame.number - 1, entries });
    }
    position = endOf(bytes, frame);
  }
  const lastInvalid = secret === null ? null : invalidFrameAt(bytes, position, secret);
  // Without a secret, a file that extends beyond its header has a corrupt header, because frames are written only after the
  // header is durable.
  const isUnreadable = secret === null && bytes.length > firstFramePosition;
  const firstGeneration = readFrameHeader(bytes, firstFramePosition)?.generation ?? null;
  return { path, frames, generation, firstGeneration, partialFrames, lastInvalid, isUnreadable };
}

/**
 * Returns the secret that identifies the file's frames. The file header holds it, but has no checksum. The first frame repeats it
 * under a CRC, at a position that record data can never occupy, so that copy wins if the two differ.
 */
function findSecret({ path, bytes, otherSecret, onDamagedFile }: JournalFileSource): string | null {
  const inHeader = secretOf(bytes);
  const first = readFrameHeader(bytes, firstFramePosition);
  if (first === null || first.secret === inHeader) return inHeader ?? (bytes.length > firstFramePosition ? otherSecret : null);
  if (first.secret !== otherSecret && readFrames(bytes.subarray(0, first.end), first.secret).length === 0)
    return inHeader ?? otherSecret;
  onDamagedFile?.({ path, problem: 'its header is damaged', consequence: 'its frames are read without the header' });
  return first.secret;
}

function readCorrectedFrames({ path, bytes, onDamagedFile }: JournalFileSource, secret: string): JournalFrame[] {
  const tried = new Set<BytePosition>();
  for (;;) {
    const frames = readFrames(bytes, secret);
    for (const { position } of frames) tried.add(position);
    const suspects = [firstFramePosition, ...frames.map((frame) => endOf(bytes, frame))].filter((at) => !tried.has(at));
    for (const position of suspects) tried.add(position);
    const corrected = suspects.filter((position) => correctFrame(bytes, position, secret));
    if (corrected.length === 0) return frames;
    const problem = `a bit has flipped in the frame at byte ${corrected.join(', ')}`;
    onDamagedFile?.({ path, problem, consequence: 'the bit is corrected, and no record is lost' });
  }
}

function invalidFrameAt(bytes: Buffer, position: BytePosition, secret: string): JournalFileContent['lastInvalid'] {
  const header = readFrameHeader(bytes, position);
  if (header?.secret !== secret) return null;
  const { generation, number, end } = header;
  const frame = bytes.subarray(position, end);
  // From the third generation on, a torn write cannot be ruled out: frames overwrite old ones, so an unwritten sector does not
  // read as zeros.
  const mayBeTorn = generation >= 2 || end > bytes.length || hasUnwrittenSector(frame, position);
  return { position, generation, number, entries: intactEntries(frame), mayBeTorn };
}

function endOf(bytes: Buffer, { position }: JournalFrame): BytePosition {
  return position + bytes.readUInt32BE(position + 4);
}
