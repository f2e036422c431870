/**
 * What has happened to the cluster, as a person would tell it: a state machine from changes of the metadata, and of the quorum's
 * leader, to events.
 *
 * A fail-over is one incident, whose events count the milliseconds since its first sign (`incidents.ts`). What happens in one
 * breath, such as a leader elected for each of a hundred partitions, is one event that grows: it is told again under the same
 * id. What happened while this broker was not there it takes over from another one.
 */
import type { BrokerState, ClusterState } from '@jackdaw/http';
import type { TimelineEvent } from '../contract.ts';
import type { ClusterChange, QuorumState } from '../host.ts';
import type { Happening } from './happening.ts';
import { PartitionTroubles, type PartitionUpdate } from './partition-troubles.ts';
import { settingsChanges, type IsSecret } from './settings-changes.ts';
import { Incidents } from './incidents.ts';

export interface TimelineOptions {
  readonly wallMs: () => number;
  /** Since when a broker has not answered this one; null while it does, and where it is not known. */
  readonly silentSince: (brokerId: number) => number | null;
  readonly isSecret: IsSecret;
  /** Called for each event that is new or has grown. */
  readonly onEvent: (event: TimelineEvent) => void;
}

/** Events that are kept. */
export const maxEvents = 1_000;
/** Changes of one kind this close together are one event. */
const breathMs = 500;
/** A link that broke longer ago has nothing to do with the end of its broker. */
const maxDoubtMs = 30_000;
/** Two brokers see a controller come and go at different moments. */
const quorumToleranceMs = 10_000;

type ChangeFeed = Pick<Happening, 'kind'> & {
  readonly text: string | ((count: number) => string);
  readonly cause?: string;
  readonly brokerId?: number | null;
  readonly count?: number;
};

interface Told {
  readonly happening: Happening;
  readonly event: TimelineEvent;
}

export class Timeline {
  readonly #options: TimelineOptions;
  readonly #troubles = new PartitionTroubles();
  #told: Told[] = [];
  /** Those below are for what is taken over later, and happened before. */
  #nextId = maxEvents + 1;
  #incidents = new Incidents();
  #brokers: ReadonlyMap<number, BrokerState> = new Map();
  #appliedIndex = 0;
  #controllerId: number | null = null;
  /** The one before, while there is none. */
  #lostControllerId: number | null = null;
  #beganIndex: number | null = null;

  constructor(options: TimelineOptions) {
    this.#options = options;
  }

  /** Newest first. */
  get events(): readonly TimelineEvent[] {
    return this.#told.map(({ event }) => event).reverse();
  }

  /** Oldest first, for another broker. */
  get happenings(): readonly Happening[] {
    return this.#told.map(({ happening }) => happening);
  }

  /** Where its own events begin; null before `begin`. */
  get beganIndex(): number | null {
    return this.#beganIndex;
  }

  /** What happened before, such as in the log that a starting broker reads, is counted and not told. */
  begin(quorum: QuorumState): void {
    if (this.#beganIndex !== null) return;
    this.#beganIndex = this.#appliedIndex;
    this.#controllerId = quorum.leaderId;
  }

  /** What another broker has seen, oldest first: of that, what had happened when this one began. */
  takeOver(seen: readonly Happening[]): void {
    const own = this.#told;
    const isKnown = (one: Happening): boolean =>
      one.kind.startsWith('controller-') &&
      own.some(({ happening: { kind, brokerId, at } }) => {
        return kind === one.kind && brokerId === one.brokerId && Math.abs(at - one.at) < quorumToleranceMs;
      });
    const missed = seen.filter((one) => one.index <= (this.#beganIndex ?? 0) && !isKnown(one));
    const before = missed.slice(Math.max(0, missed.length + own.length - maxEvents));
    if (before.length === 0) return;
    // What has been told since may go on with one of these incidents.
    this.#incidents = new Incidents();
    const firstId = maxEvents + 1 - before.length;
    const taken = before.map((happening, i) => this.#place(happening, firstId + i));
    const wasGone = new Set(before.flatMap(({ kind, brokerId }) => (kind === 'broker-fenced' ? [brokerId] : [])));
    const corrected = ({ happening }: Told): Happening => {
      const isReturn = happening.kind === 'broker-unfenced' && wasGone.has(happening.brokerId);
      return isReturn ? { ...happening, text: `broker ${happening.brokerId} is back` } : happening;
    };
    this.#told = [...taken, ...own.map((one) => this.#place(corrected(one), one.event.id))];
    for (const { event } of this.#told) this.#options.onEvent(event);
  }

  onQuorum({ leaderId }: Pick<QuorumState, 'leaderId'>): void {
    if (this.#beganIndex === null || leaderId === this.#controllerId) return;
    const before = this.#controllerId ?? this.#lostControllerId;
    const cause = causeOf(before ?? leaderId ?? 0);
    this.#lostControllerId = leaderId === null ? before : null;
    this.#controllerId = leaderId;
    if (leaderId === null) {
      this.#tell({
        kind: 'controller-lost',
        cause,
        brokerId: before,
        text: `the controller on broker ${before} does not answer`,
      });
    } else {
      this.#tell({ kind: 'controller-elected', cause, brokerId: leaderId, text: `broker ${leaderId} is the controller now` });
    }
  }

  onChange(change: ClusterChange, cluster: ClusterState): void {
    this.#brokers = cluster.brokers;
    this.#appliedIndex = cluster.appliedIndex;
    const movingBefore = this.#troubles.moving;
    const changes = this.#troubles.onChange(change, cluster.brokers);
    if (this.#beganIndex === null) return;
    for (const [id, { before, after }] of change.changedBrokers) this.#onBroker(id, before, after);
    this.#onLosses(changes);
    this.#onMoves(movingBefore);
    for (const name of change.createdTopics.values()) this.#tell({ kind: 'topic-created', text: `topic ${name} was created` });
    for (const { name } of change.deletedTopics.values())
      this.#tell({ kind: 'topic-deleted', text: `topic ${name} was deleted` });
    for (const one of settingsChanges(change, cluster, this.#options.isSecret)) this.#tell(one);
    for (const brokerId of changes.restored) {
      const text = this.#troubles.hasMissing
        ? `all replicas of broker ${brokerId} are in sync again`
        : 'all replicas are in sync again';
      this.#tell({ kind: 'isr-restored', cause: causeOf(brokerId), brokerId, text });
    }
  }

  #onBroker(brokerId: number, before: BrokerState | null, after: BrokerState | null): void {
    const tell = (kind: Happening['kind'], what: string): void =>
      this.#tell({ kind, cause: causeOf(brokerId), brokerId, text: `broker ${brokerId} ${what}` });
    if (after === null) return tell('broker-removed', 'is no longer part of the cluster');
    if (before === null) return tell('broker-registered', 'has joined the cluster');
    if (!before.fenced && after.fenced) return tell('broker-fenced', before.inControlledShutdown ? 'has stopped' : 'is gone');
    const wasGone = this.#told.some(({ event }) => event.kind === 'broker-fenced' && event.brokerId === brokerId);
    if (before.fenced && !after.fenced) tell('broker-unfenced', wasGone ? 'is back' : 'has started');
  }

  #onLosses({ moved, shrunk, offline, online }: PartitionUpdate): void {
    for (const { from: brokerId, cause, count } of moved) {
      const text = (n: number): string => `${n === 1 ? '1 leader' : `${n} leaders`} moved from broker ${brokerId}`;
      this.#tell({ kind: 'leaders-moved', cause: causeOf(cause), brokerId, count, text });
    }
    for (const [brokerId, count] of shrunk) {
      const text = (n: number): string => `${amount(n)} with fewer replicas in sync`;
      this.#tell({ kind: 'isr-shrunk', cause: causeOf(brokerId), brokerId, count, text });
    }
    for (const [brokerId, count] of offline) {
      const text = (n: number): string => `${amount(n)} without a leader`;
      this.#tell({ kind: 'partitions-offline', cause: causeOf(brokerId), brokerId, count, text });
    }
    for (const brokerId of online) {
      const text = `${this.#troubles.hasLeaderless ? 'each of these partitions' : 'every partition'} has a leader again`;
      this.#tell({ kind: 'partitions-online', cause: causeOf(brokerId), text });
    }
  }

  #onMoves(before: number): void {
    const { moving } = this.#troubles;
    const more = moving - before;
    const text = (n: number): string => `${amount(n)} on the way to other brokers`;
    if (more > 0) this.#tell({ kind: 'moves-begun', cause: movesCause, count: more, text });
    if (before > 0 && moving === 0) {
      this.#tell({ kind: 'moves-done', cause: movesCause, text: 'all moved partitions have arrived' });
    }
  }

  #tell({ kind, text, cause = '', brokerId = null, count }: ChangeFeed): void {
    const at = this.#options.wallMs();
    const common = { kind, cause, brokerId, lastAt: at, isBroken: this.#isBroken(cause), index: this.#appliedIndex };
    const last = count === undefined ? -1 : this.#told.findLastIndex(({ happening }) => isOneBreath(happening, common));
    const earlier = this.#told[last];
    const total = (earlier?.happening.count ?? 0) + (count ?? 0);
    const sentence = typeof text === 'string' ? text : text(total);
    const isSign = kind === 'broker-fenced' || kind === 'controller-lost';
    const firstSignAt = isSign ? this.#firstSignOf(brokerId) : null;
    const happening: Happening =
      earlier === undefined
        ? { ...common, at, firstSignAt, count: count ?? null, text: sentence }
        : { ...earlier.happening, lastAt: at, isBroken: common.isBroken, count: total, text: sentence };
    const told = this.#place(happening, earlier?.event.id ?? this.#nextId++);
    if (earlier === undefined) this.#told.push(told);
    else this.#told[last] = told;
    if (this.#told.length > maxEvents) this.#told.shift();
    this.#options.onEvent(told.event);
  }

  #place(happening: Happening, id: number): Told {
    const { kind, at, brokerId, count, text } = happening;
    return { happening, event: { id, at, kind, ...this.#incidents.place(happening), brokerId, count, text } };
  }

  #isBroken(cause: string): boolean {
    if (cause === movesCause) return this.#troubles.moving > 0;
    const id = Number(cause.slice(causeOf('').length));
    if (cause === '') return false;
    return this.#brokers.get(id)?.fenced !== false || this.#lostControllerId === id || this.#troubles.isMissingSome(id);
  }

  /** The controller needs some time to be sure that a broker is gone; the incident began when it fell silent. */
  #firstSignOf(brokerId: number | null): number | null {
    const since = brokerId === null ? null : this.#options.silentSince(brokerId);
    return since !== null && this.#options.wallMs() - since < maxDoubtMs ? since : null;
  }
}

const movesCause = 'moves';

function causeOf(brokerId: number | string): string {
  return `broker ${brokerId}`;
}

function isOneBreath(
  earlier: Happening,
  { kind, cause, brokerId, lastAt }: Pick<Happening, 'kind' | 'cause' | 'brokerId' | 'lastAt'>,
): boolean {
  const isSame = earlier.kind === kind && earlier.cause === cause && earlier.brokerId === brokerId;
  return isSame && earlier.count !== null && lastAt - earlier.lastAt <= breathMs;
}

function amount(count: number): string {
  return count === 1 ? '1 partition' : `${count} partitions`;
}
