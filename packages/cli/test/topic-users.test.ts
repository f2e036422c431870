/** Tests that the dependents which a broker of release 0.7.0 cannot report are not shown as none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { UsageReport } from '@jackdaw/client';
import { withUnknownDependents } from '../src/topic-users.ts';

test('a topic has one unknown dependent while a broker is too old to report them', () => {
  const unknown = { kind: 'unknown', name: null } as const;
  const reportWith = (...older: number[]) => ({ brokersWithoutDependents: older }) as unknown as UsageReport;
  assert.deepEqual(withUnknownDependents([], reportWith()), []);
  assert.deepEqual(withUnknownDependents([], reportWith(3)), [unknown]);
  assert.deepEqual(withUnknownDependents([unknown], reportWith(3)), [unknown]);
});
