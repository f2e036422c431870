/**
 * Tests the check of the partition changes that a reassignment makes.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionRegistration } from '@jackdaw/metadata';
import { expectMove } from '../../src/checks/move-safety.ts';
import { assertCheckFails } from './fakes.ts';

/** Checks the removal of broker 3, which leaves only broker 1 in sync. */
function removeThird(originalReplicas: readonly number[]): void {
  const stateOf = (state: Partial<PartitionRegistration>) =>
    ({ addingReplicas: [], removingReplicas: [], originalReplicas: [], ...state }) as PartitionRegistration;
  const before = stateOf({ replicas: [2, 1, 3], isr: [3, 1], removingReplicas: [3], originalReplicas });
  expectMove({ name: 't-0', before, after: stateOf({ replicas: [2, 1], isr: [1] }), minIsr: 2 });
}

test('an original replica may not be removed below min ISR (MovesKeepMinIsr, A24)', () => {
  assertCheckFails('MovesKeepMinIsr', () => removeThird([2, 1, 3]));
});

test('a replica that a replaced reassignment added may be removed only by a return to the original replicas', () => {
  assert.doesNotThrow(() => removeThird([2, 1]));
  assertCheckFails('MovesKeepMinIsr', () => removeThird([2, 4]));
});
