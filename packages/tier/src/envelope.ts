/**
 * The frame around a manifest or a piece's footer:
 *
 *     magic int32 | version int16 | body | size of the whole frame int32 | CRC-32C of all bytes before it uint32
 *
 * The size comes last, so that a tool can find a piece's footer without the manifest.
 */
import { crc32c, ProtocolError, Reader, Writer } from '@jackdaw/protocol';

/** An object in the store is corrupt, or was written by a newer release. */
export class TierFormatError extends Error {
  override readonly name = 'TierFormatError';
}

export interface ObjectFormat {
  readonly name: string;
  readonly magic: number;
}

const version = 1;
export const trailerBytes = 8;
export const envelopeBytes = 6 + trailerBytes;

export function encodeEnvelope({ magic }: ObjectFormat, writeBody: (writer: Writer) => void): Uint8Array {
  const writer = new Writer();
  writer.int32(magic);
  writer.int16(version);
  writeBody(writer);
  writer.int32(writer.size + trailerBytes);
  writer.uint32(0);
  const bytes = writer.toBytes();
  const crcPosition = bytes.length - 4;
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(crcPosition, crc32c(bytes, 0, crcPosition));
  return bytes;
}

/** Returns the size of the frame that ends with this trailer. It is unverified until the frame is decoded. */
export function frameBytesOf(trailer: Uint8Array): number {
  return new Reader(trailer).int32();
}

/**
 * Verifies an object's size, checksum, magic number and version, and decodes its body with `readBody`. Throws {@link
 * TierFormatError} if the object is invalid.
 */
export function decodeEnvelope<T>({ name, magic }: ObjectFormat, bytes: Uint8Array, readBody: (reader: Reader) => T): T {
  if (bytes.length < envelopeBytes) throw new TierFormatError(`the ${name} has only ${bytes.length} bytes`);
  const trailer = new Reader(bytes, bytes.length - trailerBytes);
  if (trailer.int32() !== bytes.length || trailer.uint32() !== crc32c(bytes, 0, bytes.length - 4)) {
    throw new TierFormatError(`the ${name} fails its checksum`);
  }
  const reader = new Reader(bytes.subarray(0, bytes.length - trailerBytes));
  if (reader.int32() !== magic) throw new TierFormatError(`the object is not a ${name}`);
  const found = reader.int16();
  if (found !== version) throw new TierFormatError(`the ${name} has version ${found}, but this release reads only ${version}`);
  try {
    return readBody(reader);
  } catch (cause) {
    if (cause instanceof ProtocolError) throw new TierFormatError(`the ${name} is malformed`, { cause });
    throw cause;
  }
}

export function writeList<T>(writer: Writer, items: readonly T[], writeItem: (item: T) => void): void {
  writer.int32(items.length);
  for (const item of items) writeItem(item);
}

/**
 * Reads a list that is prefixed with its item count. `itemBytes` is the minimum size of an item, and is used to reject a count
 * that the remaining bytes cannot hold.
 */
export function readList<T>(reader: Reader, itemBytes: number, readItem: () => T): T[] {
  const count = reader.int32();
  if (count < 0 || count * itemBytes > reader.remaining) throw new TierFormatError(`a list claims to have ${count} items`);
  return Array.from({ length: count }, readItem);
}
