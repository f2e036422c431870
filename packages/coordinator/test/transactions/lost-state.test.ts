/** Tests that a coordinator whose log has lost records never issues an epoch twice or commits a forgotten transaction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProducerIdentity } from '../../src/index.ts';
import { identityOf, TransactionWorld } from './world.ts';

const markersOf = ({ markers }: TransactionWorld) =>
  markers.map(({ producerEpoch, isCommit, partitions }) => [producerEpoch, isCommit, partitions.map(({ topic }) => topic)]);

function settle(world: TransactionWorld): void {
  for (let round = 0; round < 3; round++) {
    world.pass(100);
    world.writeMarkers();
  }
}

/** Opens a transaction whose record the log then loses. */
function forgetTransaction(world: TransactionWorld): ProducerIdentity {
  const producer = identityOf(world.init('app'));
  world.add('app', producer);
  world.openPartitions = new Map([[producer.producerId, [{ topic: 't', partition: 0 }]]]);
  world.lose(1);
  return producer;
}

for (const transactionVersion of [0, 2]) {
  test(`C3: a lost producer epoch is not issued again, with transaction.version ${transactionVersion}`, () => {
    const world = new TransactionWorld();
    world.transactionVersion = transactionVersion;
    const first = identityOf(world.init('app'));
    const second = identityOf(world.init('app'));
    world.lose(1);
    const early = world.init('app');
    settle(world);
    assert.deepEqual(identityOf(early), { producerId: first.producerId + 1, producerEpoch: 0 });
    for (const expected of [first, second]) assert.equal(world.init('app', { expected }).response?.error, 'PRODUCER_FENCED');
    world.failOver();
    settle(world);
    assert.equal(world.add('app', identityOf(early)), 'NONE', 'the same loss does not affect the new producer');
  });
}

test('a forgotten transaction is aborted, and its producer is fenced', () => {
  const world = new TransactionWorld();
  const producer = forgetTransaction(world);
  const verified = world.addLater('app', producer, { isVerifyOnly: true });
  world.pass(100);
  assert.deepEqual(markersOf(world), [[0x7fff, false, ['t']]]);
  assert.equal(verified.response, 'PRODUCER_FENCED');
  assert.equal(world.end('app', producer, { isCommit: true }).response?.error, 'PRODUCER_FENCED');
  assert.ok(world.events.some(({ kind }) => kind === 'transaction-state-lost'));
});

test('a commit is not acknowledged with the outcome of an earlier transaction', () => {
  const world = new TransactionWorld();
  const producer = identityOf(world.init('app'));
  world.add('app', producer);
  world.end('app', producer, { isCommit: true, version: 0 });
  world.writeMarkers();
  world.add('app', producer);
  world.lose(world.log.length - 1);
  const commit = world.end('app', producer, { isCommit: true, version: 0 });
  settle(world);
  assert.equal(commit.response?.error, 'PRODUCER_FENCED');
});

test('a decided commit is carried out before its producer id is retired', () => {
  const world = new TransactionWorld();
  const producer = identityOf(world.init('app'));
  world.add('app', producer);
  world.end('app', producer, { isCommit: true });
  world.lose(world.log.length);
  world.pass(1_000);
  assert.deepEqual(markersOf(world), [[1, true, ['t']]]);
  settle(world);
  assert.notEqual(identityOf(world.init('app')).producerId, producer.producerId);
});

test('an id with a record after the loss keeps its producer and its transaction', () => {
  const world = new TransactionWorld();
  const producer = identityOf(world.init('app'));
  world.add('app', producer);
  world.add('app', producer, { topic: 'u' });
  world.lose(1, 1);
  settle(world);
  assert.equal(world.end('app', producer, { isCommit: true }).response?.error, 'NONE');
  assert.deepEqual(markersOf(world), [[1, true, ['t', 'u']]]);
});

test('a retirement is retried after a rejected append or a failover, and blocks snapshots until it is committed', () => {
  const world = new TransactionWorld();
  const producer = forgetTransaction(world);
  assert.equal(world.shard.canSnapshot, false);
  world.isCommitting = false;
  world.pass(100);
  world.failOver();
  world.pass(100);
  world.reject();
  world.isCommitting = true;
  world.pass(10_000);
  assert.deepEqual(markersOf(world), [[0x7fff, false, ['t']]]);
  world.writeMarkers();
  assert.equal(world.shard.canSnapshot, true);
  assert.notEqual(identityOf(world.init('app')).producerId, producer.producerId);
});
