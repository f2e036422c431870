/** Job queues and their jobs. */
import type { JobState, QueueJob, TimedJob } from '@jackdaw/client';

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
  /** Present if some of the queue's topics do not exist. */
  readonly missingTopics?: readonly string[];
}

export interface QueueDetail extends QueueRow {
  readonly topicId: string;
  readonly rights: readonly ('alter-jobs' | 'pause' | 'delete')[];
  readonly canAddJobs: boolean;
  /** The job states that the user may list, and those whose jobs the user may retry, remove and purge. */
  readonly readableStates?: readonly JobState[];
  readonly alterableStates?: readonly JobState[];
  /** Present if the user lacks ACLs on the queue's other topics. It names them, and says what is hidden or denied. */
  readonly accessWarning?: string;
}

/** A part is null if the user may not describe those configs. */
export interface QueueSettings {
  readonly delivery: {
    readonly attempts: number;
    /** The first and the longest delay before a retry. Null if a failed job is retried at once. */
    readonly backoff: { readonly firstMs: number; readonly maxMs: number } | null;
    readonly lockMs: number;
    readonly rateLimit: { readonly max: number; readonly perMs: number } | null;
  } | null;
  readonly storage: {
    /** −1 means unlimited. */
    readonly retentionMs: number;
    readonly idWindowMs: number;
    readonly isUniqueUntilFinished: boolean;
  } | null;
}

export interface AddedJob {
  readonly id: string;
  /** True if an earlier job has taken the id, so that nothing was added. */
  readonly isDuplicate: boolean;
}

/** The times are present in a lookup by id, and with `order=newest`. */
export type JobRow = QueueJob & Partial<TimedJob>;

export interface JobList {
  readonly jobs: readonly JobRow[];
  readonly hasMore: boolean;
  /** In a lookup by id alone, an older job with that id that has not finished, if the newest one has. */
  readonly unfinished?: JobRow;
  /** With `order=newest`, the `cursor` of the next page, or null on the last one. */
  readonly nextCursor?: string | null;
}
