/** The interface through which the jobs benchmark drives a queue server and its Node.js library. */

export interface BenchJob {
  readonly addedAtMs: number;
  readonly text: string;
}

export interface BenchQueue {
  add(job: BenchJob): Promise<unknown>;
  /** Adds the jobs in the library's fastest way. */
  addAll(jobs: readonly BenchJob[]): Promise<unknown>;
  /** Starts a worker, and returns the function that closes it. */
  work(concurrency: number, handler: (job: BenchJob) => void): () => Promise<void>;
}

export interface JobSystem {
  readonly title: string;
  readonly queue: BenchQueue;
  /** The server's process. */
  readonly pid: number;
  stop(): Promise<void>;
}
