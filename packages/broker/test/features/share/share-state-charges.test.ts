/** Tests a leader's pool for share state, sized here for 100 acquired records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { bytesPerRange } from '../../../src/features/share/share-state-charges.ts';
import { ShareBroker, type TestMember } from './share-broker.ts';

const [accept, release] = [1, 2];
const wholeBatches = { maxRecords: 500, batchSize: 500, shareAcquireMode: 0 };

function newBroker(): ShareBroker {
  const broker = new ShareBroker(10, 100 * bytesPerRange);
  broker.produce(1_000);
  return broker;
}

async function join(broker: ShareBroker, groupId: string, owner = 'alice'): Promise<TestMember> {
  const member = broker.member('member', groupId);
  member.connection.owner = owner;
  await member.sendFetch({ topics: [] });
  // An acknowledgement request loads the share partition without acquiring records.
  await member.acknowledge([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [accept] }]);
  await new Promise(setImmediate);
  return member;
}

async function acknowledge(member: TestMember, lastOffset: number, acknowledgeTypes: number[]): Promise<void> {
  const { responses } = await member.acknowledge([{ firstOffset: 0, lastOffset, acknowledgeTypes }]);
  assert.equal(responses[0]?.partitions[0]?.errorCode, ErrorCode.NONE);
}

test('a user at the limit gets one record for each partition, while another user gets a part of the reserve', async () => {
  const broker = newBroker();
  const [first, second, other] = [await join(broker, 'a'), await join(broker, 'b'), await join(broker, 'c', 'bob')];
  assert.deepEqual(await first.take(wholeBatches), [[0, 99]]);
  assert.deepEqual(await first.take(wholeBatches), []);
  assert.deepEqual(await second.take(wholeBatches), [[0, 0]]);
  assert.deepEqual(await second.take(wholeBatches), []);
  assert.deepEqual(await other.take(wholeBatches), [[0, 2]]);
  await acknowledge(first, 99, [accept]);
  assert.deepEqual(await second.take(wholeBatches), [[1, 93]]);
});

test('scattered state counts after its members have left, until the group is deleted', async () => {
  const broker = newBroker();
  const first = await join(broker, 'a');
  await first.take(wholeBatches);
  await acknowledge(
    first,
    99,
    Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? release : accept)),
  );
  first.connection.close();
  await new Promise(setImmediate);
  assert.deepEqual([...broker.services.features.shares.partitions.all()], []);

  const second = await join(broker, 'b');
  assert.deepEqual(await second.take(wholeBatches), [[0, 0]]);
  broker.timers.advance(1_000);
  await second.take(wholeBatches);
  await new Promise(setImmediate);
  assert.deepEqual(await second.take(wholeBatches), []);

  broker.persister.deleteAll();
  broker.timers.advance(1_000);
  const before = await second.take(wholeBatches);
  await new Promise(setImmediate);
  assert.deepEqual([...before, ...(await second.take(wholeBatches))].at(0), [1, 98]);
});

test('a leader that resigns releases its share state', async () => {
  const broker = newBroker();
  assert.deepEqual(await (await join(broker, 'a')).take(wholeBatches), [[0, 99]]);
  broker.lead(1);
  assert.deepEqual(await (await join(broker, 'b')).take(wholeBatches), [[0, 99]]);
});
