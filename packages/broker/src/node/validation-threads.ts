/** Sizes and creates the pool of threads that validate compressed batches. */
import { ValidationPool } from '../core/append/validation-pool.ts';
import { memoryLimitOf } from '../runtime/platform/platform.ts';
import type { NodeEnvironment } from './environment.ts';

/** Four threads can decompress more than one event loop can append. */
const maxDefaultThreads = 4;
const memoryLimitPerThreadBytes = 512 * 1024 * 1024;

export function newValidationPool({ config, platform, timers, log }: NodeEnvironment): ValidationPool {
  const configured = config.view.number('jackdaw.validation.threads');
  const affordable = Math.floor(memoryLimitOf(platform) / memoryLimitPerThreadBytes);
  return new ValidationPool({
    clock: platform.clock,
    timers,
    maxThreads: configured >= 0 ? configured : Math.min(maxDefaultThreads, (platform.cores ?? 1) - 1, affordable),
    startWorker: platform.startValidationWorker,
    onFailure: (reason) => log.warn({}, `a validation thread failed, so compressed batches may be slower for a while: ${reason}`),
  });
}
