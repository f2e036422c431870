/** Runs the checks of `jackdaw cluster health` once per second during a fault, and records what they find and when. */
import { setTimeout as sleep } from 'node:timers/promises';
import { assessCluster } from '@jackdaw/cli';
import { Cluster } from '@jackdaw/client';
import type { FaultCluster } from './cluster.ts';
import type { Metrics } from './row.ts';

/** Longer than a broker needs to report failing or slow requests. */
const noticeTimeoutMs = 25_000;
const clearTimeoutMs = 60_000;

export class HealthWatch {
  /** The kinds of finding, in the order in which they first appeared. */
  readonly kinds = new Set<string>();
  readonly #startMs = performance.now();
  #firstFindingMs: number | null = null;
  /** The start of the first check in the current run of checks without findings. */
  #cleanSinceMs: number | null = null;
  #lastCheckMs = 0;
  #lastKinds: readonly string[] = [];
  #isStopped = false;

  constructor(cluster: FaultCluster) {
    void this.#run(cluster);
  }

  /** Resolves at the first finding, or when the fault has had time to cause one. */
  async whenNoticed(): Promise<void> {
    while (this.#firstFindingMs === null && performance.now() < this.#startMs + noticeTimeoutMs) await sleep(100);
  }

  /** Waits until a check that starts after this call finds nothing. Throws if none has within a minute of `healedMs`. */
  async finish(healedMs: number): Promise<Metrics> {
    const calledMs = performance.now();
    const cleanSinceMs = (): number | null => (this.#lastCheckMs > calledMs ? this.#cleanSinceMs : null);
    const deadlineMs = Math.max(healedMs + clearTimeoutMs, calledMs + 5_000);
    while (cleanSinceMs() === null && performance.now() < deadlineMs) await sleep(100);
    const clearedMs = cleanSinceMs();
    if (clearedMs === null) throw new Error(`findings remain a minute after the cure: ${this.#lastKinds.join(', ')}`);
    if (this.#firstFindingMs === null) return {};
    return { noticedMs: this.#firstFindingMs - this.#startMs, clearedMs: Math.max(0, clearedMs - healedMs) };
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(cluster: FaultCluster): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now();
      const kinds = await findingKinds(cluster).catch(() => ['command_fails']);
      for (const kind of kinds) this.kinds.add(kind);
      if (kinds.length > 0) this.#firstFindingMs ??= performance.now();
      this.#cleanSinceMs = kinds.length > 0 ? null : (this.#cleanSinceMs ?? startMs);
      this.#lastCheckMs = startMs;
      this.#lastKinds = kinds;
      await sleep(1_000);
    }
  }
}

/** Connects afresh, as each run of the command does. */
async function findingKinds({ bootstrap: bootstrapServers, login }: FaultCluster): Promise<string[]> {
  const client = await Cluster.connect({ bootstrapServers, ...login, connectTimeoutMs: 2_000, deadlineMs: 10_000 });
  try {
    // The machine that runs the faults may itself be short of disk space.
    return (await assessCluster(client)).findings.map(({ kind }) => kind).filter((kind) => kind !== 'low_disk');
  } finally {
    await client.close();
  }
}
