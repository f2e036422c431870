/** Tests the table of producers and its snapshots against a map of plain entries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { crc32c, decodeBody, producerSnapshot, Reader } from '@jackdaw/protocol';
import { emptyProducerEntry, firstSequenceOf, type ProducerEntry } from '../../src/producers/producer-entry.ts';
import { bytesPerExtension, bytesPerProducer, ProducerMemory } from '../../src/producers/producer-memory.ts';
import { noRow, ProducerTable } from '../../src/producers/producer-table.ts';
import { decodeEntries, encodeEntries, entriesOf } from './snapshot-support.ts';

/** Returns an entry that a snapshot can represent exactly. */
function randomEntry(prng: Prng, producerId: number): ProducerEntry {
  const timestamp = (): number => prng.shuffled([-(2 ** 63), -1, 2 ** 63, 1.7e12 + prng.below(1e9)])[0] as number;
  const offset = (): number => prng.below(2 ** 20) * 2 ** 32 + prng.below(2 ** 32);
  const batches = Array.from({ length: prng.below(6) }, () => ({
    lastSequence: prng.below(2 ** 31),
    lastOffset: offset(),
    offsetDelta: prng.below(2 ** 31),
    timestamp: timestamp(),
  }));
  const [first] = batches;
  return {
    producerId,
    producerEpoch: prng.below(2 ** 15 + 1) - 1,
    coordinatorEpoch: prng.below(2 ** 31) - 1,
    lastTimestamp: batches.at(-1)?.timestamp ?? timestamp(),
    currentTxnFirstOffset: prng.chance(0.5) ? -1 : offset(),
    batches,
    startSequence: first === undefined ? -1 : batches.length === 1 ? firstSequenceOf(first) : prng.below(2 ** 31),
  };
}

const byId = (entries: Iterable<ProducerEntry>): ProducerEntry[] => [...entries].sort((a, b) => a.producerId - b.producerId);

test('a producer table behaves like a map while it grows and shrinks, and charges each row to its first owner', () => {
  for (let seed = 1; seed <= Number(process.env['SEEDS'] ?? 4); seed++) {
    const prng = new Prng(seed);
    const memory = new ProducerMemory();
    const table = new ProducerTable(memory);
    const model = new Map<number, { entry: ProducerEntry; owner: string; isExtended: boolean }>();
    const idCount = [3, 40, 200, 700][seed % 4] as number;
    const reused = emptyProducerEntry(-1);
    for (let step = 1; step <= 6_000; step++) {
      const index = prng.below(idCount);
      const producerId = index % 2 === 0 ? index : index * 2 ** 32;
      const known = model.get(producerId);
      const row = table.find(producerId);
      assert.deepEqual(row === noRow ? undefined : table.read(row, reused), known?.entry, `seed ${seed}, step ${step}`);
      if (prng.chance(step % 3_000 < 1_200 ? 0.9 : 0.03)) {
        const [entry, owner] = [randomEntry(prng, producerId), `user-${prng.below(8)}`];
        table.set(entry, owner);
        model.set(producerId, {
          entry,
          owner: known?.owner ?? owner,
          isExtended: known?.isExtended === true || entry.batches.length > 1,
        });
      } else if (model.delete(producerId)) table.remove(row);
      if (step % 600 !== 0) continue;
      assert.deepEqual(byId(entriesOf(table)), byId([...model.values()].map(({ entry }) => entry)));
      const charges = new Map<string, number>();
      for (const { owner, isExtended } of model.values()) {
        charges.set(owner, (charges.get(owner) ?? 0) + bytesPerProducer + (isExtended ? bytesPerExtension : 0));
      }
      assert.equal(memory.usedWithoutExtensions, model.size * bytesPerProducer);
      assert.deepEqual(new Map(memory.ledger.usedByOwner), charges);
    }
    table.clear();
    assert.deepEqual([table.size, memory.ledger.usedByOwner.size, memory.usedWithoutExtensions], [0, 0, 0]);
  }
});

test("a snapshot of several chunks survives encoding and decoding, and starts with Kafka's format", () => {
  const prng = new Prng(1);
  const entries = Array.from({ length: 6_000 }, (_none, i) => randomEntry(prng, i * 1_000_003));
  const bytes = encodeEntries(entries);
  assert.deepEqual(decodeEntries(bytes), entries);
  const { crc, producerEntries } = decodeBody(producerSnapshot, 1, new Reader(bytes, 2));
  assert.equal(crc, crc32c(bytes, 6));
  assert.deepEqual(
    producerEntries.map(({ producerId, epoch, lastOffset, timestamp }) => [producerId, epoch, lastOffset, timestamp]),
    entries.map((one) => [one.producerId, one.producerEpoch, one.batches.at(-1)?.lastOffset ?? -1, one.lastTimestamp]),
  );
  assert.deepEqual(
    decodeEntries(encodeEntries(entries, false))?.map(({ batches }) => batches),
    entries.map(({ batches }) => batches.slice(-1)),
  );
  for (const position of [20, 256 * 1024 - 1, 256 * 1024, bytes.length - 1]) {
    assert.equal(decodeEntries(bytes.with(position, (bytes[position] as number) ^ 1)), null, `byte ${position}`);
  }
});
