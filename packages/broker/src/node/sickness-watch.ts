/**
 * This node's part in sidelining. It collects the evidence that heartbeats carry to the controller, and steps aside when it is
 * the sick one: it gives up the quorum's leadership, and turns clients away while it cannot learn of new partition leaders.
 */
import { during, setRepeating, sometimes, type Timer } from '@jackdaw/base';
import type { LogManager } from '@jackdaw/log';
import { noFaults, sidelineSettings, type HealthReport, type SidelineSettings } from '@jackdaw/metadata';
import { lagWindowMs, type LagMonitor } from '@jackdaw/replication';
import type { ClientListeners } from '../core/net/client-listeners.ts';
import type { BrokerLifecycle, Sickness } from '../core/quorum/broker-lifecycle.ts';
import { MetadataStall } from '../core/quorum/metadata-stall.ts';
import { FsyncTimes } from '../core/storage/fsync-times.ts';
import { FullDisks } from '../core/storage/full-disks.ts';
import { PauseWatch } from '../runtime/time/pause-watch.ts';
import type { NodeEnvironment } from './environment.ts';
import type { NodeCore } from './node-core.ts';

export interface SicknessWatchOptions {
  readonly environment: NodeEnvironment;
  readonly core: NodeCore;
  readonly logManager: LogManager;
  readonly lagMonitor: LagMonitor;
  readonly listeners: ClientListeners;
  readonly lifecycle: () => BrokerLifecycle;
  /** Called about once per second, with the mean time by which the event loop delayed this watch's timer. */
  readonly onWindow: (loopDelayMs: number) => void;
  /** Called about once per second for each full log directory. */
  readonly onDiskFull: (path: string) => void;
}

const tickMs = 250;
/** After this long without storing committed metadata, a node no longer acts on its image. */
const staleAfterMs = 1_000;
/** A pause of this length, plus the intervals of the timers that measure it, can make the controller find this broker silent. */
const deposingPauseMs = 1_000;
/** How long the peers have to catch up, and the controller to respond, after this process was paused. */
const afterPauseMs = 3_000;
/** A leadership transfer blocks metadata changes for up to an election timeout, so a failed one is not repeated at once. */
const handOverBackoffMs = 3_000;
const overloadedShare = 0.8;

export class SicknessWatch implements Sickness {
  readonly #options: SicknessWatchOptions;
  readonly #pauses: PauseWatch;
  readonly #fsyncTimes: FsyncTimes;
  readonly #fullDisks: FullDisks;
  readonly #stall = new MetadataStall();
  #report: HealthReport = noFaults;
  #hadFindings = false;
  #stalledMs = 0;
  #leaderlessTicks = 0;
  #ticks = 0;
  #lastLoad = { loopBusyMs: 0, loopIdleMs: 0 };
  #loopBusyShare = 0;
  #windowStartMs = 0;
  #handedOverMs = Number.NEGATIVE_INFINITY;
  #isSuspended = false;
  /** Whether the controller sidelines brokers by itself. */
  #isEnabled = false;
  #silenceVerdictMs = Number.POSITIVE_INFINITY;
  #timer: Timer | null = null;

  constructor(options: SicknessWatchOptions) {
    this.#options = options;
    this.#pauses = new PauseWatch(options.environment.platform.clock, tickMs);
    this.#fsyncTimes = new FsyncTimes(options.environment.disks);
    this.#fullDisks = new FullDisks(options.environment.log, options.onDiskFull);
  }

  get report(): HealthReport {
    return { ...this.#report, metadataStallMs: Math.min(Math.round(this.#stalledMs), 2 ** 31 - 1) };
  }

  /** The evidence of the last window. */
  get latest(): HealthReport {
    return this.#report;
  }

  get loopBusyShare(): number {
    return this.#loopBusyShare;
  }

  spaceOf(path: string): ReturnType<FullDisks['spaceOf']> {
    return this.#fullDisks.spaceOf(path);
  }

  get isMetadataStale(): boolean {
    return this.#stalledMs >= staleAfterMs;
  }

  get isCutOff(): boolean {
    return this.#isEnabled && this.#leaderlessTicks * tickMs >= this.#silenceVerdictMs;
  }

  /** The length of a pause that has just ended, or 0. */
  get recentPauseMs(): number {
    return this.#pauses.longestSince(this.#nowMs() - afterPauseMs);
  }

  wasSilentSince(sinceMs: number): boolean {
    return this.#isEnabled && this.#pauses.longestSince(Math.max(sinceMs, this.#nowMs() - afterPauseMs)) >= deposingPauseMs;
  }

  start(): void {
    const { core, environment } = this.#options;
    const { scheduler, clock } = environment.platform;
    const startedMs = clock.wallMs();
    // Every node logs a new verdict, because a controller that sidelines itself may never learn that the verdict was committed.
    core.metadata.subscribe(({ changedBrokers }) => {
      for (const { brokerId, before, after } of changedBrokers.values()) {
        const sideline = after?.sideline ?? null;
        if (sideline === null || sideline.reason === before?.sideline?.reason || sideline.sinceMs < startedMs) continue;
        environment.log.warn({ brokerId, reason: sideline.reason }, `broker ${brokerId} sidelined: ${sideline.detail}`);
      }
    });
    this.#windowStartMs = this.#nowMs();
    this.#timer = setRepeating(scheduler, tickMs, () => during('sickness check', () => this.#tick()));
  }

  close(): void {
    this.#timer?.cancel();
    this.#isEnabled = false;
  }

  #nowMs(): number {
    return this.#options.environment.platform.clock.monotonicMs();
  }

  #tick(): void {
    const { environment, core, lagMonitor, lifecycle } = this.#options;
    const { lastIndex, commitIndex, appliedIndex, leaderId } = core.quorum.status;
    const settings = sidelineSettings(environment.config.view);
    this.#isEnabled = settings.isAutomatic;
    this.#silenceVerdictMs = settings.silenceVerdictMs;
    this.#leaderlessTicks = leaderId === null ? this.#leaderlessTicks + 1 : 0;
    const pauseMs = this.#pauses.tick();
    if (pauseMs > 0) lagMonitor.discardWindow();
    if (pauseMs >= deposingPauseMs) lifecycle().reportNow();
    // After a pause, a write that has long finished may still be waiting for its callback.
    if (pauseMs === 0) {
      const { writingMs } = core.quorum;
      this.#stalledMs = this.#stall.measure({ lastIndex, commitIndex, appliedIndex, writingMs }, this.#nowMs());
    }
    if (++this.#ticks % (lagWindowMs / tickMs) === 0) this.#closeWindow(settings);
    if (leaderId === environment.config.nodeId) this.#maybeHandOver(settings);
    this.#updateListeners();
  }

  #closeWindow({ lagMs, diskLagMs }: SidelineSettings): void {
    const { environment, core, logManager, lagMonitor, lifecycle } = this.#options;
    const load = environment.platform.loop?.load() ?? this.#lastLoad;
    const busyMs = load.loopBusyMs - this.#lastLoad.loopBusyMs;
    this.#loopBusyShare = busyMs / Math.max(1, busyMs + load.loopIdleMs - this.#lastLoad.loopIdleMs);
    const isOverloaded = this.#loopBusyShare > overloadedShare;
    this.#lastLoad = load;
    const laggingReplicas = lagMonitor.closeWindow({ nowMs: this.#nowMs(), lagMs, diskLagMs, isOverloaded });
    const directories = logManager.directories.filter(({ isOffline }) => !isOffline);
    const isDiskSuspect = core.metadata.image.brokers.get(environment.config.nodeId)?.sideline?.reason === 'disk';
    const space = this.#fullDisks.check(directories, isDiskSuspect);
    const paths = directories.map(({ path }) => path);
    const fsyncs = this.#fsyncTimes.closeWindow(paths);
    if (isDiskSuspect) this.#fsyncTimes.probeIdle(paths);
    this.#report = { ...this.#report, ...space, ...fsyncs, laggingReplicas };
    const hasDiskFindings = space.fullLogDir !== '' || space.isLowOnSpace || fsyncs.fsyncMs >= diskLagMs;
    const hasFindings = laggingReplicas.length > 0 || hasDiskFindings || this.isMetadataStale;
    if (hasFindings || this.#hadFindings) lifecycle().reportNow();
    this.#hadFindings = hasFindings;
    this.#options.onWindow((Math.max(0, this.#nowMs() - this.#windowStartMs - lagWindowMs) * tickMs) / lagWindowMs);
    this.#windowStartMs = this.#nowMs();
  }

  #maybeHandOver({ isAutomatic }: SidelineSettings): void {
    const { core, environment } = this.#options;
    const { image } = core.metadata;
    const isSick = image.isSidelined(environment.config.nodeId) || (isAutomatic && this.isMetadataStale);
    if (!isSick || this.#nowMs() - this.#handedOverMs < handOverBackoffMs) return;
    const successor = core.quorum.stepAside((id) => this.isMetadataStale || !image.isSidelined(id));
    if (successor === null) return;
    sometimes('broker: sick controller hands over');
    this.#handedOverMs = this.#nowMs();
    const cause = this.isMetadataStale ? `writes to ${environment.config.metadataLogDir} hang` : 'this broker is sidelined';
    environment.log.warn({ successor }, `transferring the quorum's leadership to node ${successor}, because ${cause}`);
  }

  #updateListeners(): void {
    const { environment, listeners, lifecycle } = this.#options;
    const { log, health, config } = environment;
    const { hasMissedVerdict } = lifecycle();
    if (hasMissedVerdict === this.#isSuspended) return;
    this.#isSuspended = hasMissedVerdict;
    const problem = `this broker is sidelined, and serves no clients while writes to ${config.metadataLogDir} hang`;
    health.onStale(hasMissedVerdict ? problem : null);
    if (hasMissedVerdict) {
      sometimes('broker: clients turned away while the metadata is stale');
      log.warn({}, problem);
      listeners.suspend(problem);
    } else {
      log.info({}, 'the metadata is being stored again: clients are served');
      listeners.resume();
    }
  }
}
