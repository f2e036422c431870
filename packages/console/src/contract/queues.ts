/** Job queues and their jobs. */
import type { QueueJob } from '@jackdaw/client';

/** A count or a flag is null if it is unknown. */
export interface QueueRow {
  readonly name: string;
  /** Includes the jobs in their backoff. */
  readonly waiting: number | null;
  readonly inFlight: number | null;
  readonly delayed: number | null;
  readonly repeating: number | null;
  readonly dead: number | null;
  readonly workers: number | null;
  readonly paused: boolean | null;
  readonly ordered: boolean | null;
  readonly unknown: readonly { readonly counts: readonly string[]; readonly reason: string }[];
}

export interface QueueDetail extends QueueRow {
  readonly topicId: string;
  readonly rights: readonly ('alter-jobs' | 'pause' | 'delete')[];
}

export type JobRow = QueueJob;

export interface JobList {
  readonly jobs: readonly JobRow[];
  readonly hasMore: boolean;
}
