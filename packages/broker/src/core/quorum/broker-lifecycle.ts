/**
 * A broker's lifecycle in the cluster: register, catch up, get unfenced, send heartbeats, and finally perform a controlled
 * shutdown.
 *
 * Each process start is a new incarnation with a new broker epoch. If a heartbeat returns STALE_BROKER_EPOCH or
 * BROKER_ID_NOT_REGISTERED, the controller has dropped the registration and the broker registers again. All timing is
 * monotonic. The session spans several heartbeats, so losing one is harmless.
 *
 * A process that was paused for too long may have been replaced. It rejects writes until a controller confirms its membership,
 * and also while another process has its id, because no consumer would ever read those records.
 */
import { buggify, sometimes } from '@jackdaw/base';
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import { isBelowMinLevel, supportsRememberedSettings, type HealthReport } from '@jackdaw/metadata';
import {
  ErrorCode,
  errorName,
  toErrorCode,
  type BrokerHeartbeatRequest,
  type BrokerHeartbeatRequestDraft,
  type BrokerHeartbeatResponse,
  type BrokerRegistrationRequestDraft,
} from '@jackdaw/protocol';
import type { ControllerClient } from './controller-client.ts';
import { controllerApis } from './controller-apis.ts';
import { DroppedSettingsError } from './dropped-settings.ts';
import type { MetadataState } from './metadata-state.ts';
import { NodeIdTakenError } from './node-id-guard.ts';

/** The load statistics in a heartbeat. */
export type LoadReport = Pick<
  BrokerHeartbeatRequestDraft,
  'diskTotalBytes' | 'diskFreeBytes' | 'produceP99Ms' | 'partitionSizes'
>;

type PartitionId = BrokerHeartbeatResponse['wantsLogPositions'][number];

/** The ids of the log directories whose state is reported to the controller. */
export interface DirectoryStates {
  /** The directories that have failed since this process registered. */
  readonly offline: readonly string[];
  /** The directories that accept no new replicas (KIP-1066). */
  readonly cordoned: readonly string[];
}

/** What a broker knows about its own health and that of its followers. */
export interface Sickness {
  readonly report: Partial<HealthReport>;
  /** Whether the disk keeps this node from applying committed metadata. */
  readonly isMetadataStale: boolean;
  /** Whether this node has known no quorum leader for so long that a controller may have sidelined it. */
  readonly isCutOff: boolean;
  /** Whether this process has just been paused, after the monotonic time `sinceMs`, for long enough to be sidelined. */
  wasSilentSince(sinceMs: number): boolean;
}

export interface BrokerLifecycleOptions {
  readonly sickness: Sickness;
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly controller: ControllerClient;
  readonly metadata: MetadataState;
  readonly registration: () => BrokerRegistrationRequestDraft;
  /** Returns the load for the next heartbeat. `withSizes` is set if the controller has asked for partition sizes. */
  readonly load: (withSizes: boolean) => LoadReport;
  readonly directories: () => DirectoryStates;
  readonly uncommittedTails: () => BrokerHeartbeatRequest['uncommittedTails'];
  readonly busyPartitions: () => BrokerHeartbeatRequest['busyPartitions'];
  /** Returns the brokers that this one has not reached yet (peer-probe.ts). */
  readonly unreachedBrokers: () => readonly NodeId[];
  readonly recovery: { readonly flags: () => number; readonly hasJustRestarted: () => boolean };
  /** Returns null if the position cannot be reported yet; the controller then asks again. */
  readonly logPosition: (partition: PartitionId) => BrokerHeartbeatRequest['logPositions'][number] | null;
  /** `broker.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number;
  /** `broker.session.timeout.ms` */
  readonly sessionTimeoutMs: number;
  readonly onRegistered: (brokerEpoch: number) => void;
  readonly onUnfenced: () => void;
  readonly onFenced: () => void;
  /** Called when the controller no longer recognizes this process, which then registers again. */
  readonly onRegistrationLost: () => void;
  /** Called when the controller reports that another process has this broker's id. */
  readonly onDuplicate: () => void;
  readonly onFailure: (what: string, error: unknown) => void;
  /** Called when the cluster permanently rejects this broker, for its id, its cluster id or its config. The broker must stop. */
  readonly onRejected: (error: Error) => void;
}

/** How a controlled shutdown ended: approved by the controller, skipped for lack of a quorum, or not approved in time. */
export type ShutDownOutcome = 'letGo' | 'noQuorum' | 'notLetGo';

type Phase = 'starting' | 'registered' | 'active' | 'shuttingDown' | 'stopped';

/** The backoff before retrying a failed registration. */
const retryMs = 100;
/** After this many duplicate-id rejections, the registration switches to the longer backoff. */
const fastRetries = 20;
const slowRetryMs = 1_000;
/** A heartbeat that is later than this means that the process was paused long enough to possibly have been replaced. */
const maxStallMs = 3_000;
/** The heartbeat interval while waiting to be unfenced or for a controlled shutdown. */
const fastHeartbeatMs = 50;
/** The heartbeat interval soon after a restart, when elections or /health/settled may be waiting for the next response. */
const recoveryIntervalMs = 250;

export class BrokerLifecycle {
  readonly #options: BrokerLifecycleOptions;
  #phase: Phase = 'starting';
  #brokerEpoch = -1;
  #timer: Timer | null = null;
  #isHeartbeatInFlight = false;
  #isAmending = false;
  /** The controller has asked for the sizes of partitions. */
  #wantsSizes = false;
  #requestedPositions: readonly PartitionId[] = [];
  /** The monotonic send time of the last heartbeat that got a response, or null if none has. */
  #lastAckedHeartbeatMs: number | null = null;
  #unreachedBy: readonly NodeId[] | null = null;
  #hasNews = false;
  #endShutDown: ((outcome: ShutDownOutcome) => void) | null = null;
  /** The directory states that the controller has acknowledged. */
  #reportedDirectories: DirectoryStates = { offline: [], cordoned: [] };
  /**
   * The monotonic time until which a registration that is rejected as a duplicate is retried. By then the session of a killed
   * predecessor has expired.
   */
  #duplicateUntilMs = Number.POSITIVE_INFINITY;
  #duplicateRejections = 0;
  #hasServed = false;
  /** True while the controller has fenced this process or dropped its registration. */
  #isOut = false;
  #isIdTaken = false;
  /** The verdict in the last heartbeat response. */
  #isSidelined = false;
  readonly #stallMs: number;
  /** The monotonic time of the next heartbeat, or null if none is scheduled. */
  #nextHeartbeatMs: number | null = null;
  /** After a process pause, writes are rejected until a controller responds or this monotonic deadline passes. */
  #unconfirmedUntilMs = Number.NEGATIVE_INFINITY;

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

  /** The brokers that have not connected to this one since it started. Once the list is empty, it stays empty. */
  get unreachedBy(): readonly NodeId[] {
    return this.#unreachedBy ?? [];
  }

  /** Whether the controller knows that the directory has failed. */
  hasReported(offlineDirectoryId: string): boolean {
    return this.#reportedDirectories.offline.includes(offlineDirectoryId);
  }

  /** The monotonic send time of the last heartbeat that got a response. */
  get lastAckedHeartbeatMs(): number {
    return this.#lastAckedHeartbeatMs ?? Number.NEGATIVE_INFINITY;
  }

  /** `broker.session.timeout.ms` */
  get sessionTimeoutMs(): number {
    return this.#options.sessionTimeoutMs;
  }

  /**
   * Whether the controller has been silent for so long that this broker may have been fenced and lost its leaderships (A26).
   * The time is measured from when the heartbeat was sent, so this becomes true before the controller's session expires.
   */
  get isOutOfTouch(): boolean {
    if (this.#lastAckedHeartbeatMs === null) return false;
    if (this.hasMissedVerdict) return true;
    return this.#options.clock.monotonicMs() - this.#lastAckedHeartbeatMs > this.#options.sessionTimeoutMs;
  }

  get isCutOff(): boolean {
    return this.#options.sickness.isCutOff;
  }

  get isMetadataStale(): boolean {
    return this.#options.sickness.isMetadataStale;
  }

  /** Whether this broker is sidelined and cannot apply metadata, so that it does not know which partitions it still leads. */
  get hasMissedVerdict(): boolean {
    return this.#isSidelined && this.isMetadataStale;
  }

  /** Whether a pause may have cost this broker its leaderships, and no controller has responded since. */
  get mayBeDeposed(): boolean {
    return this.#options.sickness.wasSilentSince(this.#isSidelined ? -Infinity : this.lastAckedHeartbeatMs);
  }

  /** Whether the broker is registered and not fenced. */
  get isUnfenced(): boolean {
    return this.#phase === 'active' || this.#phase === 'shuttingDown' || this.#phase === 'stopped';
  }

  /** The reason why this broker must reject writes even if it has not seen a leader change, or null if it may accept them. */
  get writeRejectionReason(): string | null {
    if (this.#isIdTaken) return `another process has taken over broker id ${this.#options.nodeId}`;
    if (this.#isOut) return 'the controller has fenced or unregistered this broker';
    if (this.hasMissedVerdict) return 'this broker is sidelined, and its disk hangs';
    const nowMs = this.#options.clock.monotonicMs();
    const isStalled = this.#isLate(nowMs);
    return isStalled || nowMs < this.#unconfirmedUntilMs ? 'this process was paused and may have been replaced' : null;
  }

  /** Records whether another running process has this node's id. */
  onIdTaken(isTaken: boolean): void {
    this.#isIdTaken = isTaken;
  }

  start(): void {
    // A killed process leaves a session behind, which blocks its id until it expires (E13).
    this.#duplicateUntilMs = this.#options.clock.monotonicMs() + 2 * this.#options.sessionTimeoutMs;
    void this.#register();
  }

  /** Sends a heartbeat soon. Called when the controller stream breaks, to reconnect well within the grace period. */
  heartbeatSoon(): void {
    if (this.#phase === 'registered' || this.#phase === 'active') this.#schedule(fastHeartbeatMs);
  }

  /** Sends a heartbeat immediately, because it has news that an election or a verdict may depend on. */
  reportNow(): void {
    this.#hasNews = true;
    this.onDirectoriesChanged();
  }

  /** Reports a failed, cordoned or uncordoned log directory to the controller immediately. */
  onDirectoriesChanged(): void {
    if (this.#phase === 'starting' || this.#phase === 'stopped' || this.#isHeartbeatInFlight || !this.#hasChanges()) return;
    // Check for a process pause first, because rescheduling the heartbeat would hide that it is overdue.
    this.#checkForPause(this.#options.clock.monotonicMs());
    this.#schedule(0);
  }

  #hasChanges(): boolean {
    return this.#hasNews || !isSameState(this.#reportedDirectories, this.#directories());
  }

  /**
   * Returns the states to report. Cordoning is a dynamic config, so changes are reported only once the metadata has caught up.
   */
  #directories(): DirectoryStates {
    const { offline, cordoned } = this.#options.directories();
    return { offline, cordoned: this.#isCaughtUp() ? cordoned : this.#reportedDirectories.cordoned };
  }

  #isCaughtUp(): boolean {
    return this.#brokerEpoch >= 0 && this.#options.metadata.image.appliedIndex >= this.#brokerEpoch;
  }

  /**
   * Requests a controlled shutdown. Resolves when the controller approves it, after `timeoutMs` (F12), or when {@link
   * onQuorumGone} or {@link stop} ends the wait.
   */
  async shutDown(timeoutMs: number): Promise<ShutDownOutcome> {
    if (this.#phase !== 'active' && this.#phase !== 'registered') {
      this.stop();
      return 'notLetGo';
    }
    this.#phase = 'shuttingDown';
    const outcome = await new Promise<ShutDownOutcome>((resolve) => {
      const waitMs = buggify('broker: impatient stop') ? 1 : timeoutMs;
      const timer = this.#options.timers.setTimer(waitMs, () => {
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
   * Ends a controlled shutdown, because no controller can be elected until more voters start. Otherwise the last nodes of a
   * stopping cluster would wait for the full timeout. Their leaderships stay unchanged until the cluster restarts.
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
    // Level 0 has no record, so the controller of an earlier release would accept this broker there.
    if (isBelowMinLevel(this.#options.metadata.image)) return this.#retryRegistration();
    try {
      const timeoutMs = this.#options.sessionTimeoutMs / 2;
      const response = await this.#options.controller.call(
        controllerApis.brokerRegistration,
        this.#options.registration(),
        timeoutMs,
      );
      if (this.#isStopped()) return;
      if (response.errorCode === ErrorCode.NONE) this.#onRegistered(response.brokerEpoch);
      else if (response.droppedSettings.length > 0) this.#onRefused(new DroppedSettingsError(response.droppedSettings));
      else this.#onRegistrationRejected(toErrorCode(response.errorCode));
    } catch (error) {
      if (this.#isStopped()) return;
      this.#options.onFailure('register', error);
      this.#retryRegistration();
    }
  }

  #onRegistered(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch;
    this.#reportedDirectories = { offline: [], cordoned: [] };
    this.#phase = 'registered';
    this.#duplicateRejections = 0;
    this.#options.onRegistered(brokerEpoch);
    this.#schedule(0);
  }

  #onRegistrationRejected(errorCode: ErrorCode): void {
    const { nodeId } = this.#options;
    const isDuplicate = errorCode === ErrorCode.DUPLICATE_BROKER_REGISTRATION;
    const error = isDuplicate
      ? new NodeIdTakenError(nodeId, null)
      : new Error(`the controller rejected the registration of broker ${nodeId}: ${errorName(errorCode)}`);
    // After a duplicate-id rejection, a broker that has already served clients keeps retrying instead of exiting, because it may
    // hold records that other brokers lack.
    const isRetriable = isDuplicate
      ? this.#hasServed || this.#options.clock.monotonicMs() < this.#duplicateUntilMs
      : errorCode !== ErrorCode.INCONSISTENT_CLUSTER_ID;
    if (!isRetriable) return this.#onRefused(error);
    if (isDuplicate) {
      sometimes('broker: registration waits for the end of a former session');
      this.#duplicateRejections++;
      this.#options.onDuplicate();
    }
    this.#options.onFailure('register', error);
    this.#retryRegistration();
  }

  #onRefused(error: Error): void {
    this.stop();
    this.#options.onRejected(error);
  }

  /** Repeats a registration from before `jackdaw.version` 8, which lacks the file's settings. The broker keeps its epoch. */
  async #reportFileSettings(): Promise<void> {
    const { metadata, nodeId, controller, sessionTimeoutMs } = this.#options;
    if (this.#isAmending || this.#phase !== 'active' || !supportsRememberedSettings(metadata.image)) return;
    const own = metadata.image.brokers.get(nodeId);
    if (own?.brokerEpoch !== this.#brokerEpoch || own.fileSettings !== null) return;
    this.#isAmending = true;
    try {
      const response = await controller.call(
        controllerApis.brokerRegistration,
        this.#options.registration(),
        sessionTimeoutMs / 2,
      );
      if (response.errorCode !== ErrorCode.NONE) throw new Error(errorName(response.errorCode));
    } catch (error) {
      if (!this.#isStopped()) this.#options.onFailure('report the config file', error);
    } finally {
      this.#isAmending = false;
    }
  }

  #retryRegistration(): void {
    this.#timer?.cancel();
    const delayMs = this.#duplicateRejections > fastRetries ? slowRetryMs : retryMs;
    this.#timer = this.#options.timers.setTimer(delayMs, () => void this.#register());
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    this.#nextHeartbeatMs = this.#options.clock.monotonicMs() + delayMs;
    this.#timer = this.#options.timers.setTimer(delayMs, () => void this.#sendHeartbeat());
  }

  async #sendHeartbeat(): Promise<void> {
    if (this.#isHeartbeatInFlight || this.#isStopped()) {
      // The response to the in-flight heartbeat schedules the next one.
      this.#nextHeartbeatMs = null;
      return;
    }
    this.#isHeartbeatInFlight = true;
    const sentMs = this.#options.clock.monotonicMs();
    this.#checkForPause(sentMs);
    const states = this.#directories();
    this.#hasNews = false;
    try {
      const response = await this.#options.controller.call(
        controllerApis.brokerHeartbeat,
        {
          brokerId: this.#options.nodeId,
          brokerEpoch: this.#brokerEpoch,
          currentMetadataOffset: this.#options.metadata.image.appliedIndex,
          // A broker that started without metadata has registered before it knew the level.
          wantFence: isBelowMinLevel(this.#options.metadata.image),
          wantShutDown: this.#phase === 'shuttingDown',
          offlineLogDirs: [...states.offline],
          cordonedLogDirs: this.#isCaughtUp() ? [...states.cordoned] : null,
          unreachedBrokers: [...this.#options.unreachedBrokers()],
          uncommittedTails: this.#options.uncommittedTails(),
          busyPartitions: this.#options.busyPartitions(),
          recoveryFlags: this.#options.recovery.flags(),
          logPositions: this.#requestedPositions.flatMap((partition) => this.#options.logPosition(partition) ?? []),
          ...this.#options.load(this.#wantsSizes),
          ...this.#options.sickness.report,
        },
        Math.max(this.#options.sessionTimeoutMs / 2, this.#options.heartbeatIntervalMs),
      );
      this.#isHeartbeatInFlight = false;
      this.#lastAckedHeartbeatMs = sentMs;
      this.#unconfirmedUntilMs = Number.NEGATIVE_INFINITY;
      this.#reportedDirectories = states;
      if (!this.#isStopped()) this.#onHeartbeatResponse(response);
    } catch (error) {
      this.#isHeartbeatInFlight = false;
      // Stopping also fails the in-flight request, which is not worth reporting.
      if (this.#isStopped()) return;
      this.#options.onFailure('heartbeat', error);
      this.#schedule(fastHeartbeatMs);
    }
  }

  /**
   * Detects a process pause. If no controller responds for a whole session afterwards, the broker resumes serving anyway (A26).
   */
  #checkForPause(nowMs: number): void {
    const isLate = this.#isLate(nowMs);
    this.#nextHeartbeatMs = null;
    if (!isLate) return;
    sometimes('broker: a paused process checks whether it was replaced');
    this.#unconfirmedUntilMs = nowMs + this.#options.sessionTimeoutMs;
  }

  #isLate(nowMs: number): boolean {
    return this.#hasServed && this.#nextHeartbeatMs !== null && nowMs - this.#nextHeartbeatMs > this.#stallMs;
  }

  #onHeartbeatResponse(response: BrokerHeartbeatResponse): void {
    this.#isSidelined = response.isSidelined;
    this.#wantsSizes = response.wantsPartitionSizes;
    this.#requestedPositions = response.wantsLogPositions;
    if (response.errorCode === ErrorCode.STALE_BROKER_EPOCH || response.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED) {
      if (this.#phase !== 'shuttingDown') sometimes('broker: registers again after a stale broker epoch');
      if (this.#phase === 'shuttingDown') this.#endShutDown?.('letGo');
      else {
        this.#isOut = true;
        this.#options.onRegistrationLost();
        void this.#register();
      }
      return;
    }
    const isServing = response.errorCode === ErrorCode.NONE && !response.isFenced;
    if (isServing && this.#unreachedBy?.length !== 0) this.#unreachedBy = response.unreachedBy;
    if (response.shouldShutDown) this.#endShutDown?.('letGo');
    if (this.#phase === 'registered' && isServing) {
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
    void this.#reportFileSettings();
  }

  #nextHeartbeatDelayMs(): number {
    const { heartbeatIntervalMs, recovery } = this.#options;
    if (this.#hasChanges()) return 0;
    if (this.#phase === 'registered' && this.hasMissedVerdict) return Math.min(heartbeatIntervalMs, recoveryIntervalMs);
    if (this.#phase !== 'active' || this.#wantsSizes || this.#requestedPositions.length > 0) return fastHeartbeatMs;
    const isUrgent = recovery.hasJustRestarted() || this.unreachedBy.length > 0;
    return isUrgent ? Math.min(heartbeatIntervalMs, recoveryIntervalMs) : heartbeatIntervalMs;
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
