/**
 * Tests an upgrade and a rollback right after a power cut. This tree and a release take turns on one simulated disk, and each
 * must recover every record that the other reported as durable.
 *
 *     node dist/test/upgrade/power-cut.js RELEASE-DIRECTORY [SEEDS]
 */
import assert from 'node:assert/strict';
import { dirname, resolve } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { expectDefined, ManualClock, Prng } from '@jackdaw/base';
import * as current from '@jackdaw/log';
import { encodeBatch, uuidOf } from '@jackdaw/protocol';

const [releaseDirectory, seeds = '20'] = process.argv.slice(2);
assert.ok(releaseDirectory !== undefined, 'usage: power-cut.js RELEASE-DIRECTORY [SEEDS]');
const released = (await import(
  pathToFileURL(resolve(releaseDirectory, 'packages/log/dist/src/index.js')).href
)) as typeof current;

const partitions = 12;
const topicId = uuidOf(new Uint8Array(16).fill(1));
const clock = new ManualClock();
let powerCuts = 0;

/** A power cut drops the callbacks of the process that was running. */
function defer(callback: () => void): void {
  const before = powerCuts;
  setImmediate(() => before === powerCuts && callback());
}

function open({ LogManager, defaultLogConfig }: typeof current, disk: current.MemoryFs, prng: Prng): Promise<current.LogManager> {
  // Releases up to 0.8.0 take `configOf` in place of `defaultConfig`.
  const configs = { defaultConfig: defaultLogConfig, configOf: () => defaultLogConfig };
  return LogManager.open({
    fs: disk.mount(),
    clock,
    directories: ['/data'],
    clusterId: null,
    nodeId: 1,
    ...configs,
    maxProducerIdExpirationMs: () => 86_400_000,
    tailCache: { maxTotalBytes: 0, maxBytesPerLog: 0 },
    // Small files, so that the power cut finds the journal in any stage of reusing them.
    maxJournalBytes: 60_000,
    processes: { self: { processId: 1, startTime: 'now', bootId: 'boot' }, isAlive: () => false },
    newUuid: () => uuidOf(Uint8Array.from({ length: 16 }, () => prng.below(256))),
    defer,
    onDurable: () => undefined,
    onDirectoryOffline: () => undefined,
  });
}

/** Each release needs its own `MemoryFs`, because it recognizes only its own class of storage errors. */
function copyFor(release: typeof current, disk: current.MemoryFs): current.MemoryFs {
  const copy = new release.MemoryFs({ scheduler: { defer, setTimer: () => assert.fail('the disk has no latency') } });
  for (const { path } of disk.files()) {
    release.makeDirectoryDurable(copy, dirname(path));
    const file = copy.open(path, 'write');
    copy.write(file, [expectDefined(disk.contentOf(path), 'a listed file exists')], 0);
    copy.dataSyncNow(file);
    copy.close(file);
    copy.syncDirectoryNow(dirname(path));
  }
  return copy;
}

async function expectBatches(log: current.PartitionLog, batches: readonly Uint8Array[], what: string): Promise<void> {
  if (batches.length === 0) return;
  const read = await log.read({ fetchOffset: 0, maxOffset: batches.length, maxBytes: 1 << 20, minOneBatch: true });
  assert.ok(read.kind === 'data' && Buffer.concat(read.chunks).equals(Buffer.concat(batches)), `${what} has other records`);
}

/** Returns the number of durable records that only the journal was sure to have at the power cuts. */
async function alternate(seed: number): Promise<number> {
  const prng = new Prng(seed);
  let disk = new current.MemoryFs();
  const written = Array.from({ length: partitions }, () => ({ batches: [] as Uint8Array[], durableOffset: 0 }));
  let journaledRecords = 0;
  for (const [leaderEpoch, release] of [released, current, released, current, released].entries()) {
    disk = copyFor(release, disk);
    const manager = await open(release, disk, prng);
    disk.syncDirectoryNow('/');
    assert.equal(manager.directories[0]?.journaled.isDamaged, false, `seed ${seed}: the journal is reported as corrupt`);
    const logs: { log: current.PartitionLog; state: (typeof written)[number] }[] = [];
    for (const [partition, state] of written.entries()) {
      const log = await manager.getOrCreate({ topicName: 't', topicId, partition }, release.defaultLogConfig);
      const what = `seed ${seed}, start ${leaderEpoch}: ${log.name}`;
      assert.ok(log.logEndOffset >= state.durableOffset, `${what} has lost records`);
      state.batches.length = log.logEndOffset;
      await expectBatches(log, state.batches, what);
      logs.push({ log, state });
    }
    for (let left = prng.between(100, 700); left > 0; left--) {
      const { log, state } = expectDefined(logs[prng.below(partitions)], 'every partition has a log');
      const value = Buffer.alloc(prng.between(10, 900), 1 + prng.below(255));
      const batch = encodeBatch({ records: [{ key: null, value, timestamp: clock.wallMs() }] });
      assert.equal(log.appendAsLeader(batch, { leaderEpoch, nowMs: clock.wallMs() }).kind, 'appended');
      state.batches.push(batch);
      if (prng.chance(0.15)) await nextTurn();
    }
    for (const { log, state } of logs) {
      state.durableOffset = log.durableOffset;
      journaledRecords += log.durableOffset - log.current.durable.syncedOffset;
    }
    powerCuts++;
    disk.crash(prng.chance(0.7) ? 'random' : 'loseUnsynced', prng);
  }
  return journaledRecords;
}

let total = 0;
for (let seed = 1; seed <= Number(seeds); seed++) total += await alternate(seed);
assert.ok(total > 0, 'no record depended on the journal');
console.log(`PASS  no record was lost in upgrades and rollbacks after power cuts; ${total} depended on the journal`);
