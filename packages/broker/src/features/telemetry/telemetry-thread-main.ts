/** The thread that decodes client telemetry. `npm run build` bundles it into one file. */
import { parentPort } from 'node:worker_threads';
import { decodePush, type Push, type PushResult } from './decode-push.ts';

export interface TimedResult {
  readonly result: PushResult;
  readonly spentMs: number;
}

parentPort?.on('message', (push: Push) => {
  const startMs = performance.now();
  const result = decodePush(push);
  parentPort?.postMessage({ result, spentMs: performance.now() - startMs } satisfies TimedResult);
});
