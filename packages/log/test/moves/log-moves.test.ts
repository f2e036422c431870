/** Tests moves between log directories during appends, truncations, reads, disk failures and crashes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { batchLeaderEpoch, eachBatch } from '@jackdaw/protocol';
import { StorageError, type FileHandle, type Fs } from '../../src/disk/fs.ts';
import { readOffsetCheckpoint } from '../../src/files/checkpoint-file.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { MoveOutcome } from '../../src/moves/log-move.ts';
import { MemoryFs, type CrashMode } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { dying, keyOf, nextTurn, openSeveral, unthrottled } from '../directory-support.ts';
import { append, batchOf, batchOfSize, flipByte, logOf, readAll, startMs } from '../support.ts';

/** Small segments, so that there are several. */
const config: LogConfig = { ...defaultLogConfig, segmentBytes: 4_000, fileDeleteDelayMs: 1_000 };
const key = keyOf('orders');

async function withLog(fs: Fs, batches = 20, options = {}): Promise<{ manager: LogManager; log: PartitionLog }> {
  const manager = await openSeveral(fs, options, config);
  const log = await manager.getOrCreate(key, config);
  for (let i = 0; i < batches; i++) append(log, batchOfSize(500));
  await log.flush();
  return { manager, log };
}

/** Moves the log to the other directory. */
async function move(manager: LogManager, log: PartitionLog, pace = unthrottled): Promise<MoveOutcome> {
  const to = manager.directories.find((directory) => directory !== manager.directoryOf(log));
  assert.ok(to !== undefined);
  await manager.moves.begin(log, to);
  return manager.moves.run(log, pace);
}

test('KIP-113: a log moves while it is being written, and references to it stay valid', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await withLog(fs);
  const before = log.directory;
  let isMoving = true;
  const writing = (async () => {
    for (let i = 0; isMoving || i < 50; i++) {
      append(log, batchOf([`while it moves ${i}`]));
      assert.ok(log.durableOffset <= log.logEndOffset);
      await nextTurn();
    }
  })();
  assert.equal((await move(manager, log)).kind, 'moved');
  isMoving = false;
  await writing;
  assert.match(before, /^\/one/);
  assert.equal(log.directory, '/two/orders-0');
  await log.flush();
  assert.equal(log.durableOffset, log.logEndOffset);
  const bytes = await readAll(log);
  assert.match(bytes.toString(), /while it moves 49/);
  await manager.runRetention(startMs + 10_000, () => 0);
  assert.deepEqual(
    fs.list('/one').filter((name) => name.startsWith('orders')),
    [],
    'its former files are gone',
  );
  await manager.shutdown({ brokerEpoch: 1 });
  const again = logOf(await openSeveral(fs, {}, config), 'orders');
  assert.deepEqual([again.directory, again.recovery.wasUnclean], ['/two/orders-0', false]);
  assert.ok(bytes.equals(await readAll(again)));
});

test("a follower's log moves intact although its appends reuse one buffer", async () => {
  const { manager, log } = await withLog(new MemoryFs(), 200);
  let isMoving = true;
  const writing = (async () => {
    while (isMoving) {
      const received = batchOf(['replicated'], { baseOffset: log.logEndOffset, leaderEpoch: 0 });
      log.appendAsFollower(received);
      received.fill(0);
      await nextTurn();
    }
  })();
  const outcome = await move(manager, log);
  isMoving = false;
  await writing;
  assert.equal(outcome.kind, 'moved');
  assert.equal([...eachBatch(await readAll(log))].length, log.logEndOffset);
});

test('B3: a move that has stopped at a corrupt batch continues after the repair', async () => {
  const fs = new MemoryFs();
  await (await withLog(fs)).manager.shutdown({ brokerEpoch: 1 });
  flipByte(fs, `/one/orders-0/${'0'.repeat(20)}.log`, 700);
  const manager = await openSeveral(fs, {}, config);
  const log = logOf(manager, 'orders');
  assert.deepEqual(await move(manager, log), { kind: 'corrupt', baseOffset: 1 });
  const repair = log.upkeep.repair(1);
  assert.equal((await manager.moves.run(log, unthrottled)).kind, 'moved');
  assert.deepEqual(await repair, { lost: [{ firstOffset: 1, lastOffset: 1 }] });
  assert.deepEqual([log.directory, log.logEndOffset], ['/two/orders-0', 20]);
});

test('a moved log keeps its epochs, producer state and log start offset', async () => {
  const { manager, log } = await withLog(new MemoryFs());
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
  append(log, batchOf(['first of 7'], producer), 3);
  log.advanceLogStartOffset(4, 20);
  log.assignEpochStartOffset(5, log.logEndOffset);
  const known = (): unknown => [
    [log.logStartOffset, log.logEndOffset, log.latestEpoch(), log.endOffsetForEpoch(3), log.epochForOffset(4)],
    log.activeProducers(),
  ];
  const before = known();
  assert.equal((await move(manager, log)).kind, 'moved');
  assert.deepEqual(known(), before);
  const repeated = log.appendAsLeader(batchOf(['first of 7'], producer), { leaderEpoch: 5, nowMs: startMs });
  assert.equal(repeated.kind, 'duplicate');
  assert.equal((await move(manager, log)).kind, 'moved', 'and back');
  assert.equal(log.directory, '/one/orders-0');
  assert.deepEqual(known(), before);
});

test('a truncation during a move is reflected in the destination', async () => {
  for (let truncatedTo = 0; truncatedTo < 25; truncatedTo++) {
    const { manager, log } = await withLog(new MemoryFs());
    let pieces = 0;
    const cut = (): void => {
      log.truncateTo(7);
      append(log, batchOf(['after the cut']), 2);
    };
    const moving = move(manager, log, {
      ...unthrottled,
      throttle: async () => {
        if (pieces++ === truncatedTo) cut();
      },
    });
    for (let turn = 0; turn < truncatedTo; turn++) await nextTurn();
    if (log.latestEpoch() !== 2) cut();
    assert.equal((await moving).kind, 'moved');
    assert.deepEqual([log.directory, log.logEndOffset, log.latestEpoch()], ['/two/orders-0', 8, 2], `cut at ${truncatedTo}`);
    assert.match((await readAll(log)).toString(), /after the cut/);
  }
});

test('A1: a truncation and rewrite during any read of the move is copied correctly', async () => {
  let cuts = 0;
  for (let number = 0; number < 12; number++) {
    const fs = new MemoryFs();
    const fromDisk = { tailCache: { maxTotalBytes: 1, maxBytesPerLog: 1 } };
    const { manager, log } = await withLog(fs, 20, fromDisk);
    let reads = 0;
    const read = fs.read.bind(fs);
    fs.read = async (...args) => {
      const count = await read(...args);
      if (reads++ !== number) return count;
      cuts++;
      log.truncateTo(1);
      // Append past the old end, so that the log has data at the copy's end offset.
      for (let i = 0; i < 30; i++) append(log, batchOf([`again ${i}`]), 1);
      return count;
    };
    const outcome = await move(manager, log, unthrottled);
    fs.read = read;
    assert.equal(outcome.kind, 'moved');
    const bytes = await readAll(log);
    const epochs = [...eachBatch(bytes)].map((position) => batchLeaderEpoch(bytes, position));
    assert.deepEqual(
      epochs,
      epochs.toSorted((a, b) => a - b),
      `read ${number}`,
    );
    assert.equal(epochs.filter((epoch) => epoch === 1).length, reads > number ? 30 : 0, `read ${number}`);
  }
  assert.ok(cuts > 3, `${cuts} cuts`);
});

test('B10: a move that runs out of space leaves the log in place and can be resumed', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await withLog(fs);
  fs.capacityBytes = fs.usedBytes + 3_000;
  const isFull = (error: unknown): boolean => error instanceof StorageError && error.kind === 'noSpace';
  await assert.rejects(move(manager, log), isFull);
  assert.deepEqual([log.isOffline, log.directory], [false, '/one/orders-0']);
  fs.capacityBytes = Number.POSITIVE_INFINITY;
  append(log, batchOf(['with room again']));
  assert.equal((await manager.moves.run(log, unthrottled)).kind, 'moved');
});

test('B9: a move stops if either disk fails, and the log survives the failure of the other disk', async () => {
  for (const dead of ['/one', '/two']) {
    for (let turn = 0; turn < 12; turn++) {
      const fs = new MemoryFs();
      const { manager, log } = await withLog(fs);
      const moving = move(manager, log).catch((error: unknown) => error);
      for (let i = 0; i < turn; i++) await nextTurn();
      const was = log.directory;
      fs.deadPaths.add(dead);
      for (let i = 0; i < 30; i++) {
        if (!log.isOffline) log.appendAsLeader(batchOf(['still here?']), { leaderEpoch: 0, nowMs: startMs });
        await nextTurn();
      }
      await moving;
      const isLost = log.directory.startsWith(dead);
      assert.equal(log.isOffline, isLost, `${dead} died in turn ${turn}, when the log was in ${was}; it is in ${log.directory}`);
      if (!isLost) assert.match((await readAll(log)).toString(), /still here/);
    }
  }
});

test('a move undoes its renames and starts over if the log is rewritten between them', async () => {
  for (const renamed of ['/two/orders-0', '/one/orders-0.']) {
    const fs = new MemoryFs();
    const { manager, log } = await withLog(fs);
    const rename = fs.rename.bind(fs);
    let times = 0;
    fs.rename = (from, to) => {
      rename(from, to);
      if (!(renamed.endsWith('.') ? to.startsWith(renamed) : to === renamed) || times++ > 0) return;
      log.current.copy?.onRewritten();
      queueMicrotask(() => append(log, batchOf(['in between'])));
    };
    assert.equal((await move(manager, log)).kind, 'moved');
    assert.deepEqual([times, log.directory, log.logEndOffset], [2, '/two/orders-0', 21], renamed);
    assert.match((await readAll(log)).toString(), /in between/);
  }
});

test('a move that starts while it is being cancelled does not write to the deleted copy', async () => {
  const { manager, log } = await withLog(new MemoryFs());
  await manager.moves.begin(log, manager.directories[1]!);
  await nextTurn();
  const [, outcome] = await Promise.all([manager.moves.cancel(log), manager.moves.run(log, unthrottled)]);
  assert.deepEqual([outcome.kind, log.directory, log.current.isMoving], ['interrupted', '/one/orders-0', false]);
});

test('a repeated request for a move creates only one copy', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await withLog(fs);
  await Promise.all([1, 2].map(() => manager.moves.begin(log, manager.directories[1]!)));
  assert.equal(fs.list('/two').filter((name) => name.endsWith('-future')).length, 1);
});

test('a cancelled move leaves exactly one log and no copy', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await withLog(fs);
  let isBegun = false;
  const moving = move(manager, log, { ...unthrottled, throttle: async () => void (isBegun = true) });
  while (!isBegun) await nextTurn();
  await manager.moves.cancel(log);
  const outcome = await moving;
  assert.ok(outcome.kind === 'interrupted' || log.directory === '/two/orders-0');
  assert.equal(manager.moves.of(log), undefined);
  await manager.runRetention(startMs + 10_000, () => 0);
  assert.equal(
    fs
      .list('/one')
      .concat(fs.list('/two'))
      .filter((name) => name.startsWith('orders')).length,
    1,
  );
});

test('B15: a log is not compacted during a move, because the copy could miss a tombstone', async () => {
  const compact: LogConfig = { ...config, isCompact: true, isDelete: false, minCleanableDirtyRatio: 0 };
  const { manager, log } = await withLog(new MemoryFs());
  log.updateConfig(compact);
  assert.notEqual(log.upkeep.compactionRange(startMs, 20), null);
  const to = manager.directories[1];
  assert.ok(to !== undefined);
  await manager.moves.begin(log, to);
  let duringMove: unknown;
  await manager.moves.run(log, {
    ...unthrottled,
    throttle: async () => void (duringMove = log.upkeep.compactionRange(startMs, 20)),
  });
  assert.equal(duringMove, null);
  assert.notEqual(log.upkeep.compactionRange(startMs, 20), null);
});

test('B21: a move starts over if its log is emptied and fetched again meanwhile', async () => {
  const { manager, log } = await withLog(new MemoryFs());
  let isRefetched = false;
  const throttle = async (): Promise<void> => {
    if (isRefetched) return;
    isRefetched = true;
    // The leader has compacted the records away, and has the same offsets and epoch.
    log.truncateFullyAndStartAt(0);
    log.appendAsFollower(batchOf([], { baseOffset: 0, lastOffset: 19, leaderEpoch: 0 }));
    log.appendAsFollower(batchOf(['new'], { baseOffset: 20, leaderEpoch: 0 }));
  };
  assert.equal((await move(manager, log, { ...unthrottled, throttle })).kind, 'moved');
  assert.equal(log.logEndOffset, 21);
  assert.doesNotMatch((await readAll(log)).toString(), /xxx/);
});

test('B7: a late recovery point checkpoint in the source directory does not affect the moved log', async () => {
  const fs = new MemoryFs();
  const held = holding(fs, '/one/recovery-point-offset-checkpoint.tmp');
  const { manager, log } = await withLog(held.fs);
  const [one, two] = manager.directories;
  held.hold();
  const writing = one?.checkpointRecoveryPoints();
  for (let i = 0; i < 30; i++) append(log, batchOfSize(500));
  assert.equal((await move(manager, log)).kind, 'moved');
  await log.flush();
  await two?.checkpointRecoveryPoints();
  const checkpointed = () => readOffsetCheckpoint(fs, '/two/recovery-point-offset-checkpoint').offsets.get('orders-0') ?? 0;
  assert.equal(checkpointed(), 50);
  held.release();
  await writing;
  // A crash may restore the truncated segments, so recovery must scan them.
  const endOffset = 1 + (log.segmentBaseOffsets.find((baseOffset) => baseOffset > 20) ?? 0);
  log.truncateTo(endOffset);
  assert.ok(checkpointed() < endOffset, `the checkpoint says ${checkpointed()} of a log that was truncated to ${endOffset}`);
});

test('B14: a late log start offset checkpoint in the source directory does not affect the moved log', async () => {
  const fs = new MemoryFs();
  const held = holding(fs, '/one/log-start-offset-checkpoint.tmp');
  const { manager, log } = await withLog(held.fs);
  const [one, two] = manager.directories;
  held.hold();
  log.advanceLogStartOffset(5, 20);
  const writing = one?.checkpointLogStartOffsets();
  await nextTurn();
  assert.equal((await move(manager, log)).kind, 'moved');
  log.advanceLogStartOffset(10, 20);
  await two?.checkpointLogStartOffsets();
  const checkpointed = () => readOffsetCheckpoint(fs, '/two/log-start-offset-checkpoint').offsets.get('orders-0') ?? 0;
  assert.equal(checkpointed(), 10);
  held.release();
  await writing;
  // After a crash, a higher start offset would hide the records appended from here on.
  log.truncateFullyAndStartAt(7);
  assert.ok(checkpointed() <= 7, `the checkpoint says ${checkpointed()} of a log that begins at 7`);
});

test('a copy becomes the log if the source disk is lost', async () => {
  const fs = new MemoryFs();
  const { manager, log } = await withLog(fs);
  let pieces = 0;
  const outcome = await move(manager, log, {
    ...unthrottled,
    shouldContinue: () => pieces === 0,
    throttle: async () => {
      pieces++;
    },
  });
  assert.equal(outcome.kind, 'interrupted');
  await manager.shutdown({ brokerEpoch: 1 });
  for (const name of fs.list('/one/orders-0')) fs.unlink(`/one/orders-0/${name}`);
  fs.removeDirectory('/one/orders-0');
  const again = await openSeveral(fs, {}, config);
  assert.equal(again.get('orders', 0), undefined);
  const found = await again.getOrCreate(key, config);
  assert.equal(found.directory, '/two/orders-0');
  assert.ok(found.logEndOffset > 0);
  assert.ok((await readAll(found)).length > 0);
});

/** Crashes the process or the machine at the given disk call of a move, and checks the state after a restart. */
async function crashAt(calls: number, mode: CrashMode): Promise<{ hasDied: boolean; directory: string }> {
  const disk = new MemoryFs();
  const prng = new Prng(calls);
  const before = await withLog(disk);
  await before.manager.shutdown({ brokerEpoch: 1 });
  disk.syncDirectoryNow('/');
  let hasDied = false;
  let left = Number.POSITIVE_INFINITY;
  const die = (): void => {
    hasDied = true;
    disk.crash(mode, prng);
  };
  const manager = await openSeveral(
    dying(disk.mount(), () => left-- === 0, die),
    {},
    config,
  );
  const log = logOf(manager, 'orders');
  left = calls;
  let promised = log.durableOffset;
  let isOver = false;
  const moving = move(manager, log)
    .catch(() => undefined)
    .finally(() => (isOver = true));
  while (!isOver && !hasDied) {
    try {
      if (!log.isOffline) log.appendAsLeader(batchOf(['x'.repeat(60)]), { leaderEpoch: 0, nowMs: startMs });
    } catch {
      // The process is dead.
    }
    if (!hasDied) promised = Math.max(promised, log.durableOffset);
    await nextTurn();
  }
  if (!hasDied) await moving;
  if (!hasDied) disk.crash(mode, prng);
  const again = await openSeveral(disk.mount(), {}, config);
  const found = [...again.logs()].filter(({ name }) => name === 'orders-0');
  assert.equal(found.length, 1, `one log after death at call ${calls} (${mode})`);
  const [only] = found;
  assert.ok(
    only !== undefined && only.logEndOffset >= promised,
    `${only?.logEndOffset} of ${promised} after call ${calls} (${mode})`,
  );
  await readAll(only);
  // If a copy remains, resume the move.
  if (again.moves.of(only) !== undefined) assert.equal((await again.moves.run(only, unthrottled)).kind, 'moved');
  const { directory } = only;
  append(only, batchOf(['after all']));
  await again.shutdown({ brokerEpoch: 2 });
  const last = await openSeveral(disk, {}, config);
  assert.match((await readAll(logOf(last, 'orders'))).toString(), /after all/);
  return { hasDied, directory };
}

for (const mode of ['processOnly', 'loseUnsynced', 'random'] as const) {
  test(`F13, B8: a crash at any step of a move leaves one log with all durable records (${mode})`, async () => {
    const ends = new Set<string>();
    for (let calls = 0; ; calls++) {
      const { hasDied, directory } = await crashAt(calls, mode);
      ends.add(directory);
      if (!hasDied) break;
      assert.ok(calls < 1_000, 'the move comes to its end');
    }
    assert.ok(ends.has('/two/orders-0'));
  });
}

/** Wraps a disk so that syncs of one file block between `hold` and `release`. */
function holding(fs: MemoryFs, path: string): { fs: Fs; hold: () => void; release: () => void } {
  let [isOver, release] = [Promise.resolve(), (): void => undefined];
  const handles = new Set<FileHandle>();
  const members: Partial<Fs> = {
    open: (name, mode) => {
      const file = fs.open(name, mode);
      if (name === path) handles.add(file);
      return file;
    },
    dataSync: async (file) => {
      if (handles.has(file)) await isOver;
      await fs.dataSync(file);
    },
  };
  const proxy = new Proxy<Fs>(fs, {
    get: (target, name) => {
      const member: unknown = Reflect.get(members, name) ?? Reflect.get(target, name);
      return typeof member === 'function' ? (...args: unknown[]): unknown => Reflect.apply(member, target, args) : member;
    },
  });
  return {
    fs: proxy,
    hold: () => void (isOver = new Promise((resolve) => (release = resolve))),
    release: () => release(),
  };
}
