/**
 * Encodes `<offset>.snapshot`, the state of all producers as of an offset (Kafka's ProducerSnapshot, version 1).
 *
 * Kafka stores only the last batch of each producer. Jackdaw appends the four earlier batches and the start sequence after
 * Kafka's content, under the same CRC. Kafka's reader ignores this extension. It lets Jackdaw detect a retry of any of the five
 * batches, or of an older one, after a restart (C1, C2).
 */

import { NumberMap } from '@jackdaw/base';
import { crc32c, decodeBody, producerSnapshot, ProtocolError, Reader, writeBody, Writer } from '@jackdaw/protocol';
import { batchesPerProducer, firstSequenceOf, type ProducerBatch, type ProducerEntry } from './producer-entry.ts';

const version = 1;
/** Version int16, CRC uint32; the CRC covers what follows. */
const crcPosition = 2;
const bodyStart = 6;
/** The magic number "JDW2", which starts Jackdaw's extension. */
const extensionMagic = 0x4a445732;
/** Producer id, start sequence and count. */
const olderHeaderBytes = 13;
const olderBatchBytes = 24;

export function encodeProducerSnapshot(producers: Iterable<ProducerEntry>): Uint8Array {
  const entries = [...producers];
  const writer = new Writer();
  writer.int16(version);
  writeBody(producerSnapshot, version, { writer, draft: { crc: 0, producerEntries: entries.map(draftOf) } });
  const withOlder = entries.filter((entry) => entry.batches.length > 1);
  if (withOlder.length > 0) {
    writer.int32(extensionMagic);
    for (const entry of withOlder) writeOlderBatches(writer, entry);
  }
  const bytes = writer.toBytes();
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length).setUint32(crcPosition, crc32c(bytes, bodyStart));
  return bytes;
}

type EntryBody = ReturnType<typeof draftOf>;

function draftOf(entry: ProducerEntry) {
  const last = entry.batches.at(-1);
  return {
    producerId: entry.producerId,
    epoch: entry.producerEpoch,
    lastSequence: last?.lastSequence ?? -1,
    lastOffset: last?.lastOffset ?? -1,
    offsetDelta: last?.offsetDelta ?? 0,
    timestamp: entry.lastTimestamp,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnFirstOffset: entry.currentTxnFirstOffset,
  };
}

function writeOlderBatches(writer: Writer, entry: ProducerEntry): void {
  writer.int64(entry.producerId);
  writer.int32(entry.startSequence);
  writer.int8(entry.batches.length - 1);
  for (const batch of entry.batches.slice(0, -1)) {
    writer.int32(batch.lastSequence);
    writer.int64(batch.lastOffset);
    writer.int32(batch.offsetDelta);
    writer.int64(batch.timestamp);
  }
}

/** Decodes a snapshot. Returns null if it is corrupt. */
export function decodeProducerSnapshot(bytes: Uint8Array): ProducerEntry[] | null {
  if (bytes.length <= bodyStart) return null;
  const reader = new Reader(bytes);
  try {
    if (reader.int16() !== version || reader.uint32() !== crc32c(bytes, bodyStart)) return null;
    const body = decodeBody(producerSnapshot, version, new Reader(bytes, crcPosition));
    const entries = new NumberMap(body.producerEntries.map((entry) => [entry.producerId, entryOf(entry)]));
    return readExtension(bytes, entries) ? [...entries.values()] : null;
  } catch (error) {
    if (error instanceof ProtocolError) return null;
    throw error;
  }
}

function entryOf(body: EntryBody): ProducerEntry {
  const { lastSequence, lastOffset, offsetDelta, timestamp } = body;
  const batches = lastOffset < 0 ? [] : [{ lastSequence, lastOffset, offsetDelta, timestamp }];
  return {
    producerId: body.producerId,
    producerEpoch: body.epoch,
    coordinatorEpoch: body.coordinatorEpoch,
    lastTimestamp: timestamp,
    currentTxnFirstOffset: body.currentTxnFirstOffset,
    batches,
    // Without the extension, only the last batch is known to be in the log.
    startSequence: batches[0] === undefined ? -1 : firstSequenceOf(batches[0]),
  };
}

const kafkaEntryBytes = 46;

/** Reads the optional extension with the older batches. Returns false if it is inconsistent with the entries. */
function readExtension(bytes: Uint8Array, entries: NumberMap<ProducerEntry>): boolean {
  const reader = new Reader(bytes, bodyStart + 4 + entries.size * kafkaEntryBytes);
  if (reader.remaining < 4 || reader.int32() !== extensionMagic) return true;
  while (reader.remaining >= olderHeaderBytes) {
    const entry = entries.get(reader.int64());
    const startSequence = reader.int32();
    const count = reader.int8();
    if (entry === undefined || count < 1 || count >= batchesPerProducer) return false;
    entry.batches.unshift(...readOlderBatches(reader, count));
    entry.startSequence = startSequence;
  }
  return true;
}

function readOlderBatches(reader: Reader, count: number): ProducerBatch[] {
  const batches: ProducerBatch[] = [];
  for (let i = 0; i < count && reader.remaining >= olderBatchBytes; i++) {
    const lastSequence = reader.int32();
    const lastOffset = reader.int64();
    const offsetDelta = reader.int32();
    batches.push({ lastSequence, lastOffset, offsetDelta, timestamp: reader.int64() });
  }
  return batches;
}
