/**
 * Kafka's compression codecs and CRC-32C for Node.js. Every decoder has a limit on its output, because it reads what clients
 * send.
 *
 * `nodeCodecs` implements the `Codecs` interface of `@jackdaw/protocol`. The broker, the CLI and the queue library use it.
 */
export { windowBytes } from './block-decoders.ts';
export { reuseOutputBuffer } from './bounded-output.ts';
export { nodeCodecs } from './codecs.ts';
export { compressionEffort } from './compression-effort.ts';
export { decompressGzipAsync } from './gzip.ts';
export { missingDependencies } from './missing-dependencies.ts';
export { installNodeRsCrc32c } from './native-crc32c.ts';
export { isOutOfMemory } from './out-of-memory.ts';
export { streamRecords } from './record-stream.ts';
export {
  maxJobBytes,
  maxJobsPerWorker,
  runValidationJob,
  type BatchRules,
  type BatchToValidate,
  type ValidationJob,
  type ValidationResults,
  type ValidationWorker,
  type ValidationWorkerListener,
} from './validation-job.ts';
