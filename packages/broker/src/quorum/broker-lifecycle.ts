/**
 * A broker's life in the cluster: register, catch up, be unfenced, beat, and at the end be relieved of its leaderships.
 *
 * Each start of the process is another incarnation with another broker epoch. A heartbeat that is answered with
 * STALE_BROKER_EPOCH or BROKER_ID_NOT_REGISTERED means that the controller forgot this one: it registers again. Timing is
 * monotonic; the controller's session for this broker is several heartbeats long, so one lost beat costs nothing.
 *
 * A process that stood still for longer than that may have been replaced. It is out of the cluster until a controller has said
 * that it is not, and while another process has its id: it takes no records then, because nobody would ever read them.
 */
import { buggify, sometimes } from '@jackdaw/base';
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import {
  ErrorCode,
  errorName,
  type BrokerHeartbeatRequest,
  type BrokerHeartbeatRequestDraft,
  type BrokerHeartbeatResponse,
  type BrokerRegistrationRequestDraft,
} from '@jackdaw/protocol';
import type { ControllerClient } from './controller-client.ts';
import { controllerApis } from './controller-apis.ts';
import type { MetadataState } from './metadata-state.ts';
import { NodeIdTakenError } from './own-id.ts';

/** What a heartbeat says of this broker's load. */
export type LoadReport = Pick<
  BrokerHeartbeatRequestDraft,
  'diskTotalBytes' | 'diskFreeBytes' | 'produceP99Ms' | 'partitionSizes'
>;

type PartitionId = BrokerHeartbeatResponse['wantsLogPositions'][number];

/** Log directories that the controller has to know of, by their ids. */
export interface DirectoryStates {
  /** Those that have failed since this process registered. */
  readonly offline: readonly string[];
  /** Those that take no new replicas (KIP-1066). */
  readonly cordoned: readonly string[];
}

export interface BrokerLifecycleOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly controller: ControllerClient;
  readonly metadata: MetadataState;
  readonly registration: () => BrokerRegistrationRequestDraft;
  /** What the next heartbeat says about load; `withSizes` when the controller has asked for those of partitions. */
  readonly load: (withSizes: boolean) => LoadReport;
  readonly directories: () => DirectoryStates;
  readonly recovery: { readonly recoveryFlags: number; readonly hasJustRestarted: boolean };
  /** Returns null if the position cannot be reported yet; the controller then asks again. */
  readonly logPosition: (partition: PartitionId) => BrokerHeartbeatRequest['logPositions'][number] | null;
  /** `broker.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `broker.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  readonly onRegistered: (brokerEpoch: number) => void;
  readonly onUnfenced: () => void;
  readonly onFenced: () => void;
  /** The controller does not know this process any more: it registers anew. */
  readonly onForgotten: () => void;
  /** The controller says that another process has this broker's id. */
  readonly onDuplicate: () => void;
  readonly onFailure: (what: string, error: unknown) => void;
  /** The cluster refuses this broker for good: a duplicate id that lives, another cluster. The broker must stop. */
  readonly onRefused: (error: Error) => void;
}

/** How a broker's wish to be relieved of its leaderships ended: nobody answers it when a majority of the voters is gone. */
export type ShutDownOutcome = 'letGo' | 'noQuorum' | 'notLetGo';

type Phase = 'starting' | 'registered' | 'active' | 'shuttingDown' | 'stopped';

/** Pause before a failed registration is tried again. */
const retryMs = 100;
/** So often the end of another process with the id is waited for with that pause, and then with a longer one. */
const eagerRetries = 20;
const patientRetryMs = 1_000;
/** A process may be late with its heartbeat by so much before anybody takes its connections for dead, or its session for over. */
const maxStallMs = 3_000;
/** How often a broker that waits for something asks again: to be unfenced, to be let go. */
const eagerBeatMs = 50;
/** The heartbeat interval soon after a restart, when elections may be waiting for this broker's log positions. */
const recoveryIntervalMs = 250;

export class BrokerLifecycle {
  readonly #options: BrokerLifecycleOptions;
  #phase: Phase = 'starting';
  #brokerEpoch = -1;
  #timer: Timer | null = null;
  #isBeating = false;
  /** The controller has asked for the sizes of partitions. */
  #wantsSizes = false;
  #requestedPositions: readonly PartitionId[] = [];
  /** When the last heartbeat that was answered was sent, monotonic ms; null while there was none. */
  #answeredMs: number | null = null;
  #endShutDown: ((outcome: ShutDownOutcome) => void) | null = null;
  /** What the controller has answered to. */
  #toldDirectories: DirectoryStates = { offline: [], cordoned: [] };
  /** Monotonic ms until which a duplicate of this id is given time to expire. */
  #duplicateUntilMs = Number.POSITIVE_INFINITY;
  #duplicateAnswers = 0;
  #hasServed = false;
  /** The controller has taken this process out of the cluster. */
  #isOut = false;
  #isIdTaken = false;
  readonly #stallMs: number;
  /** Monotonic ms at which the next heartbeat is to leave; null while none is planned. */
  #nextBeatMs: number | null = null;
  /** This process stood still, and no controller has answered since: monotonic ms until which one is waited for. */
  #unsureUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options;
    this.#stallMs = Math.min(maxStallMs, options.sessionTimeoutMs / 2);
  }

  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** Whether the controller knows that the directory has failed. */
  hasTold(offlineDirectoryId: string): boolean {
    return this.#toldDirectories.offline.includes(offlineDirectoryId);
  }

  /** `broker.session.timeout.ms` */
  get sessionTimeoutMs(): number {
    return this.#options.sessionTimeoutMs;
  }

  /**
   * Whether no controller has answered for so long that this broker may have been fenced, and its partitions may be led by
   * others (A26). By its own clock it learns that before a controller that still counts its session.
   */
  get isOutOfTouch(): boolean {
    if (this.#answeredMs === null) return false;
    return this.#options.clock.monotonicMs() - this.#answeredMs > this.#options.sessionTimeoutMs;
  }

  /** Registered, and not fenced. */
  get isIn(): boolean {
    return this.#phase === 'active' || this.#phase === 'shuttingDown' || this.#phase === 'stopped';
  }

  /** Why no records may be taken here, although this broker may not have heard yet that others lead; null: they may. */
  get whyOut(): string | null {
    if (this.#isIdTaken) return `another process is broker ${this.#options.nodeId} now`;
    if (this.#isOut) return 'the controller has taken this broker out of the cluster';
    const nowMs = this.#options.clock.monotonicMs();
    const isStalled = this.#isLate(nowMs);
    return isStalled || nowMs < this.#unsureUntilMs ? 'this process stood still, and may have been replaced' : null;
  }

  /** Another living process has this node's id, or it has ended. */
  onIdTaken(isTaken: boolean): void {
    this.#isIdTaken = isTaken;
  }

  start(): void {
    // A process that was killed leaves a session behind that blocks its own id until it ends (E13).
    this.#duplicateUntilMs = this.#options.clock.monotonicMs() + 2 * this.#options.sessionTimeoutMs;
    void this.#register();
  }

  /** The stream to the controller broke: beat as soon as there is another, long before the grace for it ends. */
  beatSoon(): void {
    if (this.#phase === 'registered' || this.#phase === 'active') this.#schedule(eagerBeatMs);
  }

  /** A log directory has failed, or takes no more replicas, or takes them again: the controller hears of it at once. */
  onDirectoriesChanged(): void {
    if (this.#phase === 'starting' || this.#phase === 'stopped' || this.#isBeating || !this.#hasChanges()) return;
    this.#schedule(0);
  }

  #hasChanges(): boolean {
    return !isSameState(this.#toldDirectories, this.#directories());
  }

  /** What is cordoned may have been changed at run time: it is told when the metadata is as new as the registration. */
  #directories(): DirectoryStates {
    const { offline, cordoned } = this.#options.directories();
    return { offline, cordoned: this.#isCaughtUp() ? cordoned : this.#toldDirectories.cordoned };
  }

  #isCaughtUp(): boolean {
    return this.#brokerEpoch >= 0 && this.#options.metadata.image.appliedIndex >= this.#brokerEpoch;
  }

  /**
   * Asks to be relieved of all leaderships; resolves when the controller lets go, after `timeoutMs` (F12), or when
   * {@link onQuorumGone} or {@link stop} says that there is nothing to wait for any more.
   */
  async shutDown(timeoutMs: number): Promise<ShutDownOutcome> {
    if (this.#phase !== 'active' && this.#phase !== 'registered') {
      this.stop();
      return 'notLetGo';
    }
    this.#phase = 'shuttingDown';
    const outcome = await new Promise<ShutDownOutcome>((resolve) => {
      const patienceMs = buggify('broker: impatient stop') ? 1 : timeoutMs;
      const timer = this.#options.timers.setTimer(patienceMs, () => {
        sometimes('broker: stops although it was not let go');
        resolve('notLetGo');
      });
      this.#endShutDown = (one) => {
        timer.cancel();
        resolve(one);
      };
      this.#schedule(0);
    });
    this.stop();
    return outcome;
  }

  /**
   * There can be no controller before other voters start. When a whole cluster stops, its last nodes would wait in vain
   * for one: whoever starts first finds their leaderships as they are.
   */
  onQuorumGone(): void {
    if (this.#phase !== 'shuttingDown') return;
    sometimes('broker: stops after a majority of the voters');
    this.#endShutDown?.('noQuorum');
  }

  stop(): void {
    this.#phase = 'stopped';
    this.#timer?.cancel();
    this.#endShutDown?.('notLetGo');
  }

  async #register(): Promise<void> {
    if (this.#phase === 'stopped') return;
    this.#phase = 'starting';
    try {
      const timeoutMs = this.#options.sessionTimeoutMs / 2;
      const response = await this.#options.controller.call(
        controllerApis.brokerRegistration,
        this.#options.registration(),
        timeoutMs,
      );
      if (this.#isStopped()) return;
      if (response.errorCode === ErrorCode.NONE) this.#onRegistered(response.brokerEpoch);
      else this.#onRegistrationRefused(response.errorCode);
    } catch (error) {
      if (this.#isStopped()) return;
      this.#options.onFailure('register', error);
      this.#retryRegistration();
    }
  }

  #onRegistered(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch;
    this.#toldDirectories = { offline: [], cordoned: [] };
    this.#phase = 'registered';
    this.#duplicateAnswers = 0;
    this.#options.onRegistered(brokerEpoch);
    this.#schedule(0);
  }

  #onRegistrationRefused(errorCode: number): void {
    const { nodeId } = this.#options;
    const isDuplicate = errorCode === ErrorCode.DUPLICATE_BROKER_REGISTRATION;
    const error = isDuplicate
      ? new NodeIdTakenError(nodeId, null)
      : new Error(`the controller refused the registration of broker ${nodeId}: ${errorName(errorCode)}`);
    // One that has served has records that others may lack: it waits until it may come back.
    const mayPass = isDuplicate
      ? this.#hasServed || this.#options.clock.monotonicMs() < this.#duplicateUntilMs
      : errorCode !== ErrorCode.INCONSISTENT_CLUSTER_ID;
    if (!mayPass) {
      this.stop();
      this.#options.onRefused(error);
      return;
    }
    if (isDuplicate) {
      sometimes('broker: registration waits for the end of a former session');
      this.#duplicateAnswers++;
      this.#options.onDuplicate();
    }
    this.#options.onFailure('register', error);
    this.#retryRegistration();
  }

  #retryRegistration(): void {
    this.#timer?.cancel();
    const delayMs = this.#duplicateAnswers > eagerRetries ? patientRetryMs : retryMs;
    this.#timer = this.#options.timers.setTimer(delayMs, () => void this.#register());
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    this.#nextBeatMs = this.#options.clock.monotonicMs() + delayMs;
    this.#timer = this.#options.timers.setTimer(delayMs, () => void this.#beat());
  }

  async #beat(): Promise<void> {
    if (this.#isBeating || this.#isStopped()) {
      // The answer to the one under way plans the next.
      this.#nextBeatMs = null;
      return;
    }
    this.#isBeating = true;
    const sentMs = this.#options.clock.monotonicMs();
    this.#noteStall(sentMs);
    const states = this.#directories();
    try {
      const response = await this.#options.controller.call(
        controllerApis.brokerHeartbeat,
        {
          brokerId: this.#options.nodeId,
          brokerEpoch: this.#brokerEpoch,
          currentMetadataOffset: this.#options.metadata.image.appliedIndex,
          wantFence: false,
          wantShutDown: this.#phase === 'shuttingDown',
          offlineLogDirs: [...states.offline],
          cordonedLogDirs: this.#isCaughtUp() ? [...states.cordoned] : null,
          recoveryFlags: this.#options.recovery.recoveryFlags,
          logPositions: this.#requestedPositions.flatMap((partition) => this.#options.logPosition(partition) ?? []),
          ...this.#options.load(this.#wantsSizes),
        },
        Math.max(this.#options.sessionTimeoutMs / 2, this.#options.heartbeatIntervalMs),
      );
      this.#isBeating = false;
      this.#answeredMs = sentMs;
      this.#unsureUntilMs = Number.NEGATIVE_INFINITY;
      this.#toldDirectories = states;
      if (!this.#isStopped()) this.#onBeat(response);
    } catch (error) {
      this.#isBeating = false;
      // What a stop gives up ends with an error, too, which is nobody's failure.
      if (this.#isStopped()) return;
      this.#options.onFailure('heartbeat', error);
      this.#schedule(eagerBeatMs);
    }
  }

  /** Without a controller for a whole session, who can be served is served, as by a broker that did not stand still (A26). */
  #noteStall(nowMs: number): void {
    const isLate = this.#isLate(nowMs);
    this.#nextBeatMs = null;
    if (!isLate) return;
    sometimes('broker: a process that stood still asks whether it was replaced');
    this.#unsureUntilMs = nowMs + this.#options.sessionTimeoutMs;
  }

  #isLate(nowMs: number): boolean {
    return this.#hasServed && this.#nextBeatMs !== null && nowMs - this.#nextBeatMs > this.#stallMs;
  }

  #onBeat(response: BrokerHeartbeatResponse): void {
    this.#wantsSizes = response.wantsPartitionSizes;
    this.#requestedPositions = response.wantsLogPositions;
    if (response.errorCode === ErrorCode.STALE_BROKER_EPOCH || response.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED) {
      if (this.#phase !== 'shuttingDown') sometimes('broker: registers anew because its registration is old');
      if (this.#phase === 'shuttingDown') this.#endShutDown?.('letGo');
      else {
        this.#isOut = true;
        this.#options.onForgotten();
        void this.#register();
      }
      return;
    }
    if (response.shouldShutDown) this.#endShutDown?.('letGo');
    if (this.#phase === 'registered' && response.errorCode === ErrorCode.NONE && !response.isFenced) {
      this.#phase = 'active';
      this.#isOut = false;
      this.#hasServed = true;
      this.#options.onUnfenced();
    } else if (this.#phase === 'active' && response.isFenced) {
      this.#phase = 'registered';
      this.#isOut = true;
      this.#options.onFenced();
    }
    this.#schedule(this.#nextHeartbeatDelayMs());
  }

  #nextHeartbeatDelayMs(): number {
    const { heartbeatIntervalMs, recovery } = this.#options;
    if (this.#hasChanges()) return 0;
    if (this.#phase !== 'active' || this.#wantsSizes || this.#requestedPositions.length > 0) return eagerBeatMs;
    return recovery.hasJustRestarted ? Math.min(heartbeatIntervalMs, recoveryIntervalMs) : heartbeatIntervalMs;
  }

  #isStopped(): boolean {
    return this.#phase === 'stopped';
  }
}

function isSameState(a: DirectoryStates, b: DirectoryStates): boolean {
  return isSameSet(a.offline, b.offline) && isSameSet(a.cordoned, b.cordoned);
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}
