// Preloaded into the processes of `npm test`, so that property tests repeat exactly. TEST_SEED selects other inputs.
import { isMainThread } from 'node:worker_threads';

if (isMainThread && process.env['NODE_TEST_CONTEXT'] !== undefined) {
  const fc = await import('fast-check');
  fc.configureGlobal({ seed: Number(process.env['TEST_SEED'] ?? 1) });
}
