/** A network volume on virtual time, which counts fsyncs and written pages, and a steady load on the logs that it holds. */
import { ManualClock, Prng } from '@jackdaw/base';
import assert from 'node:assert/strict';
import type { FileHandle, Fs } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { defaultLogConfig, type LogConfig } from '../../src/log-config.ts';
import type { LogManager } from '../../src/manager/log-manager.ts';
import type { LogManagerOptions } from '../../src/manager/log-manager-options.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { keyOf, nextTurn, openSeveral } from '../directory-support.ts';
import { append, batchOfSize, startMs } from '../support.ts';

/** An fsync takes this long, and the volume runs one at a time: 250 per second. */
export const syncMs = 4;
const pageBytes = 4096;

export interface Load {
  readonly seconds: number;
  readonly appendsPerSecond: number;
  readonly batchBytes?: number;
  /** The producer pauses while this many appends are not durable. */
  readonly maxPending?: number;
}

export interface LoadResult {
  readonly maxWaitMs: number;
  readonly medianWaitMs: number;
  /** The number of appends that became durable in each second. */
  readonly durablePerSecond: readonly number[];
  readonly syncs: number;
  readonly segmentSyncs: number;
  /** The size of the pages that were sent to the device or are still dirty, divided by the size of the batches. */
  readonly writeAmplification: number;
}

export class ModelledVolume {
  readonly #clock = new ManualClock(0, startMs);
  readonly #prng = new Prng(1);
  /** The pending fsyncs, in the order in which they complete. */
  readonly #timers: { readonly atMs: number; readonly callback: () => void }[] = [];
  /** The appends of each log that are not durable yet. */
  readonly #pending = new Map<PartitionLog, { readonly offset: number; readonly sinceMs: number }[]>();
  #waits: number[] = [];
  #isThrottled = false;
  #dirtiedPages = 0;
  #segmentSyncs = 0;
  readonly disk = new MemoryFs({
    latencyMs: (operation) => (this.#isThrottled && operation.startsWith('sync') ? syncMs : 0),
    scheduler: {
      defer: queueMicrotask,
      setTimer: (delayMs, callback) => {
        this.#timers.push({ atMs: (this.#timers.at(-1)?.atMs ?? this.#clock.monotonicMs()) + delayMs, callback });
        return { cancel: () => assert.fail('an fsync cannot be cancelled') };
      },
    },
  });

  get journalBytes(): number {
    return [0, 1].reduce((sum, i) => sum + (this.disk.stat(`/data/.jackdaw-journal-${i}`)?.sizeBytes ?? 0), 0);
  }

  async open(options: Partial<LogManagerOptions> = {}): Promise<LogManager> {
    const onDurable = (log: PartitionLog): void => {
      const pending = this.#pending.get(log) ?? [];
      for (let first = pending[0]; first !== undefined && first.offset < log.durableOffset; first = pending[0]) {
        this.#waits.push(this.#clock.monotonicMs() - first.sinceMs);
        pending.shift();
      }
    };
    const manager = await openSeveral(this.#mount(), { directories: ['/data'], clock: this.#clock, onDurable, ...options });
    this.disk.syncDirectoryNow('/');
    return manager;
  }

  /** Opens the volume with `count` logs that have been written to. */
  async openWithLogs(count: number, options: Partial<LogManagerOptions> = {}, config: LogConfig = defaultLogConfig) {
    const manager = await this.open(options);
    const key = keyOf('t');
    for (let partition = 0; partition < count; partition++) await manager.getOrCreate({ ...key, partition }, config);
    for (let round = 0; round < 2; round++) {
      for (const log of manager.logs()) append(log, batchOfSize(100));
      await manager.directories[0]?.flusher.whenIdle();
    }
    return manager;
  }

  /** Appends to random logs at a fixed rate, and then waits until everything is durable. */
  async run(manager: LogManager, load: Load): Promise<LoadResult> {
    const { seconds, appendsPerSecond, batchBytes = 1_100, maxPending = Infinity } = load;
    const logs = [...manager.logs()];
    const { syncCount } = this.disk;
    const totals = [0];
    let appended = 0;
    [this.#isThrottled, this.#waits, this.#dirtiedPages, this.#segmentSyncs] = [true, [], 0, 0];
    for (const log of logs) this.#pending.set(log, []);
    for (let ms = 1; ms <= seconds * 1_000; ms++) {
      const batch = batchOfSize(batchBytes, { timestamp: this.#clock.wallMs() });
      for (; appended < (ms * appendsPerSecond) / 1_000 && appended - this.#waits.length < maxPending; appended++) {
        const log = logs[this.#prng.below(logs.length)] as PartitionLog;
        this.#pending.get(log)?.push({ offset: append(log, Buffer.from(batch)), sinceMs: this.#clock.monotonicMs() });
      }
      await this.#tick();
      if (ms % 1_000 === 0) totals.push(this.#waits.length);
    }
    while (this.#timers.length > 0) await this.#tick();
    this.#isThrottled = false;
    assert.equal(this.#waits.length, appended, 'every append becomes durable');
    const waits = this.#waits.toSorted((a, b) => a - b);
    return {
      maxWaitMs: waits.at(-1) as number,
      medianWaitMs: waits[waits.length >> 1] as number,
      durablePerSecond: totals.slice(1).map((total, i) => total - (totals[i] as number)),
      syncs: this.disk.syncCount - syncCount,
      segmentSyncs: this.#segmentSyncs,
      writeAmplification: (this.#dirtiedPages * pageBytes) / (appended * batchBytes),
    };
  }

  /** Cuts the power, and asserts that recovery finds every durable record and no damage. */
  async expectNoLossInPowerCut(manager: LogManager): Promise<void> {
    const ends = (of: LogManager) => new Map([...of.logs()].map((log) => [log.name, log.durableOffset]));
    const durable = ends(manager);
    this.disk.crash('loseUnsynced', this.#prng);
    const recovered = await this.open();
    assert.deepEqual([ends(recovered), recovered.damagedLogs], [durable, 0]);
  }

  async #tick(): Promise<void> {
    await nextTurn();
    this.#clock.advance(1);
    if ((this.#timers[0]?.atMs ?? Infinity) > this.#clock.monotonicMs()) return;
    this.#timers.shift()?.callback();
    await nextTurn();
  }

  #mount(): Fs {
    const fs: Fs = this.disk.mount();
    const [open, write, dataSync] = [fs.open.bind(fs), fs.write.bind(fs), fs.dataSync.bind(fs)];
    const files = new Map<FileHandle, { readonly path: string; readonly dirty: Set<number> }>();
    fs.open = (path, mode) => {
      const file = open(path, mode);
      files.set(file, { path, dirty: new Set() });
      return file;
    };
    fs.write = (file, buffers, position) => {
      const count = write(file, buffers, position);
      for (let page = Math.floor(position / pageBytes); page * pageBytes < position + count; page++) {
        if (files.get(file)?.dirty.has(page) === false) this.#dirtiedPages++;
        files.get(file)?.dirty.add(page);
      }
      return count;
    };
    fs.dataSync = (file) => {
      files.get(file)?.dirty.clear();
      if (files.get(file)?.path.endsWith('.log') === true) this.#segmentSyncs++;
      return dataSync(file);
    };
    return fs;
  }
}
