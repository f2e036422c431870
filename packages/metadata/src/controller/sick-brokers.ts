/**
 * The active controller's view of which brokers are sick, and its verdicts: when to sideline a broker and when to readmit it.
 *
 * Only the verdicts are replicated. A new controller gets the evidence with the next heartbeats, and restarts every probation.
 * All times are monotonic.
 */

import { buggify, sometimes, type NodeId, type Prng } from '@jackdaw/base';
import type { SidelineSettings } from '../config/sideline-settings.ts';
import type { MetadataImage } from '../image.ts';
import type { Sideline } from '../image-parts.ts';
import { diagnose, noFaults, type Diagnosis, type HealthReport } from './diagnosis.ts';

export interface Suspicion extends Diagnosis {
  readonly sinceMs: number;
}

export interface Verdict {
  readonly brokerId: NodeId;
  /** Null readmits the broker. Only a verdict that amends an earlier one has `sinceMs`. */
  readonly sideline: Sideline | Omit<Sideline, 'sinceMs'> | null;
}

/** Brokers report every second while anything is wrong, so an older lag may be over. */
const reportLifetimeMs = 4_000;
/** How long reports may still describe a fault that is over, because they cover several seconds. */
const lingeringMs = 4_000;
/** The probation of a broker that was only busy copying, and of one that is needed to replace a sicker broker. */
const shortProbationMs = 2_000;
/** A restart is the usual repair, so the new process gets a probation that is just long enough for a fault to be reported. */
const restartProbationMs = 6_000;
/** A suspicion this long after a restart is neither about the previous process nor caused by the start. */
const afterRestartMs = 2 * lingeringMs;
/** Each relapse doubles the probation up to this limit. A broker that stays well for as long starts afresh. */
const maxProbationMs = 600_000;
/** How long a pause of the controller counts as a sign of overload, and the most that this adds to the limit on silence. */
const overloadMemoryMs = 5_000;
const maxOverloadGraceMs = 3_000;

export class SickBrokers {
  readonly #image: MetadataImage;
  readonly #controllerId: NodeId;
  readonly #silences: () => ReadonlyMap<NodeId, number>;
  readonly #reports = new Map<NodeId, { readonly report: HealthReport; readonly atMs: number }>();
  /** When each broker was last silent, or readmitted by an operator. */
  readonly #excusedMs = new Map<NodeId, number>();
  /** When each sidelined broker last began to keep pace. */
  readonly #wellSinceMs = new Map<NodeId, number>();
  /** When each restarted broker became active. An entry lasts until the broker is readmitted or turns out to be still sick. */
  readonly #restartedMs = new Map<NodeId, number>();
  readonly #lastProbations = new Map<NodeId, { readonly durationMs: number; readonly endMs: number }>();
  #suspicions = new Map<NodeId, Suspicion>();
  /** The last time at which half of the brokers were quiet together. Silence before then is not held against any of them. */
  #commonSilenceMs = Number.NEGATIVE_INFINITY;
  /** Brokers that share the controller's overload respond late, so they may be silent for longer until `untilMs`. */
  #overload = { graceMs: 0, untilMs: Number.NEGATIVE_INFINITY };

  constructor(image: MetadataImage, controllerId: NodeId, silences: () => ReadonlyMap<NodeId, number>) {
    this.#image = image;
    this.#controllerId = controllerId;
    this.#silences = silences;
  }

  get suspicions(): ReadonlyMap<NodeId, Suspicion> {
    return this.#suspicions;
  }

  /** Whether the broker's disk is full or sick, even if it is not sidelined for that. */
  hasBadDisk(brokerId: NodeId): boolean {
    return this.#suspicions.get(brokerId)?.reason === 'disk';
  }

  record(
    brokerId: NodeId,
    { laggingReplicas, slowestLogDir, fsyncMs, metadataStallMs, fullLogDir, isLowOnSpace }: HealthReport,
    nowMs: number,
  ): void {
    this.#reports.set(brokerId, {
      report: { laggingReplicas, slowestLogDir, fsyncMs, metadataStallMs, fullLogDir, isLowOnSpace },
      atMs: nowMs,
    });
  }

  /** Drops a broker's history, because its process is gone. */
  forget(brokerId: NodeId): void {
    const tables = [this.#reports, this.#excusedMs, this.#wellSinceMs, this.#restartedMs, this.#lastProbations, this.#suspicions];
    for (const table of tables) table.delete(brokerId);
  }

  /** Drops the history of a broker's previous process, and shortens the probation if the broker is sidelined. */
  onRestart(brokerId: NodeId, nowMs: number): void {
    this.forget(brokerId);
    if (this.#image.isSidelined(brokerId)) this.#restartedMs.set(brokerId, nowMs);
  }

  /** Gives a broker a fresh start on an operator's word, and disregards the reports that predate its repair. */
  excuse(brokerId: NodeId, nowMs: number): void {
    this.forget(brokerId);
    this.#excusedMs.set(brokerId, nowMs);
  }

  /** Discounts a pause of this process, during which no suspicion could have been withdrawn. */
  onPause(durationMs: number, nowMs: number): void {
    const graceMs = Math.min(maxOverloadGraceMs, this.#overloadGraceMs(nowMs) + 2 * durationMs);
    this.#overload = { graceMs, untilMs: nowMs + overloadMemoryMs };
    for (const [id, suspicion] of this.#suspicions)
      this.#suspicions.set(id, { ...suspicion, sinceMs: suspicion.sinceMs + durationMs });
  }

  /** Reassesses every broker. */
  examine(settings: SidelineSettings, nowMs: number): void {
    const image = this.#image;
    const active = [...image.brokers.keys()].filter((id) => image.isActiveBroker(id));
    const suspicions = this.#findSilent(active, settings, nowMs);
    const reports = new Map<NodeId, HealthReport>();
    for (const id of active) {
      if (nowMs - (this.#excusedMs.get(id) ?? -Infinity) < lingeringMs) continue;
      const { report = noFaults, atMs = nowMs } = this.#reports.get(id) ?? {};
      reports.set(id, nowMs - atMs < reportLifetimeMs ? report : { ...report, laggingReplicas: [] });
    }
    for (const [id, diagnosis] of diagnose(image, { reports, diskLagMs: settings.diskLagMs, controllerId: this.#controllerId })) {
      const before = this.#suspicions.get(id);
      // When a common fault ends, one broker is the last to report that. So the time starts again once a broker stands out.
      suspicions.set(id, { ...diagnosis, sinceMs: before?.isConclusive === diagnosis.isConclusive ? before.sinceMs : nowMs });
    }
    this.#suspicions = suspicions;
    for (const id of image.brokers.keys()) {
      if (!image.isSidelined(id) || !image.isActiveBroker(id) || suspicions.has(id)) this.#wellSinceMs.delete(id);
      else if (!this.#wellSinceMs.has(id)) this.#wellSinceMs.set(id, nowMs);
    }
    for (const [id, restartedMs] of this.#restartedMs) {
      const isStillSick = suspicions.has(id) && nowMs - restartedMs >= afterRestartMs;
      if (isStillSick || !image.isSidelined(id)) this.#restartedMs.delete(id);
      else if (!image.isActiveBroker(id)) this.#restartedMs.set(id, nowMs);
    }
  }

  /** Returns a verdict that is due, or null. The caller must apply it to the image before asking for another. */
  nextVerdict(settings: SidelineSettings, nowMs: number, prng: Prng): Verdict | null {
    const due = [...this.#suspicions].filter(([id, { reason, sinceMs, isConclusive }]) => {
      const limitMs = reason === 'silent' ? settings.silenceVerdictMs : settings.lagVerdictMs;
      return isConclusive && nowMs - sinceMs >= limitMs && !this.#image.isSidelined(id);
    });
    for (const { brokerId, sideline } of this.#image.brokers.values()) {
      if (sideline === null || sideline.reason === 'operator') continue;
      const { reason, detail = '' } = this.#suspicions.get(brokerId) ?? {};
      // Leaders may report a lag before the broker has reported the disk that causes it.
      if (reason === 'disk' && sideline.reason !== reason) return { brokerId, sideline: { ...sideline, reason, detail } };
      const probationMs = Math.min(this.#probationMs(brokerId, sideline), due.length > 0 ? shortProbationMs : Infinity);
      if (settings.isAutomatic && nowMs - (this.#wellSinceMs.get(brokerId) ?? Infinity) < probationMs) continue;
      sometimes('controller: broker readmitted');
      this.#lastProbations.set(brokerId, { durationMs: sideline.probationMs, endMs: nowMs });
      return { brokerId, sideline: null };
    }
    if (!settings.isAutomatic) return null;
    const culprit = due.find(([id]) => this.#hasRoomFor(id));
    if (culprit !== undefined) return this.#sentence(...culprit, settings, nowMs);
    return buggify('controller: wrong verdict') ? this.#randomVerdict(prng) : null;
  }

  /** Returns why a suspect broker is not sidelined, or null if the evidence is too recent to tell. */
  obstacleFor(brokerId: NodeId, settings: SidelineSettings, nowMs: number): string | null {
    const suspicion = this.#suspicions.get(brokerId);
    if (suspicion === undefined || nowMs - suspicion.sinceMs < settings.silenceMs) return null;
    if (!settings.isAutomatic) return 'jackdaw.sideline.enable is false';
    if (!suspicion.isConclusive) return 'the other brokers are no better';
    if (!this.#hasRoomFor(brokerId)) return 'a third of the brokers is already sidelined';
    const keys =
      suspicion.reason === 'silent' ? 'broker.session.timeout.ms or broker.disconnect.fencing.ms' : 'replica.lag.time.max.ms';
    return `the configured ${keys} has not elapsed`;
  }

  /** Returns the rest of a sidelined broker's probation, or null if none is running. */
  probationLeftMs(brokerId: NodeId, sideline: Sideline, nowMs: number): number | null {
    const wellSinceMs = this.#wellSinceMs.get(brokerId);
    if (wellSinceMs === undefined || sideline.reason === 'operator') return null;
    return Math.max(0, Math.ceil(wellSinceMs + this.#probationMs(brokerId, sideline) - nowMs));
  }

  #probationMs(brokerId: NodeId, { probationMs }: Sideline): number {
    return Math.min(probationMs, this.#restartedMs.has(brokerId) ? restartProbationMs : Infinity);
  }

  #findSilent(active: readonly NodeId[], { silenceMs: limitMs }: SidelineSettings, nowMs: number): Map<NodeId, Suspicion> {
    const silences = this.#silences();
    const silenceOf = (id: NodeId): number => Math.min(silences.get(id) ?? 0, nowMs - (this.#reports.get(id)?.atMs ?? -Infinity));
    const quiet = active.filter((id) => silenceOf(id) >= limitMs / 2);
    if (2 * quiet.length >= active.length) this.#commonSilenceMs = nowMs;
    const silent = new Map<NodeId, Suspicion>();
    for (const id of quiet) {
      if (silenceOf(id) >= limitMs) this.#excusedMs.set(id, nowMs);
      const sinceMs = Math.max(nowMs - silenceOf(id), this.#commonSilenceMs);
      if (nowMs - sinceMs < limitMs + this.#overloadGraceMs(nowMs)) continue;
      const detail = `it stopped responding to controller ${this.#controllerId}`;
      silent.set(id, { reason: 'silent', detail, isConclusive: true, sinceMs });
    }
    return silent;
  }

  #overloadGraceMs(nowMs: number): number {
    return nowMs < this.#overload.untilMs ? this.#overload.graceMs : 0;
  }

  /** Limits verdicts to a third of the brokers, because each one adds to the load of the others. */
  #hasRoomFor(brokerId: NodeId): boolean {
    const brokers = [...this.#image.brokers.values()];
    const sidelined = brokers.filter(({ sideline, fenced }) => sideline !== null && !fenced && sideline.reason !== 'operator');
    return sidelined.length < Math.ceil(brokers.length / 3) && this.#image.hasOtherAdmittedBroker(brokerId);
  }

  #sentence(brokerId: NodeId, { reason, detail }: Suspicion, settings: SidelineSettings, nowMs: number): Verdict {
    sometimes('controller: broker sidelined');
    const last = this.#lastProbations.get(brokerId);
    const relapseMs =
      last !== undefined && nowMs - last.endMs < maxProbationMs ? Math.min(2 * last.durationMs, maxProbationMs) : 0;
    const isCopying = (reason === 'slow' || reason === 'disk') && this.#hasReplicaOutOfSync(brokerId);
    const probationMs = Math.max(relapseMs, Math.min(settings.probationMs, isCopying ? shortProbationMs : Infinity));
    return { brokerId, sideline: { reason: isCopying && reason === 'slow' ? 'catching-up' : reason, detail, probationMs } };
  }

  #hasReplicaOutOfSync(brokerId: NodeId): boolean {
    for (const { partitions } of this.#image.topicsById.values()) {
      for (const { replicas, isr } of partitions.values())
        if (replicas.includes(brokerId) && !isr.includes(brokerId)) return true;
    }
    return false;
  }

  /** For the simulator: safety must not depend on a verdict being right. */
  #randomVerdict(prng: Prng): Verdict | null {
    const admitted = [...this.#image.brokers.keys()].filter((id) => this.#image.isAdmittedBroker(id));
    const brokerId = admitted[prng.below(admitted.length + 1)];
    const reason = (['silent', 'disk', 'link'] as const)[prng.below(3)];
    if (brokerId === undefined || reason === undefined) return null;
    return { brokerId, sideline: { reason, detail: 'it was picked at random', probationMs: prng.below(shortProbationMs) } };
  }
}
