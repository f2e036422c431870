/** Tests which commits count as a seek. The coordinator's tests cover what happens to them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isKafkajsSeek } from '../../../src/core/workarounds/kafkajs-seeks.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

function isSeek(apiVersionsVersion: number | null, version: number, disabled: string[] = []): boolean {
  return isKafkajsSeek(new WorkaroundSwitches(() => disabled), traitsOf({ apiVersionsVersion }), version);
}

test('only a kafkajs commit counts as a seek', () => {
  assert.deepEqual([isSeek(2, 5), isSeek(null, 5)], [true, true]);
  assert.deepEqual([isSeek(3, 5), isSeek(0, 2), isSeek(2, 5, ['kafkajs-seek'])], [false, false, false]);
});
