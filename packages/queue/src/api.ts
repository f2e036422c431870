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

export interface AddOptions {
  /** How long to hold the job back: milliseconds, or a duration such as `'30s'`, `'10m'` or `'1h30m'`. */
  readonly delay?: number | string | undefined;
  /** Metadata for the handler, such as a trace context. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Stops waiting for the brokers. A job that was already handed to the producer may still be added. */
  readonly signal?: AbortSignal | undefined;
}

export interface Job<Data = unknown> {
  /** The id that `add` returned. It stays the same across attempts and redrives. */
  readonly id: string;
  readonly data: Data;
  /** The key that the job was added with, or null. */
  readonly key: string | null;
  /** 1 on the first attempt. */
  readonly attempt: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Aborted when the worker no longer holds the job's lock. The job will run again, whatever the handler returns. */
  readonly signal: AbortSignal;
}

/** Returning completes the job. Throwing retries it, unless the error is a `RejectJobError`. */
export type JobHandler<Data = unknown> = (job: Job<Data>) => unknown;

export interface WorkerOptions<Data = unknown> extends QueueOptions {
  /** The maximum number of jobs that run at the same time. Default 1. */
  readonly concurrency?: number | undefined;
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
