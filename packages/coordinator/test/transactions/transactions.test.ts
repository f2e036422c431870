/** Tests the transaction coordinator in isolation: its responses, state and failover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityOf, TransactionWorld } from './world.ts';

test('a transaction goes from Ongoing to CompleteCommit, and the next one has a new epoch', () => {
  const world = new TransactionWorld();
  const first = identityOf(world.init('id'));
  assert.deepEqual(first, { producerId: 1_000, producerEpoch: 0 });
  assert.equal(world.add('id', first), 'NONE');
  assert.equal(world.stateOf('id'), 'Ongoing');
  const next = identityOf(world.end('id', first, { isCommit: true }));
  assert.deepEqual(next, { producerId: 1_000, producerEpoch: 1 });
  assert.equal(world.stateOf('id'), 'PrepareCommit');
  const [marker] = world.markers;
  assert.deepEqual([marker?.isCommit, marker?.producerEpoch, marker?.transactionVersion], [true, 1, 2]);
  world.writeMarkers();
  assert.equal(world.stateOf('id'), 'CompleteCommit');
  assert.equal(world.add('id', next), 'NONE');
});

test('the older protocol keeps the epoch when a transaction ends', () => {
  const world = new TransactionWorld();
  world.transactionVersion = 0;
  const identity = identityOf(world.init('id'));
  world.add('id', identity);
  assert.deepEqual(identityOf(world.end('id', identity, { isCommit: true })), identity);
  world.writeMarkers();
  assert.equal(world.end('id', identity, { isCommit: true }).response?.error, 'NONE');
  assert.equal(world.end('id', identity, { isCommit: false }).response?.error, 'INVALID_TXN_STATE');
  assert.equal(identityOf(world.init('id')).producerEpoch, 1);
});

test('a commit gets a retriable error from a coordinator that is stuck writing the start of the transaction', () => {
  const world = new TransactionWorld();
  const identity = identityOf(world.init('id'));
  world.isCommitting = false;
  world.addLater('id', identity);
  world.pass(6_000);
  assert.equal(world.end('id', identity, { isCommit: true }).response?.error, 'CONCURRENT_TRANSACTIONS');
});

test('invalid requests get the same errors as in Kafka', () => {
  const world = new TransactionWorld();
  const identity = identityOf(world.init('id'));
  assert.equal(world.end('id', identity, { isCommit: true }).response?.error, 'INVALID_TXN_STATE', 'a commit without a begin');
  assert.equal(world.end('unknown', identity, { isCommit: true }).response?.error, 'INVALID_PRODUCER_ID_MAPPING');
  assert.equal(world.add('unknown', identity), 'INVALID_PRODUCER_ID_MAPPING');
  assert.equal(world.add('id', identity, { topic: 'gone' }), 'UNKNOWN_TOPIC_OR_PARTITION');
  assert.equal(world.add('id', identity, { isVerifyOnly: true }), 'TRANSACTION_ABORTABLE');
  assert.equal(world.init('id', { timeoutMs: 900_001 }).response?.error, 'INVALID_TRANSACTION_TIMEOUT');
  assert.equal(world.init('id', { timeoutMs: 0 }).response?.error, 'INVALID_TRANSACTION_TIMEOUT');
});

test('C3: a fenced producer can neither add partitions nor end a transaction', () => {
  const world = new TransactionWorld();
  const zombie = identityOf(world.init('id'));
  const owner = identityOf(world.init('id'));
  assert.equal(world.add('id', zombie), 'PRODUCER_FENCED');
  assert.equal(world.add('id', owner), 'NONE');
  assert.equal(world.end('id', zombie, { isCommit: true }).response?.error, 'PRODUCER_FENCED');
  assert.equal(world.init('id', { expected: zombie }).response?.error, 'PRODUCER_FENCED', 'and may not abort the other one');
  assert.equal(world.stateOf('id'), 'Ongoing');
});

test('C6: a delayed request from the previous transaction does not affect the current one', () => {
  const world = new TransactionWorld();
  const first = identityOf(world.init('id'));
  world.add('id', first);
  const second = identityOf(world.end('id', first, { isCommit: false }));
  world.writeMarkers();
  world.add('id', second);
  assert.equal(world.end('id', first, { isCommit: true }).response?.error, 'PRODUCER_FENCED');
  assert.equal(world.add('id', first, { topic: 'other' }), 'PRODUCER_FENCED');
  assert.equal(world.init('id', { expected: first }).response?.error, 'PRODUCER_FENCED');
  assert.equal(world.stateOf('id'), 'Ongoing');
  assert.equal(world.shard.describe('id', world.now).topics.length, 1);
});

test('C10: after a failover at any step, the new coordinator completes the same outcome', () => {
  for (const isCommit of [true, false]) {
    const [prepared, completed] = isCommit ? ['PrepareCommit', 'CompleteCommit'] : ['PrepareAbort', 'CompleteAbort'];
    // Until the Prepare record is committed, the transaction is still open.
    const undecided = new TransactionWorld();
    const identity = identityOf(undecided.init('id'));
    undecided.add('id', identity);
    undecided.isCommitting = false;
    const ended = undecided.end('id', identity, { isCommit });
    undecided.failOver();
    assert.equal(ended.response?.error, 'NOT_COORDINATOR');
    assert.equal(undecided.stateOf('id'), 'Ongoing');
    assert.equal(undecided.markers.length, 0);

    const decided = new TransactionWorld();
    const producer = identityOf(decided.init('id'));
    decided.add('id', producer);
    decided.end('id', producer, { isCommit });
    for (let successor = 2; successor < 5; successor++) {
      decided.failOver();
      assert.equal(decided.stateOf('id'), prepared);
      assert.deepEqual(
        decided.markers.map((order) => [order.isCommit, order.coordinatorEpoch]),
        [[isCommit, successor]],
      );
    }
    decided.writeMarkers();
    assert.equal(decided.stateOf('id'), completed);
    decided.failOver();
    assert.equal(decided.markers.length, 0);
  }
});

test('C10: the Complete record is retried until it is written', () => {
  const world = new TransactionWorld();
  const identity = identityOf(world.init('id'));
  world.add('id', identity);
  world.end('id', identity, { isCommit: true });
  world.isCommitting = false;
  world.writeMarkers();
  for (let i = 0; i < 3; i++) {
    world.reject();
    assert.equal(world.stateOf('id'), 'PrepareCommit');
    world.pass(200);
  }
  world.commit();
  assert.equal(world.stateOf('id'), 'CompleteCommit');
});

test('C11: a timed-out transaction is aborted on time, even after a failover, and its producer is fenced', () => {
  for (const hasSuccessor of [false, true]) {
    const world = new TransactionWorld();
    const identity = identityOf(world.init('id', { timeoutMs: 10_000 }));
    world.add('id', identity);
    world.pass(6_000);
    if (hasSuccessor) world.failOver();
    world.pass(3_900);
    assert.equal(world.stateOf('id'), 'Ongoing');
    world.pass(200);
    assert.equal(world.stateOf('id'), 'PrepareAbort');
    assert.equal(world.markers[0]?.producerEpoch, identity.producerEpoch + 1);
    world.writeMarkers();
    assert.equal(world.add('id', identity), 'PRODUCER_FENCED');
    assert.equal(world.end('id', identity, { isCommit: true }).response?.error, 'INVALID_TXN_STATE', 'it cannot commit any more');
    const recovered = identityOf(world.end('id', identity, { isCommit: false }));
    assert.equal(world.add('id', recovered), 'NONE', 'after an abort it goes on');
  }
});

test('B19: a wall-clock jump neither shortens nor extends a transaction timeout', () => {
  for (const wallAheadMs of [3_600_000, -3_600_000]) {
    const world = new TransactionWorld();
    world.add('id', identityOf(world.init('id', { timeoutMs: 10_000 })));
    world.wallAheadMs = wallAheadMs;
    world.pass(9_900);
    assert.equal(world.stateOf('id'), 'Ongoing');
    world.pass(200);
    assert.equal(world.stateOf('id'), 'PrepareAbort');
  }
});

test('C13: a retried EndTxn has the same outcome, and the opposite outcome is rejected', () => {
  for (const isCommit of [true, false]) {
    const world = new TransactionWorld();
    const identity = identityOf(world.init('id'));
    world.add('id', identity);
    const next = identityOf(world.end('id', identity, { isCommit }));
    for (const step of ['prepared', 'loaded', 'completed', 'loaded again']) {
      if (step.startsWith('loaded')) world.failOver();
      if (step === 'completed') world.writeMarkers();
      assert.deepEqual(identityOf(world.end('id', identity, { isCommit })), next, step);
      assert.equal(world.end('id', identity, { isCommit: !isCommit }).response?.error, 'INVALID_TXN_STATE', step);
    }
  }
});

test('C14: the old epoch stays valid if the new one cannot be written', () => {
  const world = new TransactionWorld();
  const identity = identityOf(world.init('id'));
  world.add('id', identity);
  world.isCommitting = false;
  for (const attempt of [() => world.init('id'), () => world.end('id', identity, { isCommit: true })]) {
    const call = attempt();
    world.reject();
    assert.equal(call.response?.error, 'COORDINATOR_NOT_AVAILABLE');
    assert.equal(world.stateOf('id'), 'Ongoing');
  }
  world.isCommitting = true;
  assert.equal(world.add('id', identity, { topic: 'another' }), 'NONE');
  assert.deepEqual(identityOf(world.end('id', identity, { isCommit: true })).producerEpoch, identity.producerEpoch + 1);
});

test('C15: of several producers that initialize one id at once, exactly one survives', () => {
  const world = new TransactionWorld();
  world.isCommitting = false;
  const call = [1, 2, 3, 4].map(() => world.init('id'));
  assert.ok(
    call.every(({ response }) => response === null),
    'no response is sent before it is committed',
  );
  for (let i = 0; i < call.length; i++) world.commit();
  world.isCommitting = true;
  const results = call.map((one) => world.add('id', identityOf(one)));
  assert.deepEqual(results, ['PRODUCER_FENCED', 'PRODUCER_FENCED', 'PRODUCER_FENCED', 'NONE']);
});

test('C15: InitProducerId aborts an open transaction and returns an unused epoch', () => {
  const world = new TransactionWorld();
  const before = identityOf(world.init('id'));
  world.add('id', before);
  const after = world.init('id');
  assert.equal(after.response, null);
  assert.equal(world.stateOf('id'), 'PrepareAbort');
  world.writeMarkers();
  assert.deepEqual(identityOf(after), { producerId: before.producerId, producerEpoch: 2 });
  // If the markers are slow, the client is told to retry.
  world.add('id', identityOf(after));
  const patient = world.init('id');
  world.pass(300);
  assert.equal(patient.response?.error, 'CONCURRENT_TRANSACTIONS');
});

test('C4: a producer id with exhausted epochs is replaced, and a retry of the last request is recognized', () => {
  const world = new TransactionWorld();
  let identity = identityOf(world.init('id'));
  // Advance to the highest epoch that a client can get.
  for (let i = 0; i < 0x7ffe; i++) identity = identityOf(world.init('id'));
  assert.deepEqual(identity, { producerId: 1_000, producerEpoch: 0x7ffe });
  world.add('id', identity);
  const next = identityOf(world.end('id', identity, { isCommit: true }));
  assert.deepEqual(next, { producerId: 1_001, producerEpoch: 0 });
  assert.deepEqual([world.markers[0]?.producerId, world.markers[0]?.producerEpoch], [1_000, 0x7fff]);
  world.writeMarkers();
  assert.deepEqual(identityOf(world.end('id', identity, { isCommit: true })), next);
  assert.equal(world.add('id', next), 'NONE');
});

test('a producer that starts its next transaction before the markers are written waits and is not fenced', () => {
  for (const isReplaced of [false, true]) {
    const world = new TransactionWorld();
    let identity = identityOf(world.init('id'));
    if (isReplaced) for (let i = 0; i < 0x7ffe; i++) identity = identityOf(world.init('id'));
    world.add('id', identity);
    const next = identityOf(world.end('id', identity, { isCommit: true }));
    assert.equal(next.producerId !== identity.producerId, isReplaced);
    // The producer's batches are still in flight, so it will retry the commit after them.
    assert.equal(world.end('id', next, { isCommit: true }).response?.error, 'CONCURRENT_TRANSACTIONS');
    const added = world.addLater('id', next);
    assert.equal(added.response, null);
    world.writeMarkers();
    assert.equal(added.response, 'NONE');
    const afterwards = identityOf(world.end('id', next, { isCommit: true }));
    const aborted = world.end('id', afterwards, { isCommit: false });
    assert.equal(aborted.response, null);
    world.writeMarkers();
    // The markers are written once for the commit, and once for the empty abort.
    world.writeMarkers();
    assert.equal(world.init('id', { expected: identityOf(aborted) }).response?.error, 'NONE');
  }
});

test('KIP-360: a producer can recover with its current id and epoch, even if the response was lost', () => {
  const world = new TransactionWorld();
  const identity = identityOf(world.init('id'));
  const next = identityOf(world.init('id', { expected: identity }));
  assert.equal(next.producerEpoch, identity.producerEpoch + 1);
  assert.deepEqual(identityOf(world.init('id', { expected: identity })), next);
  world.init('id');
  assert.equal(world.init('id', { expected: identity }).response?.error, 'PRODUCER_FENCED');
  assert.equal(world.init('id', { expected: next }).response?.error, 'PRODUCER_FENCED');
});

test('an idle transactional id expires, unless it has an open transaction', () => {
  const world = new TransactionWorld({ idExpirationMs: 20_000, idExpirationCheckIntervalMs: 5_000 });
  world.init('idle');
  const busy = identityOf(world.init('busy', { timeoutMs: 60_000 }));
  world.add('busy', busy);
  world.pass(26_000);
  assert.equal(world.stateOf('idle'), '');
  assert.equal(world.stateOf('busy'), 'Ongoing');
  world.failOver();
  assert.equal(world.stateOf('idle'), '');
});

test('a snapshot reproduces the live state', () => {
  const world = new TransactionWorld();
  const open = identityOf(world.init('open'));
  world.add('open', open);
  const decided = identityOf(world.init('decided'));
  world.add('decided', decided);
  world.end('decided', decided, { isCommit: true });
  const records = world.shard.snapshotRecords();
  world.log.splice(0, world.log.length, ...records);
  world.failOver();
  assert.equal(world.stateOf('open'), 'Ongoing');
  assert.equal(world.stateOf('decided'), 'PrepareCommit');
  assert.equal(world.add('open', open), 'NONE');
});
