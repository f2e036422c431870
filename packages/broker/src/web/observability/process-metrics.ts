/**
 * The `process_*` and `nodejs_*` metrics, from prom-client. Two are replaced. Its open file count lists every descriptor, which
 * blocks the event loop when there are many. Its event-loop lag misses stalls that happen while a page is being generated.
 */
import { readdir, stat } from 'node:fs/promises';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { gauge, type Family } from '../../runtime/metrics/family.ts';
import type { LoopStats } from './loop-stats.ts';

/** prom-client's event-loop timer cannot be disabled, so it gets the longest possible interval. */
const neverMs = 2 ** 31 - 1;
const descriptors = '/proc/self/fd';
const openFiles = 'process_open_fds';

export class ProcessMetrics {
  readonly #registry = new Registry();
  readonly #loop: LoopStats;

  constructor(loop: LoopStats) {
    this.#loop = loop;
    collectDefaultMetrics({ register: this.#registry, eventLoopMonitoringPrecision: neverMs });
    this.#registry.removeSingleMetric(openFiles);
    for (const { name } of loop.processFamilies()) this.#registry.removeSingleMetric(name);
  }

  /** Returns prom-client's default metrics in Prometheus' text format. */
  text(): Promise<string> {
    return this.#registry.metrics();
  }

  /** Returns the families that replace some of prom-client's defaults. */
  async families(): Promise<Family[]> {
    const files = await countDescriptors();
    return [
      ...this.#loop.processFamilies(),
      ...(files === null ? [] : [gauge(openFiles, 'Number of open file descriptors.', () => files)]),
    ];
  }

  close(): void {
    this.#registry.clear();
  }
}

/** Returns null on systems without /proc/self/fd. */
async function countDescriptors(): Promise<number | null> {
  try {
    // Linux 6.2 and later report the descriptor count as the directory's size.
    const { size } = await stat(descriptors);
    return size > 0 ? size : (await readdir(descriptors)).length;
  } catch {
    return null;
  }
}
