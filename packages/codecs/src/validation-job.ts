/**
 * The part of a produced batch's validation that a worker thread does: decompressing the records and checking each of them.
 *
 * A worker only reports success. It returns null for a batch that is invalid, too large or in need of recompression, and the
 * event loop then validates that batch itself. Producers therefore get the same errors with and without threads.
 */
import {
  batchHeaderBytes,
  checkRecords,
  endOfBatch,
  isCodecId,
  readBatchHeader,
  type CheckedRecords,
  type RecordRules,
} from '@jackdaw/protocol';
import { nodeCodecs } from './codecs.ts';

export interface BatchToValidate {
  readonly bytes: Uint8Array;
  readonly rules: BatchRules;
}

export interface BatchRules extends RecordRules {
  readonly maxDecompressedBytes: number;
}

export type ValidationJob = readonly BatchToValidate[];

/** The limit for the total size of a job's batches. */
export const maxJobBytes = 2 * 1024 * 1024;
/** A worker gets its next job before it has finished the current one, so that it does not wait for the event loop. */
export const maxJobsPerWorker = 2;

/** One entry for each batch of the job. */
export type ValidationResults = readonly (CheckedRecords | null)[];

/** A worker runs its jobs in the order in which they were posted. */
export interface ValidationWorker {
  /** At most `maxJobsPerWorker` jobs may be unfinished. */
  post(job: ValidationJob): void;
  terminate(): void;
}

export interface ValidationWorkerListener {
  onReady(): void;
  onResults(results: ValidationResults): void;
  onError(error: Error): void;
}

/**
 * The bounds on how much one job may decompress. They limit a worker's memory, and how long one user's job can delay another's.
 */
const minBudgetBytes = 4 * 1024 * 1024;
const maxBudgetBytes = 16 * 1024 * 1024;
const maxCompressionRatio = 16;

export function runValidationJob(job: ValidationJob): ValidationResults {
  const jobBytes = job.reduce((sum, { bytes }) => sum + bytes.length, 0);
  const budget = { bytes: Math.min(maxBudgetBytes, Math.max(minBudgetBytes, maxCompressionRatio * jobBytes)) };
  return job.map((batch) => (budget.bytes > 0 ? validate(batch, budget) : null));
}

function validate({ bytes: batch, rules }: BatchToValidate, budget: { bytes: number }): CheckedRecords | null {
  const maxBytes = Math.min(budget.bytes, rules.maxDecompressedBytes);
  // If decompression fails, assume that it used the whole allowance.
  let spentBytes = maxBytes;
  try {
    const header = readBatchHeader(batch, 0);
    if (endOfBatch(batch, 0) !== batch.length || !isCodecId(header.codec)) return null;
    const compressed = batch.subarray(batchHeaderBytes);
    const cost = { blockBytes: 0 };
    const records = nodeCodecs.decompress(header.codec, compressed, maxBytes, cost);
    spentBytes = Math.max(records.length, cost.blockBytes);
    if (nodeCodecs.isReadableByAll?.(header.codec, compressed) === false) return null;
    const checked = checkRecords(records, header, rules);
    return 'error' in checked ? null : checked;
  } catch {
    return null;
  } finally {
    budget.bytes -= spentBytes;
  }
}
