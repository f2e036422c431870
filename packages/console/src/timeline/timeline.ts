/**
 * A state machine that turns metadata changes and controller elections into human-readable events.
 *
 * A failover is one incident, whose events are timed from the first sign of failure (`incidents.ts`). A burst of similar
 * changes, such as a hundred leader elections, is coalesced into one event, which is published again under the same id as it
 * grows. Events from before this broker started are imported from another broker.
 */
import type { BrokerState, ClusterState } from '@jackdaw/http';
import type { TimelineEvent } from '../contract.ts';
import type { ClusterChange, QuorumState } from '../host.ts';
import type { ClusterEvent } from './cluster-event.ts';
import { PartitionHealthTracker, type PartitionUpdate } from './partition-health.ts';
import { settingsChanges, type IsSecret } from './settings-changes.ts';
import { Incidents } from './incidents.ts';

export interface TimelineOptions {
  /** The broker that keeps this timeline. */
  readonly nodeId: number;
  readonly wallMs: () => number;
  /** Returns the time since which a broker has been unreachable from this one, or null if it is reachable or unknown. */
  readonly silentSince: (brokerId: number) => number | null;
  readonly isSecret: IsSecret;
  /** Called for each new or updated event. */
  readonly onEvent: (event: TimelineEvent) => void;
}

/** The maximum number of events retained. */
export const maxEvents = 1_000;
/** Changes of the same kind within this interval are coalesced into one event. */
const coalesceWindowMs = 500;
/** A connection loss older than this is considered unrelated to the broker's failure. */
const maxDetectionDelayMs = 30_000;
/** The controller fences a silent broker within this time of its own election. */
const maxFencingDelayMs = 20_000;
/** An election that takes longer than this was an outage of the quorum. */
const maxElectionMs = 5_000;
/** The tolerance for matching controller events, which brokers observe at different times. */
const quorumToleranceMs = 10_000;
/** The events that a broker's failure causes. Any of them can arrive first, and so begin the incident. */
const failureKinds: ReadonlySet<ClusterEvent['kind']> = new Set([
  'broker-fenced',
  'broker-sidelined',
  'controller-lost',
  'controller-elected',
  'leaders-moved',
  'isr-shrunk',
  'partitions-offline',
]);

type EventParams = Pick<ClusterEvent, 'kind'> & {
  readonly text: string | ((count: number) => string);
  readonly cause?: string;
  readonly brokerId?: number | null;
  readonly count?: number;
};

interface RecordedEvent {
  readonly happening: ClusterEvent;
  readonly event: TimelineEvent;
}

export class Timeline {
  readonly #options: TimelineOptions;
  readonly #partitionHealth = new PartitionHealthTracker();
  #recorded: RecordedEvent[] = [];
  /** The id of the next event. The ids up to `maxEvents` are reserved for older events imported from another broker. */
  #nextId = maxEvents + 1;
  #incidents = new Incidents();
  #brokers: ReadonlyMap<number, BrokerState> = new Map();
  #appliedIndex = 0;
  #controllerId: number | null = null;
  /** The previous controller, while there is no active one. */
  #lostControllerId: number | null = null;
  #beganIndex: number | null = null;
  #controllerLostAt = 0;
  /** The last outage of the quorum, during which no broker could be fenced. */
  #outage: { readonly from: number; readonly to: number } | null = null;
  /** The reassignments that have ended since none was in progress. */
  #endedMoves = { completed: 0, cancelled: 0 };
  /** The brokers that were reported offline before their fencing record arrived, with the time of the report. */
  readonly #reportedOfflineAt = new Map<number, number>();

  constructor(options: TimelineOptions) {
    this.#options = options;
  }

  /** Newest first. */
  get events(): readonly TimelineEvent[] {
    return this.#recorded.map(({ event }) => event).reverse();
  }

  /** The events to send to another broker, oldest first. */
  get happenings(): readonly ClusterEvent[] {
    return this.#recorded.map(({ happening }) => happening);
  }

  /** The metadata index at which this broker started recording events, or null before `begin`. */
  get beganIndex(): number | null {
    return this.#beganIndex;
  }

  /** Starts recording events. Earlier changes, such as those replayed at startup, update the state but produce no events. */
  begin(quorum: QuorumState): void {
    if (this.#beganIndex !== null) return;
    this.#beganIndex = this.#appliedIndex;
    this.#controllerId = quorum.leaderId;
  }

  /** Imports another broker's events, given oldest first. Only those from before this timeline began are kept. */
  importEvents(seen: readonly ClusterEvent[]): void {
    const own = this.#recorded;
    const isKnown = (one: ClusterEvent): boolean =>
      one.kind.startsWith('controller-') &&
      own.some(({ happening: { kind, brokerId, at } }) => {
        return kind === one.kind && brokerId === one.brokerId && Math.abs(at - one.at) < quorumToleranceMs;
      });
    const missed = seen.filter((one) => one.index <= (this.#beganIndex ?? 0) && !isKnown(one));
    const before = missed.slice(Math.max(0, missed.length + own.length - maxEvents));
    if (before.length === 0) return;
    // Regroup all events, because local events may continue an imported incident.
    this.#incidents = new Incidents();
    const firstId = maxEvents + 1 - before.length;
    const taken = before.map((happening, i) => this.#assignIncident(happening, firstId + i));
    const wasGone = new Set(before.flatMap(({ kind, brokerId }) => (kind === 'broker-fenced' ? [brokerId] : [])));
    const corrected = ({ happening }: RecordedEvent): ClusterEvent => {
      const isReturn = happening.kind === 'broker-unfenced' && wasGone.has(happening.brokerId);
      return isReturn ? { ...happening, text: `broker ${happening.brokerId} is back` } : happening;
    };
    this.#recorded = [...taken, ...own.map((one) => this.#assignIncident(corrected(one), one.event.id))];
    for (const { event } of this.#recorded) this.#options.onEvent(event);
  }

  onQuorum({ leaderId }: Pick<QuorumState, 'leaderId'>): void {
    if (this.#beganIndex === null || leaderId === this.#controllerId) return;
    const before = this.#controllerId ?? this.#lostControllerId;
    const { nodeId, wallMs } = this.#options;
    // This broker is evidently running, so it has lost its role because the other voters are silent.
    const hasSteppedDown = before === nodeId && (leaderId === null || this.#lostControllerId !== null);
    const cause = hasSteppedDown ? quorumCause : causeOf(before ?? leaderId ?? 0);
    if (leaderId === null) this.#controllerLostAt = wallMs();
    else if (this.#lostControllerId !== null && wallMs() - this.#controllerLostAt > maxElectionMs)
      this.#outage = { from: this.#controllerLostAt, to: wallMs() };
    this.#lostControllerId = leaderId === null ? before : null;
    this.#controllerId = leaderId;
    if (leaderId === null && hasSteppedDown) {
      const text = `broker ${nodeId} is no longer the controller; electing one needs a majority of the voters`;
      this.#record({ kind: 'controller-lost', cause, text });
    } else if (leaderId === null) {
      this.#record({
        kind: 'controller-lost',
        cause,
        brokerId: before,
        text: `the controller on broker ${before} is not responding`,
      });
    } else {
      this.#record({ kind: 'controller-elected', cause, brokerId: leaderId, text: `broker ${leaderId} is now the controller` });
    }
  }

  onChange(change: ClusterChange, cluster: ClusterState): void {
    this.#brokers = cluster.brokers;
    this.#appliedIndex = cluster.appliedIndex;
    const movingBefore = this.#partitionHealth.moving;
    const changes = this.#partitionHealth.onChange(change, cluster.brokers);
    if (this.#beganIndex === null) return;
    for (const [id, { before, after }] of change.changedBrokers) this.#onBroker(id, before, after);
    this.#reportOfflineLeaders(changes);
    this.#onLosses(changes);
    this.#onMoves(movingBefore, changes);
    for (const name of change.createdTopics.values()) this.#record({ kind: 'topic-created', text: `topic ${name} was created` });
    for (const { name } of change.deletedTopics.values())
      this.#record({ kind: 'topic-deleted', text: `topic ${name} was deleted` });
    for (const one of settingsChanges(change, cluster, this.#options.isSecret)) this.#record(one);
    for (const brokerId of changes.restored) {
      const text = this.#partitionHealth.hasMissing
        ? `all replicas of broker ${brokerId} are in sync again`
        : 'all replicas are in sync again';
      this.#record({ kind: 'isr-restored', cause: causeOf(brokerId), brokerId, text });
    }
  }

  #onBroker(brokerId: number, before: BrokerState | null, after: BrokerState | null): void {
    const record = (kind: ClusterEvent['kind'], what: string): void =>
      this.#record({ kind, cause: causeOf(brokerId), brokerId, text: `broker ${brokerId} ${what}` });
    if (after === null) return record('broker-removed', 'is no longer part of the cluster');
    if (before === null) return record('broker-registered', 'has joined the cluster');
    if (after.sideline?.sinceMs !== before.sideline?.sinceMs) {
      if (after.sideline) record('broker-sidelined', `is sidelined: ${after.sideline.detail}`);
      else record('broker-readmitted', 'is readmitted');
    }
    if (!before.fenced && after.fenced) {
      if (!this.#wasReportedOffline(brokerId))
        record('broker-fenced', before.inControlledShutdown ? 'has stopped' : 'is offline');
      this.#reportedOfflineAt.delete(brokerId);
      return;
    }
    const wasGone = this.#recorded.some(({ event }) => event.kind === 'broker-fenced' && event.brokerId === brokerId);
    if (before.fenced && !after.fenced) record('broker-unfenced', wasGone ? 'is back' : 'has started');
  }

  /**
   * The controller moves a failed broker's leaderships before it fences the broker, and the two can arrive in separate changes.
   * Report the failure with the first of them, so that it precedes its effects.
   */
  #reportOfflineLeaders({ moved, offline }: PartitionUpdate): void {
    const formerLeaders = [...moved.flatMap(({ from, cause }) => (from === cause ? [from] : [])), ...offline.keys()];
    for (const brokerId of formerLeaders) {
      const broker = this.#brokers.get(brokerId);
      if (broker === undefined || broker.fenced || broker.inControlledShutdown || broker.sideline) continue;
      if (this.#firstSignOf(brokerId) === null || this.#wasReportedOffline(brokerId)) continue;
      this.#reportedOfflineAt.set(brokerId, this.#options.wallMs());
      this.#record({ kind: 'broker-fenced', cause: causeOf(brokerId), brokerId, text: `broker ${brokerId} is offline` });
    }
  }

  #wasReportedOffline(brokerId: number): boolean {
    return this.#options.wallMs() - (this.#reportedOfflineAt.get(brokerId) ?? -Infinity) < maxDetectionDelayMs;
  }

  #onLosses({ moved, shrunk, offline, online }: PartitionUpdate): void {
    for (const { from: brokerId, cause, count } of moved) {
      const text = (n: number): string => `${n === 1 ? '1 leader' : `${n} leaders`} moved from broker ${brokerId}`;
      this.#record({ kind: 'leaders-moved', cause: causeOf(cause), brokerId, count, text });
    }
    for (const [brokerId, count] of shrunk) {
      const text = (n: number): string => `ISR shrank for ${amount(n)}`;
      this.#record({ kind: 'isr-shrunk', cause: causeOf(brokerId), brokerId, count, text });
    }
    for (const [brokerId, count] of offline) {
      const text = (n: number): string => `${amount(n)} without a leader`;
      this.#record({ kind: 'partitions-offline', cause: causeOf(brokerId), brokerId, count, text });
    }
    for (const brokerId of online) {
      const text = `${this.#partitionHealth.hasLeaderless ? 'each of these partitions' : 'every partition'} has a leader again`;
      this.#record({ kind: 'partitions-online', cause: causeOf(brokerId), text });
    }
  }

  #onMoves(before: number, { completedMoves, cancelledMoves }: PartitionUpdate): void {
    const { moving } = this.#partitionHealth;
    const more = moving - before;
    const text = (n: number): string => `reassigning ${amount(n)}`;
    if (more > 0) this.#record({ kind: 'moves-begun', cause: movesCause, count: more, text });
    this.#endedMoves.completed += completedMoves;
    this.#endedMoves.cancelled += cancelledMoves;
    if (before > 0 && moving === 0) {
      this.#record({ kind: 'moves-done', cause: movesCause, text: endedMovesText(this.#endedMoves) });
      this.#endedMoves = { completed: 0, cancelled: 0 };
    }
  }

  #record({ kind, text, cause = '', brokerId = null, count }: EventParams): void {
    const at = this.#options.wallMs();
    const common = { kind, cause, brokerId, lastAt: at, isBroken: this.#isBroken(cause), index: this.#appliedIndex };
    const last = count === undefined ? -1 : this.#recorded.findLastIndex(({ happening }) => canCoalesce(happening, common));
    const earlier = this.#recorded[last];
    const total = (earlier?.happening.count ?? 0) + (count ?? 0);
    const sentence = typeof text === 'string' ? text : text(total);
    const firstSignAt = failureKinds.has(kind) ? this.#firstSignOf(brokerOf(cause)) : null;
    const isTimeUnknown = kind === 'broker-fenced' && this.#isFencingLate(brokerOf(cause), firstSignAt);
    const happening: ClusterEvent =
      earlier === undefined
        ? { ...common, at, firstSignAt, count: count ?? null, text: sentence, ...(isTimeUnknown && { isTimeUnknown }) }
        : { ...earlier.happening, lastAt: at, isBroken: common.isBroken, count: total, text: sentence };
    const recorded = this.#assignIncident(happening, earlier?.event.id ?? this.#nextId++);
    if (earlier === undefined) this.#recorded.push(recorded);
    else this.#recorded[last] = recorded;
    if (this.#recorded.length > maxEvents) this.#recorded.shift();
    this.#options.onEvent(recorded.event);
  }

  #assignIncident(happening: ClusterEvent, id: number): RecordedEvent {
    const { kind, at, brokerId, count, text, isTimeUnknown } = happening;
    const event = { id, at, kind, ...this.#incidents.assign(happening), brokerId, count, text };
    return { happening, event: isTimeUnknown === true ? { ...event, isTimeUnknown } : event };
  }

  #isBroken(cause: string): boolean {
    if (cause === movesCause) return this.#partitionHealth.moving > 0;
    if (cause === quorumCause) return this.#controllerId === null;
    if (cause === '') return false;
    const id = brokerOf(cause);
    if (this.#brokers.get(id)?.sideline) return true;
    return this.#brokers.get(id)?.fenced !== false || this.#lostControllerId === id || this.#partitionHealth.isMissingSome(id);
  }

  /**
   * Returns when the connection to the broker broke. The incident starts then, because the controller detects a failure only
   * after a delay.
   */
  #firstSignOf(brokerId: number): number | null {
    const since = this.#options.silentSince(brokerId);
    const detectableUntil = this.#recentOutage?.from ?? this.#options.wallMs();
    return since !== null && detectableUntil - since < maxDetectionDelayMs ? since : null;
  }

  /**
   * Whether a broker may have failed long before this one learned of it. A broker that hung reads of its own fencing only when it
   * resumes, and a failure during an outage of the quorum is recorded only afterward.
   */
  #isFencingLate(brokerId: number, firstSignAt: number | null): boolean {
    return brokerId === this.#options.nodeId || (firstSignAt === null && this.#recentOutage !== null);
  }

  get #recentOutage(): { readonly from: number } | null {
    return this.#outage !== null && this.#options.wallMs() - this.#outage.to < maxFencingDelayMs ? this.#outage : null;
  }
}

const movesCause = 'moves';
const quorumCause = 'quorum';

function endedMovesText({ completed, cancelled }: { readonly completed: number; readonly cancelled: number }): string {
  if (cancelled === 0) return 'all reassignments have completed';
  const text = cancelled === 1 ? '1 reassignment was cancelled' : `${cancelled} reassignments were cancelled`;
  return completed === 0 ? text : `${text}, and ${completed} ${completed === 1 ? 'has' : 'have'} completed`;
}

function causeOf(brokerId: number | string): string {
  return `broker ${brokerId}`;
}

function brokerOf(cause: string): number {
  return Number(cause.slice(causeOf('').length));
}

function canCoalesce(
  earlier: ClusterEvent,
  { kind, cause, brokerId, lastAt }: Pick<ClusterEvent, 'kind' | 'cause' | 'brokerId' | 'lastAt'>,
): boolean {
  const isSame = earlier.kind === kind && earlier.cause === cause && earlier.brokerId === brokerId;
  return isSame && earlier.count !== null && lastAt - earlier.lastAt <= coalesceWindowMs;
}

function amount(count: number): string {
  return count === 1 ? '1 partition' : `${count} partitions`;
}
