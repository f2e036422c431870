/**
 * Splits long statistics lists into several messages, because each message is encoded and decoded without yielding.
 */
import type { BrokerStats } from '@jackdaw/console';

/** The maximum number of topics or groups per message. */
const portionLength = 500;

/** Splits the statistics into messages. The first one carries all fields other than the lists. */
export function* portionsOf(stats: BrokerStats, empty: BrokerStats): Generator<BrokerStats, void> {
  const { topics, groups, shares = [] } = stats;
  const count = Math.max(1, Math.ceil(Math.max(topics.length, groups.length, shares.length) / portionLength));
  for (let i = 0; i < count; i++) {
    const [begin, end] = [i * portionLength, (i + 1) * portionLength];
    const lists = {
      topics: topics.slice(begin, end),
      groups: groups.slice(begin, end),
      shares: shares.slice(begin, end),
    };
    yield { ...(i === 0 ? stats : empty), ...lists, hasMore: i < count - 1 };
  }
}

/** Reassembles split statistics. */
export class JoinedStats {
  #begun: BrokerStats | null = null;

  /** Returns the complete statistics after the last message, and null before that. */
  add(portion: BrokerStats): BrokerStats | null {
    const begun = this.#begun;
    const topics = [...(begun?.topics ?? []), ...portion.topics];
    const groups = [...(begun?.groups ?? []), ...portion.groups];
    const shares = [...(begun?.shares ?? []), ...(portion.shares ?? [])];
    const joined = { ...(begun ?? portion), topics, groups, shares, hasMore: false };
    this.#begun = portion.hasMore === true ? joined : null;
    return portion.hasMore === true ? null : joined;
  }
}
