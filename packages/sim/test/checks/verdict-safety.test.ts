/**
 * Tests the check of the partition changes that carry out a verdict.
 */
import { test } from 'node:test';
import type { PartitionRegistration } from '@jackdaw/metadata';
import { expectSafeVerdict } from '../../src/checks/verdict-safety.ts';
import { assertCheckFails } from './fakes.ts';

/** Checks an ISR change while broker 1 is sidelined. The first member leads. Racks and machines have one letter per broker. */
function check(before: readonly number[], after: readonly number[], { minIsr = 1, racks = 'aaa', machines = 'abc' } = {}): void {
  const replicas: readonly number[] = [1, 2, 3];
  const sideline = { reason: 'disk', detail: '', sinceMs: 0, probationMs: 0 } as const;
  const brokers = new Map(
    replicas.map((id, i) => [id, { rack: racks.charAt(i), machine: machines.charAt(i), sideline: id === 1 ? sideline : null }]),
  );
  const stateOf = (isr: readonly number[]) => ({ replicas, isr, leader: isr[0] ?? -1 }) as PartitionRegistration;
  expectSafeVerdict({ name: 't-0', before: stateOf(before), after: stateOf(after), minIsr }, brokers);
}

test('a verdict may only remove the sidelined broker and elect an ISR member (VerdictOnlyShrinks, A31)', () => {
  check([1, 2], [2, 1]);
  assertCheckFails('VerdictOnlyShrinks', () => check([1, 2, 3], [1, 2]));
  assertCheckFails('VerdictOnlyShrinks', () => check([1, 2], [3, 2]));
  assertCheckFails('VerdictOnlyShrinks', () => check([1], []));
});

test('a verdict must leave two replicas and min ISR (VerdictKeepsMinimum, A31)', () => {
  check([1, 2, 3], [2, 3], { minIsr: 2 });
  assertCheckFails('VerdictKeepsMinimum', () => check([1, 2], [2]));
  assertCheckFails('VerdictKeepsMinimum', () => check([1, 2, 3], [2, 3], { minIsr: 3 }));
});

test('a verdict must leave several racks and machines (VerdictKeepsSpread, A31)', () => {
  check([1, 2, 3], [2, 3], { racks: 'aab', machines: 'aab' });
  assertCheckFails('VerdictKeepsSpread', () => check([1, 2, 3], [2, 3], { racks: 'abb' }));
  assertCheckFails('VerdictKeepsSpread', () => check([1, 2, 3], [2, 3], { machines: 'abb' }));
});
