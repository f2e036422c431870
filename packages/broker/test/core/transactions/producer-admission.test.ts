/** Tests which batches are accepted when the memory for producer state is full. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits, ManualClock, noOwner } from '@jackdaw/base';
import { bytesPerExtension, bytesPerProducer, ProducerMemory } from '@jackdaw/log';
import { encodeBatch, type BatchToWrite } from '@jackdaw/protocol';
import { ProducerAdmission } from '../../../src/core/transactions/producer-admission.ts';

const key = 'jackdaw.producer.state.max.bytes';
const capacity = 1_000_000;
/** These producers have written to the partition, to the partition in an open transaction, and to another partition. */
const [here, inTransaction, elsewhere, unknown] = [1, 2, 3, 4];

function clientOf(owner: string, clientId = 'app') {
  const principal = { type: 'User', name: owner, isTokenAuthenticated: false };
  return { clientId, connection: { owner, principal, remoteAddress: '10.0.0.7' } };
}

function fullBroker() {
  const clock = new ManualClock(0);
  const settings = new Map([[key, capacity]]);
  const limits = new Limits({ clock, setting: (name) => settings.get(name) ?? null });
  const ledger = limits.ledgerOf('producerState');
  ledger.add('flood', capacity);
  const partition = {
    hasProducer: (producerId: number) => producerId === here || producerId === inTransaction,
    hasOpenTransaction: (producerId: number) => producerId === inTransaction,
  };
  const logs = () => [partition, { hasProducer: (producerId: number) => producerId === elsewhere }];
  const memory = new ProducerMemory(ledger);
  const warnings: string[] = [];
  const onNearlyFull = (message: string) => void warnings.push(message);
  const admission = new ProducerAdmission({ limits, memory, clock, logs, onNearlyFull, onRejected: () => undefined });
  const flood = clientOf('flood');
  const check = (producerId: number, options: Partial<BatchToWrite> = {}, client = flood): string | null => {
    const records = [{ key: null, value: null, timestamp: 0 }];
    const batch = encodeBatch({ records, producerId, producerEpoch: 0, baseSequence: 0, ...options });
    return admission.checkBatch({}, client, partition, batch);
  };
  const mayCommit = (producerId: number, owner: string): boolean =>
    admission.admitsOffsetCommit({}, owner, partition, producerId);
  return { clock, settings, limits, ledger, memory, warnings, check, mayCommit };
}

test('F3: at the limit only new producers are rejected, until the key is raised', () => {
  const { settings, limits, check } = fullBroker();
  assert.match(check(unknown) ?? '', /the limit is 1000000 bytes\. Raise jackdaw\.producer\.state\.max\.bytes/);
  assert.deepEqual([check(-1), check(here), check(elsewhere), check(here, { isTransactional: true })], [null, null, null, null]);
  assert.equal(check(unknown, {}, clientOf('alice')), null, 'another user has the reserve');
  settings.set(key, 2 * capacity);
  limits.refresh();
  assert.equal(check(unknown), null);
});

test('the overdraft of known producers is bounded, but a batch that needs no new state is always accepted', () => {
  const { ledger, check } = fullBroker();
  ledger.add('flood', capacity / 4);
  assert.notEqual(check(elsewhere), null);
  assert.equal(check(here, { isTransactional: true }), null, 'new rows do not stop the transactions of a running producer');
  ledger.add('flood', capacity / 2);
  assert.notEqual(check(here, { isTransactional: true }), null);
  assert.deepEqual([check(here, { baseSequence: 7 }), check(inTransaction, { isTransactional: true })], [null, null]);
});

test('a batch does not overtake a rejected one when memory is freed between them', () => {
  const { clock, ledger, check } = fullBroker();
  assert.notEqual(check(unknown), null);
  ledger.set('flood', 0);
  assert.match(check(unknown, { baseSequence: 1 }) ?? '', /An earlier batch was rejected/);
  assert.equal(check(unknown, { baseSequence: 1 }, clientOf('flood')), null, 'another connection');
  assert.equal(check(unknown), null);
  clock.advance(5_000);
  assert.equal(check(unknown, { baseSequence: 1 }), null);
});

test("a user can start producers however much this broker holds as a follower, but the coordinator's state is bounded", () => {
  const { ledger, check, mayCommit } = fullBroker();
  assert.deepEqual(
    [mayCommit(unknown, 'flood'), mayCommit(elsewhere, 'flood'), mayCommit(unknown, 'alice')],
    [false, true, true],
  );
  ledger.add(noOwner, 3 * capacity);
  assert.equal(check(unknown, { isTransactional: true }, clientOf('alice')), null);
  assert.deepEqual([mayCommit(here, 'alice'), mayCommit(unknown, 'alice')], [true, false]);
});

test('1 GiB has room for 2.5 million producers with one batch, or 1.49 million with five', () => {
  const poolBytes = new Limits({ clock: new ManualClock(0), memoryBytes: 2 ** 30 }).ledgerOf('producerState').capacity;
  assert.ok(2_500_000 * bytesPerProducer <= poolBytes);
  assert.ok(1_490_000 * (bytesPerProducer + bytesPerExtension) <= poolBytes);
});

test('known producers continue when every producer in a full pool has sent a second batch', () => {
  const { memory, check } = fullBroker();
  memory.addExtensions(memory.charge('flood', 0), Math.floor(capacity / bytesPerProducer));
  assert.deepEqual([check(here), check(elsewhere), check(here, { isTransactional: true })], [null, null, null]);
  assert.notEqual(check(unknown), null);
});

test('from 80 % of the pool, a warning names the clients that have recently created the most producers', () => {
  const { clock, ledger, warnings, check } = fullBroker();
  ledger.set('flood', 0.79 * capacity);
  for (let i = 0; i < 200; i++) {
    check(unknown, {}, clientOf(`rare-${i}`));
    for (let n = 0; n < 3; n++) check(unknown, {}, clientOf('web', `hook-${i}-${n}`));
    check(here, {}, clientOf('steady'));
  }
  assert.equal(warnings.length, 0);
  ledger.set('flood', 0.8 * capacity);
  for (let i = 0; i < 2; i++) check(unknown, {}, clientOf('web', 'hook-7-7'));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /clients such as "hook-7-7" \(User:web at 10\.0\.0\.7, 75 %\)\.$/);
  clock.advance(7 * 24 * 3_600_000);
  check(unknown, {}, clientOf('cron', 'two\nlines'));
  assert.match(warnings[1] ?? '', /"two\?lines" \(User:cron at 10\.0\.0\.7, 100 %\)\.$/);
});
