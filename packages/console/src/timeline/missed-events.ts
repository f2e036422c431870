/**
 * After a restart, copies earlier timeline events from the broker that has the most. Brokers that started together have no
 * events to exchange.
 */
import { sleepUnlessAborted } from '@jackdaw/client';
import type { ConsoleHost } from '../host.ts';
import type { Timeline } from './timeline.ts';

const retryMs = 2_000;
/** Several attempts are needed because the other brokers may be starting too. */
const maxAttempts = 15;

/** Resolves once the missed events have been imported, or all attempts have failed. */
export async function importMissedEvents(
  timeline: Timeline,
  host: Pick<ConsoleHost, 'cluster' | 'nodeId' | 'statsOf' | 'scheduler'>,
  signal: AbortSignal,
): Promise<void> {
  for (let left = maxAttempts; left > 0 && !signal.aborted; left--) {
    const others = [...host.cluster().brokers.values()].filter(({ brokerId, fenced }) => brokerId !== host.nodeId && !fenced);
    const requests = others.map(async ({ brokerId }) => {
      const source = host.statsOf(brokerId);
      try {
        return await source.seenEvents();
      } finally {
        source.close();
      }
    });
    const responses = (await Promise.allSettled(requests)).flatMap((result) =>
      result.status === 'fulfilled' ? [result.value] : [],
    );
    // Ignore lagging brokers, which have not yet seen the events just before this broker started.
    const current = responses.filter(({ appliedIndex }) => appliedIndex >= (timeline.beganIndex ?? 0));
    const [best] = current.toSorted((a, b) => b.happenings.length - a.happenings.length);
    if (best !== undefined && !signal.aborted) {
      timeline.importEvents(best.happenings);
      return;
    }
    await sleepUnlessAborted(host.scheduler, retryMs, signal).catch(() => undefined);
  }
}
