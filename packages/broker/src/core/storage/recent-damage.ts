/**
 * Remembers the damage that this broker has found on its disks in the last hour, for its health report. Nothing is stored, so a
 * restart forgets it.
 *
 * The outcome for a partition can change. A corrupt batch is a loss only if no other replica has it, and a replica that has lost
 * records is repaired once it has fetched them again. A replica that recovery has kept offline is reported for as long as that
 * lasts.
 */
import type { Clock } from '@jackdaw/base';
import type { DamageOutcome } from '@jackdaw/log';
import type { PartitionName } from '../replica/replica-events.ts';

/** The damaged partitions and files that have the same outcome. */
export interface DamageSummary {
  readonly outcome: DamageOutcome | 'offline';
  /** The wall-clock time of the latest damage. */
  readonly foundMs: number;
  readonly count: number;
  /** A few of them: partitions as `topic-0`, and other files by their paths. */
  readonly names: string[];
}

export interface SummaryQuery {
  readonly mayName: (topic: string) => boolean;
  /** Whether the local replica is in the ISR and has no known corruption. */
  readonly isInSync: (partition: PartitionName) => boolean;
}

interface Damage {
  /** Null for a file that belongs to no partition. */
  readonly partition: PartitionName | null;
  foundMs: number;
  /** The monotonic time at which the warning ends. */
  expiresMs: number;
  /** The worst outcome that was reported for a file. */
  fileOutcome: DamageOutcome;
  /** The latest outcome for the log's batches. */
  logOutcome: DamageOutcome;
  /** `refetching`: the leader's records replace the damaged ones. `leading`: the damaged log has become the partition's log. */
  replica: 'undecided' | 'refetching' | 'leading';
}

interface OfflineLog {
  readonly partition: PartitionName;
  readonly foundMs: number;
  readonly isOffline: () => boolean;
}

const retentionMs = 3_600_000;
const maxNames = 5;
const worstFirst: readonly DamageOutcome[] = ['lost', 'unknown', 'repaired'];

export class RecentDamage {
  readonly #clock: Clock;
  /** Keyed by the name that the report shows, in the order of expiry. It has at most one entry per replica or other file. */
  readonly #damage = new Map<string, Damage>();
  readonly #offline: OfflineLog[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `partition` is the partition to which the file belongs, if any. */
  onDamagedFile(path: string, partition: PartitionName | null, outcome: DamageOutcome): void {
    const damage = this.#touch(partition === null ? path : nameOf(partition), partition);
    damage.fileOutcome = worseOf(damage.fileOutcome, outcome);
    if (outcome !== 'repaired' && damage.replica === 'refetching') damage.replica = 'undecided';
  }

  /** The log has damaged batches. Records that were lost earlier stay lost. */
  onDamagedLog(partition: PartitionName, outcome: DamageOutcome): void {
    const damage = this.#touch(nameOf(partition), partition);
    if (damage.replica === 'leading' && damage.logOutcome === 'lost') damage.fileOutcome = 'lost';
    damage.logOutcome = outcome;
    damage.replica = 'undecided';
  }

  /** Recovery has withheld the log (B22). `isOffline` returns false once a new topic with the same name has replaced it. */
  onOfflineLog(partition: PartitionName, isOffline: () => boolean): void {
    this.#offline.push({ partition, foundMs: this.#clock.wallMs(), isOffline });
    this.#damage.delete(nameOf(partition));
  }

  /** The log has been repaired without another replica's help. */
  onRepairedInPlace(partition: PartitionName, outcome: DamageOutcome): void {
    this.onDamagedLog(partition, outcome);
    this.#touch(nameOf(partition), partition).replica = 'leading';
  }

  /** The replica has truncated its corrupt log, and fetches the rest from the leader. */
  onRefetching(partition: PartitionName): void {
    const damage = this.#damage.get(nameOf(partition));
    if (damage !== undefined) damage.replica = 'refetching';
  }

  /** The replica follows a leader, from which it fetches any records that it has lost. */
  onBecameFollower(partition: PartitionName): void {
    const damage = this.#damage.get(nameOf(partition));
    if (damage?.replica === 'undecided') damage.replica = 'refetching';
  }

  /** A replica that is elected alone may not have finished its refetch. */
  onBecameLeader(partition: PartitionName, isrSize: number): void {
    const damage = this.#damage.get(nameOf(partition));
    if (damage !== undefined && (damage.replica === 'undecided' || isrSize === 1)) damage.replica = 'leading';
  }

  /** Returns one summary for each outcome that occurs, the worst first. */
  summaries({ mayName, isInSync }: SummaryQuery): DamageSummary[] {
    this.#expire();
    const outcomeOf = ({ partition, replica, fileOutcome, logOutcome }: Damage): DamageOutcome =>
      partition !== null && replica === 'refetching' && isInSync(partition) ? 'repaired' : worseOf(fileOutcome, logOutcome);
    const newestFirst = [...this.#damage].reverse().map(([name, damage]) => ({ name, damage, outcome: outcomeOf(damage) }));
    const recent = worstFirst.flatMap((outcome) => {
      const found = newestFirst.filter((one) => one.outcome === outcome);
      const [newest] = found;
      if (newest === undefined) return [];
      const names: string[] = [];
      for (const { name, damage } of found) {
        if (names.length < maxNames && (damage.partition === null || mayName(damage.partition.topicName))) names.push(name);
      }
      return [{ outcome, foundMs: Math.round(newest.damage.foundMs), count: found.length, names }];
    });
    return [...this.#offlineSummary(mayName), ...recent];
  }

  #offlineSummary(mayName: SummaryQuery['mayName']): DamageSummary[] {
    const offline = this.#offline.filter(({ isOffline }) => isOffline());
    const newest = offline.at(-1);
    if (newest === undefined) return [];
    const named = offline.filter(({ partition }) => mayName(partition.topicName)).slice(0, maxNames);
    const names = named.map(({ partition }) => nameOf(partition));
    return [{ outcome: 'offline', foundMs: Math.round(newest.foundMs), count: offline.length, names }];
  }

  /** Returns the entry with this name, which is created if necessary, and starts its hour again. */
  #touch(name: string, partition: PartitionName | null): Damage {
    this.#expire();
    const damage: Damage = {
      // Copy the name, so that the entry does not keep a deleted replica in memory.
      partition: partition && { topicName: partition.topicName, partition: partition.partition },
      fileOutcome: 'repaired',
      logOutcome: 'repaired',
      replica: 'undecided',
      ...this.#damage.get(name),
      foundMs: this.#clock.wallMs(),
      expiresMs: this.#clock.monotonicMs() + retentionMs,
    };
    this.#damage.delete(name);
    this.#damage.set(name, damage);
    return damage;
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { expiresMs }] of this.#damage) {
      if (expiresMs > nowMs) return;
      this.#damage.delete(name);
    }
  }
}

function nameOf({ topicName, partition }: PartitionName): string {
  return `${topicName}-${partition}`;
}

function worseOf(a: DamageOutcome, b: DamageOutcome): DamageOutcome {
  return worstFirst.indexOf(a) <= worstFirst.indexOf(b) ? a : b;
}
