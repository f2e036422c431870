/** Tests that the checkpoint writer skips unchanged content, and orders synchronous and asynchronous writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, Slices } from '@jackdaw/base';
import { CheckpointWriter } from '../../src/files/checkpoint-writer.ts';
import { readOffsetCheckpoint } from '../../src/files/checkpoint-file.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';

const path = '/data/checkpoint';

const of = (offset: number): Map<string, number> => new Map([['orders-0', offset]]);

function newWriter() {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  let renames = 0;
  const rename = fs.rename.bind(fs);
  fs.rename = (from, to) => {
    renames++;
    rename(from, to);
  };
  const end = (): number | undefined => readOffsetCheckpoint(fs, path).offsets.get('orders-0');
  return { fs, writer: new CheckpointWriter(fs, path, { offsets: new Map(), topicIds: new Map() }), end, renames: () => renames };
}

test('an unchanged checkpoint is not rewritten', async () => {
  const { writer, end, renames } = newWriter();
  await writer.write(() => of(1));
  await writer.write(() => of(1));
  assert.deepEqual([end(), renames()], [1, 1]);
  await writer.write(() => of(2));
  assert.deepEqual([end(), renames()], [2, 2]);
  writer.writeOneNow('orders-0', 3);
  await writer.write(() => of(3));
  assert.deepEqual([end(), renames()], [3, 3]);
  await writer.write(() => of(2));
  assert.deepEqual([end(), renames()], [2, 4]);
});

test('a synchronous write is not overwritten by an earlier asynchronous one', async () => {
  const { writer, end } = newWriter();
  let content = 10;
  const waiting = writer.write(() => of(content));
  await Promise.resolve();
  await Promise.resolve();
  content = 20;
  writer.writeOneNow('orders-0', content);
  await waiting;
  assert.equal(end(), 20);
  await writer.write(() => of(10));
  assert.equal(end(), 10);
});

test('after a failed write, the next write is never skipped', async () => {
  const { fs, writer, end } = newWriter();
  await writer.write(() => of(1));
  const syncDirectory = fs.syncDirectory.bind(fs);
  fs.syncDirectory = () => Promise.reject(new Error('broken'));
  await assert.rejects(writer.write(() => of(2)));
  fs.syncDirectory = syncDirectory;
  await writer.write(() => of(1));
  assert.equal(end(), 1);
});

test('forget removes the entry from disk, even if a write in progress includes it', async () => {
  const { fs, writer, end } = newWriter();
  const waiting = writer.write(() => of(7));
  await writer.forget('orders-0');
  assert.equal(end(), undefined);
  await waiting;
  const next = new CheckpointWriter(fs, path, { offsets: of(7), topicIds: new Map() });
  await next.forget('payments-0');
  await next.forget('orders-0');
  assert.equal(end(), undefined);
  next.writeOneNow('orders-0', 8);
  fs.syncDirectory = () => Promise.reject(new Error('broken'));
  await assert.rejects(next.forget('orders-0'));
});

test('synchronous and asynchronous writes use different temporary files', async () => {
  const fs = new MemoryFs();
  const writer = new CheckpointWriter(fs, '/points', { offsets: new Map(), topicIds: new Map() });
  fs.holdSyncs = true;
  const waiting = writer.write(() => new Map([['a-0', 1]]));
  await new Promise((resolve) => setImmediate(resolve));
  for (const offset of [3, 2]) writer.writeOneNow('a-0', offset);
  fs.holdSyncs = false;
  fs.releaseSyncs();
  await waiting;
  assert.ok(readOffsetCheckpoint(fs, '/points').offsets.has('a-0'));
});

test('writeOneNow changes one entry and keeps the others', async () => {
  const { fs, writer } = newWriter();
  await writer.write(() => new Map(Array.from({ length: 3 }, (_none, i) => [`orders-${i}`, 5])));
  writer.writeOneNow('orders-1', 2);
  assert.deepEqual([...readOffsetCheckpoint(fs, path).offsets.values()], [5, 2, 5]);
});

/** A writer of 5,000 entries on an event loop where each check of the clock 0.5 ms. */
function newSlicedWriter(onTurn: (turn: number) => void = () => {}) {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  const time = new ManualClock();
  const clock = { wallMs: () => time.wallMs(), monotonicMs: () => (time.advance(0.5), time.monotonicMs()) };
  const loop = { clock, scheduler: { defer: (callback: () => void) => void setImmediate(callback) } };
  const lookupsByTurn = [0];
  const newSlices = (): Slices => {
    const slices = new Slices('checkpoint', loop, { isPeriodic: true });
    const { next } = slices;
    const countedNext = (begin: () => void): void => {
      onTurn(lookupsByTurn.push(0) - 1);
      next(begin);
    };
    return Object.assign(slices, { next: countedNext });
  };
  const topicIdOf = (name: string): string => {
    lookupsByTurn.push((lookupsByTurn.pop() ?? 0) + 1);
    return `id-of-${name.split('-')[0]}`;
  };
  const writer = new CheckpointWriter(fs, path, { offsets: new Map(), topicIds: new Map() }, { topicIdOf, newSlices });
  const content = new Map(Array.from({ length: 5_000 }, (_none, i) => [`t${i % 7}-${i}`, i + 1]));
  return { fs, writer, content, lookupsByTurn };
}

test('a large checkpoint is compared and encoded in time slices', async () => {
  const { fs, writer, content, lookupsByTurn } = newSlicedWriter();
  await writer.write(() => content);
  const { offsets, topicIds } = readOffsetCheckpoint(fs, path, assert.fail);
  assert.deepEqual([offsets, topicIds.get('t3-4000')], [content, 'id-of-t3']);
  assert.ok(Math.max(...lookupsByTurn) <= 512, `${Math.max(...lookupsByTurn)} entries were compared in one turn`);
  assert.ok(lookupsByTurn.filter((lookups) => lookups === 0).length >= 20, 'the encoding takes many turns too');
});

test('a synchronous write between two slices is not overwritten', async () => {
  for (const interruptedTurn of [2, 25]) {
    let offset = 10;
    const { fs, writer, content } = newSlicedWriter((turn) => {
      if (turn === interruptedTurn) writer.writeOneNow('t0-0', (offset = 3));
    });
    await writer.write(() => new Map(content).set('t0-0', offset));
    assert.deepEqual(readOffsetCheckpoint(fs, path, assert.fail).offsets, new Map(content).set('t0-0', 3));
  }
});
