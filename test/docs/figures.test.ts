/** Checks that the README's headline results match bench/results.md, allowing for rounding. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from './manual.ts';

const synced = /^Jackdaw, fsync$/;
const shipped = /^Kafka [\d.]+$/;

/** Maps each row of the README's table to its metric and its two column headings in bench/results.md. */
const figures: ReadonlyMap<string, readonly [string, RegExp, RegExp]> = new Map([
  ['large batches of 1 KiB records, on three disks before they are acknowledged', ['produce 1 KiB', synced, /^Kafka .*fsync$/]],
  ['the same, in the memory of three brokers', ['produce 1 KiB', /^Jackdaw, page cache$/, shipped]],
  ['one record in each request, `acks=all`', ['one record a request', synced, shipped]],
  ['single records to 1,000 topics', ['single records to 1,000 topics', synced, shipped]],
  ['one consumer', ['consume 1 KiB, cached', synced, shipped]],
  ['writes stop when a leader is killed', ['leader killed: gap p50', synced, shipped]],
  ['start of a broker', ['start, 1 node', synced, shipped]],
  ['memory of a broker under load', ['produce 1 KiB: memory of a node, peak', synced, shipped]],
]);

/** The relative difference that is allowed for rounding. */
const tolerance = 0.05;

function rowsOf(path: string): string[][] {
  const lines = readFileSync(root + path, 'utf8').split('\n');
  return lines.filter((line) => line.startsWith('|')).map((line) => line.split('|').map((cell) => cell.trim()));
}

const numberOf = (text: string): number => Number.parseFloat(text.replaceAll(',', ''));

test('the headline results in the README match the newest benchmark results', () => {
  const results = rowsOf('bench/results.md');
  const shown = rowsOf('README.md').filter(([, label = '']) => figures.has(label));
  assert.equal(shown.length, figures.size);
  for (const [, label = '', ours = '', kafka = ''] of shown) {
    const [figure, ourHead, theirHead] = figures.get(label) ?? assert.fail(label);
    const at = results.findIndex((cells) => cells[2] === figure);
    const heads = results.slice(0, at).findLast((cells) => cells[1] === 'row') ?? [];
    for (const [text, head] of [
      [ours, ourHead],
      [kafka, theirHead],
    ] as const) {
      const cell = results[at]?.[heads.findIndex((one) => head.test(one))];
      const value = numberOf(cell ?? '');
      const isClose = Math.abs(numberOf(text) - value) <= tolerance * value;
      assert.ok(isClose, `${label}: the README says ${text}, bench/results.md ${cell}`);
    }
  }
});
