/**
 * After a restart, copies earlier timeline events from the broker that has the most. Brokers that started together have no
 * events to exchange.
 */
import { sleepUnlessAborted } from '@jackdaw/client';
import type { ConsoleHost } from '../host.ts';
import type { Happening } from './happening.ts';
import type { Timeline } from './timeline.ts';

/** Another broker's timeline events. */
export interface SeenEvents {
  /** That broker's applied index in the metadata log. */
  readonly appliedIndex: number;
  readonly happenings: readonly Happening[];
}

const retryMs = 2_000;
/** Several attempts are needed because the other brokers may be starting too. */
const tries = 15;

/** Resolves once the missed events have been imported, or all attempts have failed. */
export async function takeOverMissed(
  timeline: Timeline,
  host: Pick<ConsoleHost, 'cluster' | 'nodeId' | 'statsOf' | 'scheduler'>,
  signal: AbortSignal,
): Promise<void> {
  for (let left = tries; left > 0 && !signal.aborted; left--) {
    const others = [...host.cluster().brokers.values()].filter(({ brokerId, fenced }) => brokerId !== host.nodeId && !fenced);
    const asked = others.map(async ({ brokerId }) => {
      const source = host.statsOf(brokerId);
      try {
        return await source.seenEvents();
      } finally {
        source.close();
      }
    });
    const answers = (await Promise.allSettled(asked)).flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    // Ignore lagging brokers, which have not yet seen the events just before this broker started.
    const current = answers.filter(({ appliedIndex }) => appliedIndex >= (timeline.beganIndex ?? 0));
    const [best] = current.toSorted((a, b) => b.happenings.length - a.happenings.length);
    if (best !== undefined && !signal.aborted) {
      timeline.takeOver(best.happenings);
      return;
    }
    await sleepUnlessAborted(host.scheduler, retryMs, signal).catch(() => undefined);
  }
}
