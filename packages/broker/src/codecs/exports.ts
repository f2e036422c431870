/**
 * The public exports of the broker's codecs, used by the CLI and by tests.
 */
export { nodeCodecs } from './codecs.ts';
export { missingDependencies } from './missing-dependencies.ts';
export { installNodeRsCrc32c } from './native-crc32c.ts';
export { runValidationJob, type ValidationWorker, type ValidationWorkerListener } from './validation-job.ts';
