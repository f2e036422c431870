/** The thread that validates compressed batches. `npm run build` bundles it into one file. */
import { parentPort, workerData } from 'node:worker_threads';
import { reuseOutputBuffer, runValidationJob, type BatchRules } from '@jackdaw/codecs';

/** A job whose batches are in the shared buffer, which is the thread's `workerData`. */
export type JobMessage = readonly { readonly start: number; readonly end: number; readonly rules: BatchRules }[];

const shared = Buffer.from(workerData as SharedArrayBuffer);
reuseOutputBuffer();

parentPort?.on('message', (message: JobMessage) => {
  const job = message.map(({ start, end, rules }) => ({ bytes: shared.subarray(start, end), rules }));
  parentPort?.postMessage(runValidationJob(job));
});
// Signals that the code is loaded.
parentPort?.postMessage(null);
