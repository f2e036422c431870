/**
 * Checks the health of broker processes.
 *
 * - UnexpectedEnd: a broker exits on its own only after an injected disk failure.
 * - BoundedSessions: the number of fetch sessions stays within the configured limit.
 */
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail, type Check } from './check.ts';
import type { Family, LiveNode } from './watch.ts';

export class ProcessSafety implements Family {
  readonly #slots = new WeakMap<LiveNode, number>();

  onEvent(live: LiveNode): void {
    const { fetchSessions, config } = live.services;
    if (fetchSessions.size === 0) return;
    let slots = this.#slots.get(live);
    if (slots === undefined) {
      slots = config.view.number('max.incremental.fetch.session.cache.slots');
      this.#slots.set(live, slots);
    }
    if (fetchSessions.size > slots)
      fail('BoundedSessions', `${live.label} keeps ${fetchSessions.size} of ${slots} fetch sessions`);
  }
}

/** Checks for new fatal errors. This only reads a list, so it is cheap enough to run after every event. */
export function unexpectedEnds(): Check {
  let seen = 0;
  return {
    name: 'UnexpectedEnd',
    afterEvent({ fatals }: SimCluster): void {
      for (; seen < fatals.length; seen++) {
        const fatal = fatals[seen];
        if (fatal !== undefined && !fatal.isExpected) {
          fail('UnexpectedEnd', `node ${fatal.nodeId} ended by itself: ${fatal.error.stack ?? fatal.error.message}`);
        }
      }
    },
  };
}
