/** Tests the broker-wide limit on open transactions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { OpenTransactions } from '../../src/transactions/open-transactions.ts';

function brokerWithLimit(limit: number) {
  const clock = new ManualClock(0);
  const open: { producerId: number }[] = [];
  const logs = () => [{ openTransactions: () => open }];
  const transactions = new OpenTransactions({ limit, clock, logs, onRejected: () => undefined });
  /** Opens transactions until one is rejected, and returns how many were accepted. */
  const fill = (owner: string, producerId: number): number => {
    const before = open.length;
    while (transactions.tryOpen(owner, producerId) === null) open.push({ producerId });
    return open.length - before;
  };
  return { clock, open, transactions, fill };
}

test('one user may use the whole limit, and others the reserve', () => {
  const { clock, transactions, fill } = brokerWithLimit(100);
  assert.equal(fill('flood', 1), 100);
  clock.advance(5_000);
  assert.match(transactions.tryOpen('flood', 2) ?? '', /100 open transactions, 100 of them from this user, and the limit is 100/);
  assert.equal(fill('alice', 3), 25);
  assert.equal(fill('bob', 4), 13);
});

test("ended transactions stop counting, and those of a follower's log count", () => {
  const { clock, open, fill } = brokerWithLimit(100);
  fill('flood', 1);
  open.splice(0, 100, ...Array.from({ length: 30 }, () => ({ producerId: 9 })));
  clock.advance(1_000);
  assert.equal(fill('flood', 1), 70);
});

test('a user can open a few transactions however many this broker holds as a follower', () => {
  const { open, fill } = brokerWithLimit(640);
  open.push(...Array.from({ length: 3_000 }, () => ({ producerId: 9 })));
  assert.equal(fill('alice', 1), 10);
});
