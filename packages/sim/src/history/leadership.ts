/**
 * Infers from a history when each leader epoch of a partition had started.
 *
 * An acknowledged record, a consumed record and an end offset response each prove that their epoch has started. The end offset
 * rules use this to distinguish a deposed leader's stale response from a wrong one.
 */
import type { HistoryIndex } from './checker-index.ts';
import type { Key } from './history.ts';

interface EpochEvidence {
  /** A position in the history. The event at this position proves that the leader epoch had already started. */
  readonly at: number;
  readonly epoch: number;
}

export class Leadership {
  /**
   * For each partition, the first event that proves the start of each leader epoch. Both the history positions and the epochs
   * are in increasing order.
   */
  readonly #signs = new Map<Key, EpochEvidence[]>();

  constructor(index: HistoryIndex) {
    for (const [key, signs] of signsOf(index)) {
      const rising: EpochEvidence[] = [];
      for (const sign of signs.sort((a, b) => a.at - b.at)) {
        if (sign.epoch > (rising.at(-1)?.epoch ?? -1)) rising.push(sign);
      }
      this.#signs.set(key, rising);
    }
  }

  /**
   * Returns the latest leader epoch that is known to have started before position `at` in the history, or −1 if there is none.
   */
  epochBefore(key: Key, at: number): number {
    return (this.#signs.get(key) ?? []).findLast((sign) => sign.at < at)?.epoch ?? -1;
  }
}

function signsOf({ sends, keys, readers, others }: HistoryIndex): Map<Key, EpochEvidence[]> {
  const signs = new Map<Key, EpochEvidence[]>([...keys.keys()].map((key) => [key, []]));
  const add = (key: Key, at: number, epoch: number | undefined): void => {
    if (epoch !== undefined) signs.get(key)?.push({ at, epoch });
  };
  for (const { key, offset, outcome, endedAt } of sends.values()) {
    if (outcome === 'ok') add(key, endedAt, keys.get(key)?.epochs.get(offset));
  }
  for (const { at, key, poll } of [...readers.values()].flat()) add(key, at, poll?.records.at(-1)?.[2]);
  for (const { at, event } of others) if (event.op === 'end' && event.type === 'ok') add(event.key, at, event.leaderEpoch);
  return signs;
}
