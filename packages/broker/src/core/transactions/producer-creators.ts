/**
 * Finds the clients that create the most producer state on this broker, for the warning that its pool is nearly full.
 *
 * Short-lived producers often have a counter or a UUID in their client id, and run on changing hosts. So clients are grouped by
 * user and by the pattern of their id. The table is bounded by the Space-Saving algorithm (Metwally, Agrawal and El Abbadi).
 */
import type { Clock } from '@jackdaw/base';
import { principalText, type Principal } from '../security/principal.ts';

export interface ProducingClient {
  readonly clientId: string;
  readonly connection: { readonly owner: string; readonly principal: Principal; readonly remoteAddress: string };
}

interface Creator {
  /** The most recent client of this group. */
  clientId: string;
  address: string;
  readonly principal: string;
  count: number;
  /** The rank of the evicted entry that this one replaced. It keeps a new entry from being the next to be evicted. */
  inherited: number;
}

const maxCreators = 64;
const maxNamed = 3;
const maxClientIdLength = 100;
/** Counts decay, so that a client that has been fixed gives way to those that create producers now. */
const halfLifeMs = 6 * 3_600_000;

export class ProducerCreators {
  readonly #clock: Clock;
  readonly #creators = new Map<string, Creator>();
  #total = 0;
  #decayedMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#decayedMs = clock.monotonicMs();
  }

  /** Counts a producer's first batch in one partition. */
  count(client: ProducingClient): void {
    this.#decay();
    const principal = principalText(client.connection.principal);
    const address = client.connection.remoteAddress;
    const clientId = client.clientId.slice(0, maxClientIdLength);
    const key = `${principal} ${clientId.replace(/[\da-f-]{8,}|\d+/gi, '*')}`;
    let creator = this.#creators.get(key);
    if (creator === undefined) {
      creator = { clientId, address, principal, count: 0, inherited: this.#makeRoom() };
      this.#creators.set(key, creator);
    }
    creator.clientId = clientId;
    creator.address = address;
    creator.count++;
    this.#total++;
  }

  /** Names the main creators in a sentence without a final period. It is empty if no client has created a producer here. */
  describe(): string {
    const largest = [...this.#creators.values()].sort((a, b) => b.count - a.count).slice(0, maxNamed);
    const names = largest.flatMap(({ clientId, principal, address, count }, rank) => {
      const percent = Math.round((100 * count) / this.#total);
      if (percent === 0 && rank > 0) return [];
      return `"${clientId}" (${principal} at ${address}, ${percent === 0 ? 'under 1' : percent} %)`.replace(/\p{C}/gu, '?');
    });
    return names.length === 0 ? '' : `New producers come from clients such as ${names.join(', ')}`;
  }

  /** Evicts the lowest-ranked entry if the table is full, and returns its rank. */
  #makeRoom(): number {
    if (this.#creators.size < maxCreators) return 0;
    let lowest = { key: '', rank: Infinity };
    for (const [key, { count, inherited }] of this.#creators) {
      if (count + inherited < lowest.rank) lowest = { key, rank: count + inherited };
    }
    this.#creators.delete(lowest.key);
    return lowest.rank;
  }

  #decay(): void {
    const halvings = Math.floor((this.#clock.monotonicMs() - this.#decayedMs) / halfLifeMs);
    if (halvings === 0) return;
    this.#decayedMs += halvings * halfLifeMs;
    this.#total /= 2 ** halvings;
    for (const creator of this.#creators.values()) {
      creator.count /= 2 ** halvings;
      creator.inherited /= 2 ** halvings;
    }
  }
}
