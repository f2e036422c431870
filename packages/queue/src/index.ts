/**
 * `jackdaw/queue`: job queues for Node.js, on Kafka share groups (docs/build/queues.md).
 *
 * Everything exported here is a compatibility promise. The declarations of these modules are shipped as they are, so their public
 * types must not refer to other packages (scripts/declarations.mjs).
 */
export type {
  AddIfNewOptions,
  AddOptions,
  CloseOptions,
  CreateOptions,
  DeclareOptions,
  Duration,
  ErrorDetails,
  GetJobsOptions,
  Job,
  JobHandler,
  JobInfo,
  JobOptions,
  JobOutcome,
  JobState,
  PurgeCounts,
  PurgeOptions,
  QueueCounts,
  QueueDifference,
  QueueOptions,
  RepeatingJob,
  RepeatOptions,
  ReplaceOptions,
  SaslOptions,
  WorkerOptions,
} from './api.ts';
export { ConnectionError, KafkaError, QueueError, TimeoutError } from './client-errors.ts';
export { JobTimeoutError } from './job-timeout-error.ts';
export { PostponeJobError } from './postpone-job-error.ts';
export { Queue } from './queue.ts';
export { RejectJobError } from './reject-job-error.ts';
export { RetryJobError, type RetryJobOptions } from './retry-job-error.ts';
export { Worker } from './worker.ts';
