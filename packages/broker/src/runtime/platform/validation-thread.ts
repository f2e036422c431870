/**
 * Starts a worker thread that validates compressed batches.
 *
 * The batches are copied to a shared buffer, because allocating and transferring a buffer for each job costs more than the copy.
 * Jobs cycle through the shared buffer's slots, and the limit on unfinished jobs guarantees that the next slot is free.
 */
import { Buffer } from 'node:buffer';
import { Worker } from 'node:worker_threads';
import { assert } from '@jackdaw/base';
import {
  maxJobBytes,
  maxJobsPerWorker,
  type ValidationResults,
  type ValidationWorker,
  type ValidationWorkerListener,
} from '@jackdaw/codecs';
import type { JobMessage } from './validation-thread-main.ts';

const program = new URL('../../../validation-thread.cjs', import.meta.url);
/**
 * The thread's heap can be small, because the records are in buffers outside it. The code range is limited because V8 would
 * by default reserve 512 MiB for the thread's compiled code.
 */
const resourceLimits = { maxOldGenerationSizeMb: 32, maxYoungGenerationSizeMb: 3, codeRangeSizeMb: 32 };

export function startValidationThread(listener: ValidationWorkerListener): ValidationWorker {
  const workerData = new SharedArrayBuffer(maxJobsPerWorker * maxJobBytes);
  const shared = Buffer.from(workerData);
  let posted = 0;
  let finished = 0;
  // Do not inherit this process's options. Under a test runner they would make the worker load the runner.
  const worker = new Worker(program, { execArgv: [], env: {}, resourceLimits, workerData });
  worker.on('message', (results: ValidationResults | null) => {
    if (results === null) return listener.onReady();
    finished++;
    listener.onResults(results);
  });
  worker.on('error', (error: Error) => listener.onError(error));
  worker.unref();
  return {
    post: (job) => {
      assert(posted - finished < maxJobsPerWorker, 'a validation thread has a free slot for its next job');
      const slotStart = (posted++ % maxJobsPerWorker) * maxJobBytes;
      let end = slotStart;
      const message: JobMessage = job.map(({ bytes, rules }) => {
        const start = end;
        end += bytes.length;
        assert(end - slotStart <= maxJobBytes, 'a validation job fits in its slot');
        // `set` copies into shared memory byte by byte unless both ranges have the same alignment. `fill` uses memcpy.
        if (end > start) shared.fill(bytes, start, end);
        return { start, end, rules };
      });
      worker.postMessage(message);
    },
    terminate: () => void worker.terminate(),
  };
}
