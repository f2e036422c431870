/** The public types of `jackdaw/queue`. */
import type { ConnectionOptions } from 'node:tls';

export type SaslOptions =
  | { readonly mechanism: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512'; readonly username: string; readonly password: string }
  | {
      readonly mechanism: 'OAUTHBEARER';
      /** Returns an unexpired access token. It is called for each connection, and before the session expires. */
      readonly token: () => string | Promise<string>;
    };

export interface QueueOptions {
  /** The bootstrap servers, as `'host:port,host:port'` or a list. */
  readonly brokers: string | readonly string[];
  /** `true` for TLS with the system's certificate authorities, or the options of `tls.connect`. */
  readonly tls?: boolean | ConnectionOptions | undefined;
  readonly sasl?: SaslOptions | undefined;
  /** Identifies this client in quotas and logs. Default `jackdaw-queue`. */
  readonly clientId?: string | undefined;
}

/** Milliseconds, or a duration such as `'30s'`, `'10m'` or `'1h30m'`. */
export type Duration = number | string;

/** The settings of a queue. Those that are given must match if the queue exists. */
export interface CreateOptions {
  /** Default: the brokers' `num.partitions`. */
  readonly partitions?: number | undefined;
  /** Default: the brokers' `default.replication.factor` if it is set, and otherwise 3 or all brokers if there are fewer. */
  readonly replicationFactor?: number | undefined;
  /** Deliveries of a job before it becomes a dead letter. Default 5. */
  readonly attempts?: number | undefined;
  /** The delay before the first retry, which then doubles. Default 2 s. */
  readonly backoff?: Duration | undefined;
  /** The longest delay before a retry. Default 1 minute. */
  readonly maxBackoff?: Duration | undefined;
  /** How long a worker has to finish or renew a job. Default 30 s. */
  readonly lockDuration?: Duration | undefined;
  /** How long finished jobs are kept, or `'forever'`. Default 14 days. */
  readonly retention?: Duration | undefined;
  /** How long dead letters are kept. Default `'forever'`. */
  readonly deadLetterRetention?: Duration | undefined;
  /** Whether the jobs of each key run one at a time, in order. Default false. */
  readonly ordered?: boolean | undefined;
  /** How long a `jobId` prevents duplicates. Default 10 minutes. */
  readonly idWindow?: Duration | undefined;
  /** Whether a `jobId` also stays taken after the id window, until its job has finished. Default false. */
  readonly uniqueUntilFinished?: boolean | undefined;
  /** The most jobs that all workers together start in an interval, as in `{ max: 100, per: '1m' }`. Default null: no limit. */
  readonly rateLimit?: { readonly max: number; readonly per: Duration } | null | undefined;
}

export interface DeclareOptions extends CreateOptions {
  /** The version of these options, from 1. Raise it whenever you change one, because only a higher revision changes a queue. */
  readonly revision: number;
}

/** An option that `declare` has not applied, because its revision is not new. */
export interface QueueDifference {
  /** Such as `'retention'`. */
  readonly option: string;
  readonly actual: string;
  readonly declared: string;
  /**
   * - `superseded`: a higher revision has been declared.
   * - `unsafe`: the change could delete jobs, free ids early or reorder jobs.
   * - `already-applied`: the option or the setting has changed since this revision was applied.
   */
  readonly reason: 'superseded' | 'unsafe' | 'already-applied';
}

/** A job in its `backoff` waits for its next attempt. A `finished` job has a {@link JobOutcome}. */
export type JobState = 'waiting' | 'running' | 'backoff' | 'delayed' | 'repeating' | 'dead' | 'finished';

/**
 * How a finished job has ended. A `discarded` job has failed, and is no longer among the queue's dead letters. The outcome is
 * `unknown` for old jobs.
 */
export type JobOutcome = 'completed' | 'removed' | 'discarded' | 'unknown';

/** What a dead job keeps of the error that its handler threw. Long texts are shortened. */
export interface ErrorDetails {
  /** The error's `code`, such as `'ECONNREFUSED'`. A number is converted to a string. */
  readonly code: string | null;
  /** The text of up to eight errors that led to this one, from `cause` and from an AggregateError's `errors`. */
  readonly causes: readonly string[];
  /** The error's stack, followed by those of its causes. */
  readonly stack: string | null;
}

/** A job as it was when it was looked up. */
export interface JobInfo<Data = unknown> {
  readonly id: string;
  readonly state: JobState;
  /** Present only if the state is `finished`. */
  readonly outcome?: JobOutcome;
  /** Undefined if another producer has written a value that is not JSON. */
  readonly data: Data | undefined;
  readonly key: string | null;
  /** The attempts that have started. Null for a finished job. */
  readonly attempts: number | null;
  /** When a delayed or repeating job is due, or a backoff ends. */
  readonly nextRun: Date | null;
  /** The error of the last failed attempt. */
  readonly error: string | null;
  /** Null unless the job is dead, and its last attempt ended with an error in a Node.js worker. */
  readonly errorDetails: ErrorDetails | null;
  /** In an ordered queue, the id of the key's first unfinished job, if that is another one. */
  readonly waitsFor: string | null;
}

export interface GetJobsOptions {
  /** Default: all of them. */
  readonly state?: Exclude<JobState, 'finished'> | undefined;
  readonly key?: string | undefined;
  /** From 1 to 10,000. Default 100. */
  readonly limit?: number | undefined;
}

export interface PurgeOptions {
  /** Whether to stop the repeating jobs too. Default false. */
  readonly repeating?: boolean | undefined;
  /** Whether to discard the dead letters too. Default false. */
  readonly dead?: boolean | undefined;
}

/** The numbers of removed jobs. `waiting` includes those in their backoff. */
export type PurgeCounts = Readonly<Record<'waiting' | 'delayed' | 'repeating' | 'dead', number>>;

/** A value is null if it is unknown, for example because a partition is offline or an ACL is missing. */
export interface QueueCounts {
  /** Jobs that no worker holds, including those in their backoff. */
  readonly waiting: number | null;
  readonly inFlight: number | null;
  readonly delayed: number | null;
  readonly repeating: number | null;
  /** Dead letters that have been neither redriven nor discarded. */
  readonly dead: number | null;
  readonly workers: number | null;
  readonly paused: boolean | null;
}

export interface JobOptions {
  /** An ordered queue runs a key's jobs in the order of the calls. Otherwise it selects the partition, unless a `jobId` does. */
  readonly key?: string | undefined;
  /** Replaces the queue's attempts for this job. From 1 to 10,000. */
  readonly attempts?: number | undefined;
  /** Replaces the queue's backoff for this job. It doubles with each retry, up to `maxBackoff` or the brokers' limit of a day. */
  readonly backoff?: Duration | undefined;
  /** Needs `backoff`. */
  readonly maxBackoff?: Duration | undefined;
  /** Replaces the worker's timeout for this job. */
  readonly timeout?: Duration | undefined;
  /** Metadata for the handler, such as a trace context. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Stops waiting for the brokers. A job that was already handed to the producer may still be added. */
  readonly signal?: AbortSignal | undefined;
}

export interface AddOptions extends JobOptions {
  /**
   * The job's id, of up to 200 characters. Within the queue's id window, repeating the call adds nothing. In an ordered queue,
   * each key has its own ids. A delayed job is checked again when it is due.
   */
  readonly jobId?: string | undefined;
  /** How long to hold the job back. */
  readonly delay?: Duration | undefined;
}

export interface AddIfNewOptions extends AddOptions {
  readonly jobId: string;
}

export interface ReplaceOptions extends JobOptions {
  /** The new delay, counted from now. */
  readonly delay: Duration;
}

export type RepeatOptions = JobOptions & {
  /** Skips an occurrence while an earlier one is waiting, running or in its backoff. Default false. */
  readonly skipIfUnfinished?: boolean | undefined;
} & (
    | {
        /** A cron expression, such as `'0 9 * * MON-FRI'`. */
        readonly cron: string;
        /** An IANA time zone, such as `'Europe/Paris'`. Default UTC. */
        readonly timeZone?: string | undefined;
        readonly every?: undefined;
      }
    | { readonly every: Duration; readonly cron?: undefined; readonly timeZone?: undefined }
  );

export type RepeatingJob = {
  readonly id: string;
  /** The planned time of the next occurrence. */
  readonly next: Date;
} & ({ readonly cron: string; readonly timeZone: string } | { /** In milliseconds. */ readonly every: number });

export interface Job<Data = unknown> {
  /**
   * The id that `add` returned. It stays the same across attempts and redrives. An occurrence of a repeating job has the id
   * `ID:TIME`, with its planned time in Unix milliseconds.
   */
  readonly id: string;
  readonly data: Data;
  /** The key that the job was added with, or null. */
  readonly key: string | null;
  /** 1 on the first attempt. Postponing the job does not raise it. */
  readonly attempt: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Aborted when the job times out or the worker loses its lock. The attempt has then failed, whatever the handler returns. */
  readonly signal: AbortSignal;
}

/** Returning completes the job. Throwing retries it, unless the error is a `RejectJobError`. */
export type JobHandler<Data = unknown> = (job: Job<Data>) => unknown;

export interface WorkerOptions<Data = unknown> extends QueueOptions {
  /** The maximum number of jobs that run at the same time. Default 1. */
  readonly concurrency?: number | undefined;
  /**
   * How long an attempt may take, up to 24 days. Default: no limit. A handler that then ignores `job.signal` is abandoned after
   * five seconds, unless that could break the order of a key.
   */
  readonly timeout?: Duration | undefined;
  /**
   * Called with each error that a handler throws, and with problems that the worker keeps retrying, such as unreachable brokers.
   * `job` is set only for a handler's errors. By default, errors are printed as process warnings.
   */
  readonly onError?: ((error: Error, job?: Job<Data>) => unknown) | undefined;
  /** Closes the worker, as `close()` does. */
  readonly signal?: AbortSignal | undefined;
}

export interface CloseOptions {
  /** Ends the wait. A worker aborts its running jobs, which are then retried. A queue rejects its pending `add` calls. */
  readonly signal?: AbortSignal | undefined;
}
