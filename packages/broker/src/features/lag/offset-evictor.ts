/**
 * Evicts outdated offsets when the coordinators' memory is short, so that abandoned groups never lock out a live one (D28).
 *
 * A first pass over all shards removes the offsets of the groups that have no records left to read. Only if that is not enough
 * does a second pass remove the others.
 */
import { setRepeating, Slices, type Timer } from '@jackdaw/base';
import type { GroupOffset, GroupShard } from '@jackdaw/coordinator';
import type { LagBroker } from './lag-broker.ts';
import { measureGroups } from './measure-groups.ts';

/** Longer than a shard takes to measure its changed groups, so that a check sees the memory that the last eviction has freed. */
const checkIntervalMs = 1_000;
const maxOffsetsPerStep = 500;

/** The outdated offsets of several groups, by group id. */
type Candidates = ReadonlyMap<string, readonly GroupOffset[]>;

export class OffsetEvictor {
  readonly #broker: LagBroker;
  readonly #timer: Timer;
  /** The monotonic time before which no eviction starts. Infinity while one runs. */
  #nextCheckMs = 0;

  constructor(broker: LagBroker) {
    this.#broker = broker;
    this.#timer = setRepeating(broker.timers, checkIntervalMs, () => this.#check());
  }

  close(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const { clock, groups, onError } = this.#broker;
    const bytes = clock.monotonicMs() < this.#nextCheckMs ? 0 : groups.takeMemoryShortage();
    if (bytes === 0) return;
    this.#nextCheckMs = Infinity;
    void this.#evict(bytes)
      .catch(onError)
      .finally(() => (this.#nextCheckMs = clock.monotonicMs() + checkIntervalMs));
  }

  async #evict(bytes: number): Promise<void> {
    const { groups } = this.#broker;
    const slices = new Slices('offset eviction', this.#broker);
    let missingBytes = bytes;
    for (const mayHaveUnread of [false, true]) {
      for (const shard of [...groups.shards()]) {
        for await (const candidates of candidatesOf(shard, slices)) {
          const groupIds = mayHaveUnread ? [...candidates.keys()] : await this.#findFullyRead(candidates, slices);
          const freedBytes = await new Promise<number | null>((resolve) => {
            shard.evictOffsets({ groupIds, bytes: missingBytes, mayHaveUnread }, groups.now(), resolve);
          });
          // A shard that cannot write must not keep the others from making room.
          if (freedBytes === null) break;
          missingBytes -= freedBytes;
          if (missingBytes <= 0) return;
        }
      }
    }
  }

  /** A group does not count as fully read if a partition's leader does not respond. */
  async #findFullyRead(candidates: Candidates, slices: Slices): Promise<string[]> {
    const groups = Array.from(candidates, ([id, offsets]) => ({
      id,
      isShare: false,
      hasMembers: false,
      hasKnownTopics: false,
      positions: offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset: Math.max(-1, offset), finished: 0 })),
      findOwners: () => () => null,
    }));
    const measured = await measureGroups(this.#broker, groups, {
      previousOf: () => undefined,
      maxDiskReads: maxOffsetsPerStep,
      slices,
    });
    return measured.filter(({ partitions }) => partitions.every((one) => !one.mayHaveUnread)).map(({ id }) => id);
  }
}

async function* candidatesOf(shard: GroupShard, slices: Slices): AsyncGenerator<Candidates> {
  let candidates = new Map<string, readonly GroupOffset[]>();
  let count = 0;
  for (const offsets of shard.outdatedOffsets()) {
    if (slices.isOver) await new Promise<void>(slices.next);
    if (offsets[0] !== undefined) candidates.set(offsets[0].groupId, offsets);
    count += offsets.length;
    if (count < maxOffsetsPerStep) continue;
    yield candidates;
    candidates = new Map();
    count = 0;
  }
  if (count > 0) yield candidates;
}
