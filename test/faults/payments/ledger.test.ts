/** Tests that the payment checker detects each kind of violation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { faultsOf, type Ledger, type Seen } from './ledger.ts';

const seen = (payment: number, attempt: number, atMs: number): Seen => ({ payment, attempt, writtenMs: atMs, readMs: atMs + 5 });

/** Returns a valid ledger, in which payment 0 succeeds on its second attempt and payment 1 never does. */
function validLedger(changes: Partial<Ledger> = {}): Ledger {
  return {
    delaysMs: [100],
    sent: 2,
    paid: [0],
    restarts: 0,
    payments: [seen(0, 0, 0), seen(1, 0, 0), seen(0, 1, 110), seen(1, 1, 120)],
    retries: [seen(0, 0, 10), seen(1, 0, 20), seen(1, 1, 130)],
    deadLetters: [seen(1, 1, 140)],
    ...changes,
  };
}

test('payments that are paid once or dead-lettered are valid, and a restart may repeat one', () => {
  assert.deepEqual(faultsOf(validLedger()), []);
  assert.deepEqual(faultsOf(validLedger({ paid: [0, 0], restarts: 1 })), []);
});

test('early, lost, duplicate and unrequested retries are reported', () => {
  const { payments, retries } = validLedger();
  assert.deepEqual(faultsOf(validLedger({ payments: payments.with(2, seen(0, 1, 109)) })), ['early: payment 0, attempt 1']);
  assert.deepEqual(faultsOf(validLedger({ payments: payments.toSpliced(2, 1), paid: [] })), [
    'lost: payment 0, attempt 0 has not left the topic for retries',
    'lost: payment 0 is neither paid nor a dead letter',
  ]);
  assert.deepEqual(faultsOf(validLedger({ payments: [...payments, seen(0, 1, 200)] })), [
    'twice among the payments: payment 0, attempt 1',
  ]);
  assert.deepEqual(faultsOf(validLedger({ paid: [0, 0] })), ['paid twice, with 0 restarts: 0']);
  assert.deepEqual(faultsOf(validLedger({ retries: retries.slice(1) })), [
    'without a committed failure before it: payment 0, attempt 1',
  ]);
});
