/** Tests that read-ahead returns only what a direct read would have returned. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReadBuffers, type ReadOptions, type ReadResult } from '@jackdaw/log';
import { ReadAhead } from '../../../src/core/replica/read-ahead.ts';

const mib = 1 << 20;
const options = { fetchOffset: 0, maxOffset: 100, maxBytes: mib, minOneBatch: true };

/** A fake log with a 100 KiB record at each offset, whose reads complete asynchronously. */
function fileLog({ recordBytes = 100 << 10 } = {}) {
  const log = {
    truncations: 0,
    isInMemory: false,
    reads: [] as number[],
    read({ fetchOffset, maxOffset, maxBytes, buffers }: ReadOptions): ReadResult | Promise<ReadResult> {
      log.reads.push(fetchOffset);
      const records = Math.min(maxOffset - fetchOffset, Math.floor(maxBytes / recordBytes));
      const bytes = (buffers ?? new ReadBuffers()).take(records * recordBytes).fill(log.truncations);
      const found = { chunks: records === 0 ? [] : [bytes], sizeBytes: bytes.length, nextOffset: fetchOffset + records };
      const result = { kind: 'data' as const, startPositionOffset: fetchOffset, ...found };
      return log.isInMemory ? result : Promise.resolve(result);
    },
  };
  return log;
}

/** Timers that fire when the test calls `expire`. */
function handTimers() {
  const due = new Set<() => void>();
  const setTimer = (_: number, callback: () => void) => {
    due.add(callback);
    return { cancel: () => void due.delete(callback) };
  };
  return { setTimer, due, expire: () => due.forEach((callback) => callback()) };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

async function nextOffsetOf(read: ReadResult | Promise<ReadResult>): Promise<number> {
  const result = await read;
  assert.equal(result.kind, 'data');
  return result.kind === 'data' ? result.nextOffset : -1;
}

test('a sequential consumer gets each record once, in order, and waits only for the first read', async () => {
  const log = fileLog();
  const ahead = new ReadAhead(handTimers());
  const offsets: number[] = [];
  for (let fetchOffset = 0; fetchOffset < 100;) {
    const read = ahead.read(log, { ...options, fetchOffset });
    assert.equal(read instanceof Promise, fetchOffset === 0);
    offsets.push(fetchOffset);
    fetchOffset = await nextOffsetOf(read);
    await settled();
  }
  assert.deepEqual(offsets, [0, 10, 20, 30, 40, 50, 60, 70, 80, 90]);
  assert.deepEqual(log.reads, offsets, 'each is read once');
});

test('A20: data prefetched before a truncation is discarded', async () => {
  const log = fileLog();
  const ahead = new ReadAhead(handTimers());
  await ahead.read(log, options);
  await settled();
  log.truncations++;
  const read = await ahead.read(log, { ...options, fetchOffset: 10 });
  assert.equal(read.kind === 'data' && read.chunks[0]?.[0], 1);
});

test('C8, A20: prefetched data respects the maximum offset and size of the read', async () => {
  for (const narrower of [{ maxOffset: 15 }, { maxBytes: 500 << 10 }]) {
    const log = fileLog();
    const ahead = new ReadAhead(handTimers());
    await ahead.read(log, options);
    await settled();
    assert.equal(await nextOffsetOf(ahead.read(log, { ...options, ...narrower, fetchOffset: 10 })), 15);
  }
});

test('C9: read_committed does not use data prefetched without the aborted transactions', async () => {
  const log = fileLog();
  const ahead = new ReadAhead(handTimers());
  await ahead.read(log, options);
  await settled();
  assert.ok(ahead.read(log, { ...options, fetchOffset: 10, withAborted: true }) instanceof Promise);
});

test('two consumers of one log do not share memory', async () => {
  const log = fileLog();
  const ahead = new ReadAhead(handTimers());
  const buffers = new ReadBuffers();
  await ahead.read(log, { ...options, buffers });
  await settled();
  const [one, other] = await Promise.all([1, 2].map(async () => ahead.read(log, { ...options, fetchOffset: 10, buffers })));
  assert.ok(one?.kind === 'data' && other?.kind === 'data');
  assert.notEqual(one.chunks[0]?.buffer, other.chunks[0]?.buffer);
});

test('at most eight prefetched reads are held, and their memory is released after two seconds', async () => {
  const timers = handTimers();
  const ahead = new ReadAhead(timers);
  const buffers = new ReadBuffers();
  const logs = Array.from({ length: 12 }, () => fileLog());
  for (const log of logs) await ahead.read(log, { ...options, buffers });
  await settled();
  assert.equal(logs.filter(({ reads }) => reads.length === 2).length, 8);
  const unused = buffers.take(mib).buffer;
  timers.expire();
  await settled();
  assert.notEqual(buffers.take(mib).buffer, unused);
  const log = logs[0] as ReturnType<typeof fileLog>;
  assert.ok(ahead.read(log, { ...options, fetchOffset: 10 }) instanceof Promise);
  assert.deepEqual(log.reads, [0, 10, 10]);
});

test('a broker with 256 MiB reads ahead for two consumers', async () => {
  const ahead = new ReadAhead(handTimers(), 256 * mib);
  const logs = Array.from({ length: 4 }, () => fileLog());
  for (const log of logs) await ahead.read(log, options);
  assert.equal(logs.filter(({ reads }) => reads.length === 2).length, 2);
});

test('there is no read-ahead at the log end, for in-memory data, or for small or large requests', async () => {
  const ahead = new ReadAhead(handTimers());
  const cases = [{ maxOffset: 10 }, { maxBytes: 200 << 10 }, { maxBytes: 2 * mib }];
  for (const asked of cases) {
    const log = fileLog();
    await ahead.read(log, { ...options, ...asked });
    assert.deepEqual(log.reads, [0]);
  }
  const log = fileLog();
  log.isInMemory = true;
  await ahead.read(log, options);
  assert.deepEqual(log.reads, [0]);
});
