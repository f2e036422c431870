/** Tests writing log lines to a destination that stalls, fails or takes only part of a line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '@jackdaw/harness';
import { LineOutput, maxQueuedLineBytes } from '../../../src/runtime/logging/line-output.ts';

function outputWith(roomBytes: number, code = 'EAGAIN') {
  const pipe = { roomBytes, writes: [] as string[] };
  const output = new LineOutput((bytes) => {
    if (pipe.roomBytes === 0) throw Object.assign(new Error(code), { code });
    const taken = bytes.subarray(0, Math.min(bytes.length, pipe.roomBytes));
    pipe.roomBytes -= taken.length;
    pipe.writes.push(taken.toString());
    return taken.length;
  });
  return { pipe, output };
}

for (const code of ['EAGAIN', 'ENOSPC']) {
  test(`after ${code}, queued lines are written one by one, without waiting for a new line`, async () => {
    const { pipe, output } = outputWith(4, code);
    assert.deepEqual([output.write('one\n'), output.write('two\n'), output.write('three\n')], [true, false, false]);
    let isDrained = false;
    output.onceDrained(() => (isDrained = true));
    pipe.roomBytes = Infinity;
    await until('the queue to drain', () => isDrained);
    assert.deepEqual([pipe.writes, output.dropped.count], [['one\n', 'two\n', 'three\n'], 0]);
  });
}

test('a full queue drops and counts its oldest lines, but completes a line that was written in part', () => {
  const { pipe, output } = outputWith(2);
  output.describeGap = (count) => `gap of ${count}\n`;
  const lines = ['a', 'b', 'c', 'd', 'e'].map((letter) => `${letter.repeat(maxQueuedLineBytes / 3)}\n`);
  for (const line of ['first\n', ...lines, 'fatal\n']) output.write(line);
  assert.equal(output.dropped.count, 3);
  pipe.roomBytes = Infinity;
  output.flushBlocking(0);
  const shortened = pipe.writes.map((text) => text.slice(0, 9));
  assert.deepEqual(shortened, ['fi', 'rst\n', 'gap of 3\n', 'ddddddddd', 'eeeeeeeee', 'fatal\n']);
});

test('an exiting process does not wait for a reader that is gone', () => {
  const { pipe, output } = outputWith(0, 'EPIPE');
  output.write('lost\n');
  output.flushBlocking(Infinity);
  assert.deepEqual(pipe.writes, []);
});
