/** Tests the table of ratios within rounds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pairedSection } from './paired-ratios.ts';
import { recordOf } from './record-fixture.ts';

test('a metric shows the median of its paired ratios, and counts the rounds in which Jackdaw was better', () => {
  const base = { row: 'P1', unit: 'u', values: {}, roundRatios: [0.8, 1.1, 0.9] } as const;
  const figures = [
    { ...base, key: 'rate', label: 'rate', better: 'more' },
    { ...base, key: 'cpu', label: 'cpu', better: 'less' },
  ] as const;
  const text = pairedSection(recordOf({ figures })).join('\n');
  assert.match(text, /rate +\| u +\| 0\.90 +\| 1 of 3 +\| 0\.80 1\.10 0\.90 \|/);
  assert.match(text, /cpu +\| u +\| 0\.90 +\| 2 of 3/);
});

test('a result without paired ratios has no such section', () => {
  assert.deepEqual(pairedSection(recordOf()), []);
});
