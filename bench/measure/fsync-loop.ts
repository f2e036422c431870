/**
 * Runs a bare fsync loop beside a workload, on the file system of the brokers' data. A stall that this loop sees without any load
 * belongs to the machine's disk, and not to a broker.
 */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeDirectory, removeDirectory } from '@jackdaw/harness';
import { percentile } from '../report/statistics.ts';

/** An fsync that takes longer counts as a stall. */
export const stallMs = 20;
/** The loop adds at most 100 fsyncs per second to the disk's work, and still sees every stall longer than this. */
const pauseMs = 10;

export type FsyncLoopFigures = {
  readonly fsyncP50: number;
  readonly fsyncMax: number;
  /** The percentage of the time that the loop spent in stalls. From about 1 % on, they set the p99 of writes. */
  readonly fsyncStalled: number;
};

/** Overwrites and syncs one page again and again, until `ended` settles. */
export async function runFsyncLoop(ended: Promise<unknown>): Promise<FsyncLoopFigures> {
  let isOver = false;
  const stop = (): boolean => (isOver = true);
  void ended.then(stop, stop);
  const directory = makeDirectory('fsync-loop');
  const file = await open(join(directory, 'page'), 'w');
  try {
    const page = Buffer.alloc(4096, 1);
    const syncPage = async (): Promise<number> => {
      const beganMs = performance.now();
      await file.write(page, 0, page.length, 0);
      await file.datasync();
      return performance.now() - beganMs;
    };
    // The first write also allocates the file's block.
    await syncPage();
    const beganMs = performance.now();
    const durationsMs: number[] = [];
    for (;;) {
      durationsMs.push(await syncPage());
      if (isOver) return fsyncLoopFigures(durationsMs, performance.now() - beganMs);
      await sleep(pauseMs);
    }
  } finally {
    await file.close();
    removeDirectory(directory);
  }
}

export function fsyncLoopFigures(durationsMs: readonly number[], elapsedMs: number): FsyncLoopFigures {
  const stalledMs = durationsMs.reduce((sum, ms) => sum + (ms > stallMs ? ms : 0), 0);
  return {
    fsyncP50: percentile(durationsMs, 50),
    fsyncMax: percentile(durationsMs, 100),
    fsyncStalled: (100 * stalledMs) / elapsedMs,
  };
}
