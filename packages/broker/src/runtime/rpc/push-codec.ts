/**
 * A hand-written codec for `Push` (protos/replication.proto), the hottest replication message.
 *
 * protobufjs would copy every record batch into an intermediate object, and again into the frame. This codec writes straight
 * into the buffer that gRPC sends, and decodes batches as views of the received buffer. The bytes match the .proto definition
 * exactly, which a test verifies.
 */
import type { DeliveryEnds } from '@jackdaw/replication';
import { Buffer } from 'node:buffer';
import { fieldSize, ProtoReader, ProtoWriter, varintSize } from './proto-bytes.ts';

export { PushDecodeError } from './proto-bytes.ts';

export interface PartitionPush {
  readonly handle: number;
  /** A Kafka error code. A nonzero value ends the fetch. */
  readonly error: number;
  readonly highWatermark: number;
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly diverging: { readonly leaderEpoch: number; readonly endOffset: number } | null;
  /** Whole record batches in order. Concatenated, they form the message's `batches` field. */
  readonly batches: readonly Uint8Array[];
  /** With OFFSET_OUT_OF_RANGE, the producer snapshot at `logStartOffset`, if there is one. */
  readonly producers: Uint8Array | null;
  /** Null if the topic has no delivery delay. */
  readonly delivery: DeliveryEnds | null;
  /** The leader's encoded arrival marks, if the follower has not had this version of them. */
  readonly arrivalTimes: Uint8Array | null;
}

export function encodePush(partitions: readonly PartitionPush[]): Buffer {
  const push = new EncodablePush(partitions);
  const bytes = Buffer.allocUnsafe(push.byteLength);
  push.copy(bytes, 0);
  return bytes;
}

/** A push with a known size that encodes itself into a given buffer, so that record bytes are copied only once. */
export class EncodablePush {
  readonly byteLength: number;
  isWritten = false;
  readonly #partitions: readonly PartitionPush[];
  readonly #sizes: number[] = [];

  constructor(partitions: readonly PartitionPush[]) {
    this.#partitions = partitions;
    let total = 0;
    for (const partition of partitions) {
      const size = partitionSize(partition);
      this.#sizes.push(size);
      total += 1 + varintSize(size) + size;
    }
    this.byteLength = total;
  }

  /** Writes the message into `target`, as `Buffer.copy` does. */
  copy(target: Buffer, start: number): number {
    const out = new ProtoWriter(target, start, this.byteLength);
    const writeBatch = (batch: Uint8Array): void => out.bytes(batch);
    this.#partitions.forEach((partition, i) => writePartition(out, partition, this.#sizes[i] as number, writeBatch));
    out.finish();
    this.isWritten = true;
    return this.byteLength;
  }
}

/** A batch of at least this size is sent from its own buffer, without a copy. Smaller batches are cheaper to copy. */
const minUncopiedBytes = 8 * 1024;

/** Encodes a push as a list of buffers that includes the large batches themselves, for one `writev`. */
export function encodePushInPieces(partitions: readonly PartitionPush[]): Uint8Array[] {
  let copiedBytes = 0;
  for (const partition of partitions) {
    const size = partitionSize(partition);
    copiedBytes += 1 + varintSize(size) + size;
    for (const { length } of partition.batches) if (length >= minUncopiedBytes) copiedBytes -= length;
  }
  const copied = Buffer.allocUnsafe(copiedBytes);
  const out = new ProtoWriter(copied, 0, copiedBytes);
  const pieces: Uint8Array[] = [];
  let pieceStart = 0;
  const writeBatch = (batch: Uint8Array): void => {
    if (batch.length < minUncopiedBytes) return out.bytes(batch);
    if (out.position > pieceStart) pieces.push(copied.subarray(pieceStart, out.position));
    pieces.push(batch);
    pieceStart = out.position;
  };
  for (const partition of partitions) writePartition(out, partition, partitionSize(partition), writeBatch);
  out.finish();
  if (pieceStart < copiedBytes) pieces.push(pieceStart === 0 ? copied : copied.subarray(pieceStart));
  return pieces;
}

/** The batches and producer snapshots are views of `bytes`. */
export function decodePush(bytes: Buffer): PartitionPush[] {
  const reader = new ProtoReader(bytes, 0, bytes.length);
  const partitions: PartitionPush[] = [];
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    if (tag === 0x0a) partitions.push(readPartition(reader.nested()));
    else reader.skip(tag);
  }
  return partitions;
}

function batchesBytes(partition: PartitionPush): number {
  let bytes = 0;
  for (const chunk of partition.batches) bytes += chunk.length;
  return bytes;
}

function partitionSize(partition: PartitionPush): number {
  let size = fieldSize(partition.handle) + fieldSize(partition.error);
  size += fieldSize(partition.highWatermark) + fieldSize(partition.logStartOffset) + fieldSize(partition.logEndOffset);
  if (partition.diverging !== null) {
    const nested = divergenceSize(partition.diverging);
    size += 1 + varintSize(nested) + nested;
  }
  const bytes = batchesBytes(partition);
  if (bytes > 0) size += 1 + varintSize(bytes) + bytes;
  const { producers, arrivalTimes } = partition;
  if (arrivalTimes !== null) size += 1 + varintSize(arrivalTimes.length) + arrivalTimes.length;
  if (producers !== null) size += 1 + varintSize(producers.length) + producers.length;
  // The nested message has only two numbers, so its length fits in one byte.
  if (partition.delivery !== null) size += 2 + deliverySize(partition.delivery);
  return size;
}

function deliverySize({ dueOffset, visibleOffset }: DeliveryEnds): number {
  return fieldSize(dueOffset) + fieldSize(visibleOffset);
}

function divergenceSize(diverging: { leaderEpoch: number; endOffset: number }): number {
  return fieldSize(zigzag(diverging.leaderEpoch)) + fieldSize(zigzag(diverging.endOffset));
}

function writePartition(
  out: ProtoWriter,
  partition: PartitionPush,
  sizeBytes: number,
  writeBatch: (batch: Uint8Array) => void,
): void {
  out.tag(0x0a);
  out.varint(sizeBytes);
  out.field(0x08, partition.handle);
  out.field(0x10, partition.error);
  out.field(0x18, partition.highWatermark);
  out.field(0x20, partition.logStartOffset);
  out.field(0x28, partition.logEndOffset);
  if (partition.diverging !== null) {
    out.tag(0x32);
    out.varint(divergenceSize(partition.diverging));
    out.field(0x08, zigzag(partition.diverging.leaderEpoch));
    out.field(0x10, zigzag(partition.diverging.endOffset));
  }
  const bytes = batchesBytes(partition);
  if (bytes > 0) {
    out.tag(0x3a);
    out.varint(bytes);
    for (const batch of partition.batches) writeBatch(batch);
  }
  if (partition.delivery !== null) {
    out.tag(0x4a);
    out.varint(deliverySize(partition.delivery));
    out.field(0x08, partition.delivery.dueOffset);
    out.field(0x10, partition.delivery.visibleOffset);
  }
  writeBytes(out, 0x42, partition.producers);
  writeBytes(out, 0x52, partition.arrivalTimes);
}

function writeBytes(out: ProtoWriter, tag: number, bytes: Uint8Array | null): void {
  if (bytes === null) return;
  out.tag(tag);
  out.varint(bytes.length);
  out.bytes(bytes);
}

/** A mutable `PartitionPush`, used while decoding. */
interface PartitionFields extends Record<
  Exclude<keyof PartitionPush, 'diverging' | 'batches' | 'producers' | 'delivery' | 'arrivalTimes'>,
  number
> {
  diverging: PartitionPush['diverging'];
  batches: Uint8Array[];
  producers: Uint8Array | null;
  delivery: DeliveryEnds | null;
  arrivalTimes: Uint8Array | null;
}

function readPartition(reader: ProtoReader): PartitionPush {
  const push: PartitionFields = {
    handle: 0,
    error: 0,
    highWatermark: 0,
    logStartOffset: 0,
    logEndOffset: 0,
    diverging: null,
    batches: [],
    producers: null,
    delivery: null,
    arrivalTimes: null,
  };
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    if (tag === 0x08) push.handle = reader.varint();
    else if (tag === 0x10) push.error = reader.varint();
    else if (tag === 0x18) push.highWatermark = reader.varint();
    else if (tag === 0x20) push.logStartOffset = reader.varint();
    else if (tag === 0x28) push.logEndOffset = reader.varint();
    else if (tag === 0x32) push.diverging = readDivergence(reader.nested());
    else if (tag === 0x3a) push.batches.push(reader.bytes());
    else if (tag === 0x42) push.producers = nullIfEmpty(reader.bytes());
    else if (tag === 0x4a) push.delivery = readDelivery(reader.nested());
    else if (tag === 0x52) push.arrivalTimes = nullIfEmpty(reader.bytes());
    else reader.skip(tag);
  }
  return push;
}

/** Treats an empty bytes field as absent, because other protobuf encoders write an absent field as an empty one. */
function nullIfEmpty(bytes: Uint8Array): Uint8Array | null {
  return bytes.length === 0 ? null : bytes;
}

function readDivergence(reader: ProtoReader): { leaderEpoch: number; endOffset: number } {
  let leaderEpoch = 0;
  let endOffset = 0;
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    if (tag === 0x08) leaderEpoch = unzigzag(reader.varint());
    else if (tag === 0x10) endOffset = unzigzag(reader.varint());
    else reader.skip(tag);
  }
  return { leaderEpoch, endOffset };
}

function readDelivery(reader: ProtoReader): DeliveryEnds {
  const ends = { dueOffset: 0, visibleOffset: 0 };
  while (!reader.isAtEnd) {
    const tag = reader.varint();
    if (tag === 0x08) ends.dueOffset = reader.varint();
    else if (tag === 0x10) ends.visibleOffset = reader.varint();
    else reader.skip(tag);
  }
  return ends;
}

function zigzag(value: number): number {
  return value < 0 ? -value * 2 - 1 : value * 2;
}

function unzigzag(value: number): number {
  return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
}
