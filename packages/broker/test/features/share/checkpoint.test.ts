/** Tests that the stored start offset passes transaction markers, which no member acknowledges. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ErrorCode } from '@jackdaw/protocol';
import { ShareBroker, topicId, type TestMember } from './share-broker.ts';

/** A member has accepted three transactions of one record each, at offsets 0, 2 and 4. */
async function afterThreeTransactions(): Promise<{ broker: ShareBroker; member: TestMember }> {
  const broker = new ShareBroker();
  const member = broker.member('one');
  await member.sendFetch();
  for (let i = 0; i < 3; i++) {
    broker.produce(1);
    broker.commit();
  }
  const taken = await member.take();
  assert.deepEqual(taken.flat(), [0, 0, 2, 2, 4, 4]);
  await member.acknowledge(taken.map(([offset = 0]) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] })));
  return { broker, member };
}

async function storedStartAfter(broker: ShareBroker, ms: number): Promise<number> {
  broker.timers.advance(ms);
  await nextTurn();
  return (await broker.persister.read({ groupId: 'workers', topicId, partition: 0 })).startOffset;
}

it('stores the start offset within a second, and then writes nothing more', async () => {
  const { broker } = await afterThreeTransactions();
  assert.equal(await storedStartAfter(broker, 1_000), 6);
  const { writes } = broker.persister;
  await storedStartAfter(broker, 5_000);
  assert.equal(broker.persister.writes, writes);
});

it('stores the start offset at once when the last member leaves', async () => {
  const { broker, member } = await afterThreeTransactions();
  await member.acknowledge([], -1);
  assert.equal(await storedStartAfter(broker, 0), 6);
});

it('stores the start offset after a fetch that finds only a marker', async () => {
  const { broker, member } = await afterThreeTransactions();
  await storedStartAfter(broker, 1_000);
  broker.commit();
  assert.deepEqual(await member.take(), []);
  assert.equal(await storedStartAfter(broker, 1_000), 7);
});

it('does not retry a checkpoint that the coordinator rejects', async () => {
  const { broker, member } = await afterThreeTransactions();
  const { writes } = broker.persister;
  broker.persister.errorCode = ErrorCode.GROUP_ID_NOT_FOUND;
  await member.acknowledge([], -1);
  for (let i = 0; i < 3; i++) await storedStartAfter(broker, 1_000);
  assert.equal(broker.persister.writes, writes + 1);
});

it('writes no checkpoint for a partition without markers or gaps', async () => {
  const broker = new ShareBroker();
  const member = broker.member('one');
  broker.produce(3);
  await member.take();
  await member.acknowledge([{ firstOffset: 0, lastOffset: 2, acknowledgeTypes: [1] }]);
  const { writes } = broker.persister;
  await storedStartAfter(broker, 1_000);
  assert.equal(broker.persister.writes, writes);
});
