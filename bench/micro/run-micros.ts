/**
 * Runs all micro-benchmarks sequentially.
 */
import type { MicroResult } from '../report/bench-record.ts';
import type { Progress } from '../run/progress.ts';
import { accessMicros } from './access.ts';
import { batchMicros } from './batches.ts';
import { logMicros } from './log.ts';
import { measureMicro } from './micro-bench.ts';
import { wireMicros } from './wire.ts';

export async function runMicros(progress: Progress): Promise<MicroResult[]> {
  const results: MicroResult[] = [];
  for (const micro of [...wireMicros(), ...batchMicros(), ...accessMicros(), ...(await logMicros())]) {
    progress.head(micro.name);
    try {
      results.push(measureMicro(micro));
    } finally {
      await micro.close?.();
    }
  }
  progress.end();
  return results;
}
