/** One user fills the memory for producer state in one partition. No producer is forgotten. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis, encodeBatch, ErrorCode } from '@jackdaw/protocol';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { CappedBroker, mebibyte, skipUnlessLinux } from './capped-broker.ts';

const timeoutMs = 240_000;
/** Room for 280,000 producers. Filling the default pool through one partition would take minutes. */
const poolBytes = 28 * mebibyte;
const perRequest = 10_000;

/** Sends the first batch of each of `count` producers. */
async function produce(connection: RawConnection, index: number, firstProducerId: number, count = 1) {
  const records = [{ key: null, value: null, timestamp: Date.now() }];
  const partitionData = Array.from({ length: count }, (_, i) => ({
    index,
    records: encodeBatch({ records, producerId: firstProducerId + i, producerEpoch: 0, baseSequence: 0 }),
  }));
  const body = { acks: 1, timeoutMs, topicData: [{ name: 'producers', partitionData }] };
  const { responses } = await connection.request({ ...apis.produce, version: 9, body, timeoutMs });
  return responses[0]?.partitionResponses.at(-1) ?? assert.fail();
}

test('new producers are rejected at the limit, and the others continue', { skip: skipUnlessLinux }, async (t) => {
  const broker = await CappedBroker.start({
    users: ['flood', 'alice'],
    settings: [`jackdaw.producer.state.max.bytes=${poolBytes}`],
  });
  t.after(() => broker.stop());
  await broker.createTopic('producers', { partitions: 2 });
  const flood = await broker.open('flood');
  let sent = 0;
  let result = await produce(flood, 0, sent++);
  for (; result.errorCode === ErrorCode.NONE && sent < 400_000; sent += perRequest) {
    result = await produce(flood, 0, sent, perRequest);
  }
  assert.equal(result.errorCode, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.match(result.errorMessage ?? '', /jackdaw\.producer\.state\.max\.bytes/);
  assert.ok(sent > 270_000, `${sent} producers`);
  assert.equal((await produce(flood, 0, 5)).baseOffset, 5, 'a retry');
  assert.equal((await produce(flood, 1, 5)).errorCode, ErrorCode.NONE, 'one more partition');
  assert.equal((await produce(await broker.open('alice'), 1, sent)).errorCode, ErrorCode.NONE, 'another user');

  const body = { topics: [{ name: 'producers', partitionIndexes: [0] }] };
  const describe = async (): Promise<number> => {
    const { topics } = await (await broker.open()).request({ ...apis.describeProducers, version: 0, body, timeoutMs });
    return topics[0]?.partitions[0]?.activeProducers.length ?? 0;
  };
  const stallMs = await broker.longestStallMs(async () => {
    for (const count of await Promise.all(Array.from({ length: 3 }, describe))) assert.ok(count >= sent - perRequest);
  });
  await broker.expectServing('alice');
  t.diagnostic(
    `${sent} producers, peak ${Math.round(broker.peakRssBytes / mebibyte)} MiB, longest stall ${Math.round(stallMs)} ms`,
  );
});
