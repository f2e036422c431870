/**
 * The balancer: the part of the active controller that reassigns partitions when brokers join, leave or become imbalanced.
 *
 * It checks for work periodically and whenever brokers or settings change. If there is any, it requests partition sizes from
 * the brokers, plans the moves and starts a few at a time. When they finish it plans again, until the plan is empty. The fill
 * and drain lists and the ongoing reassignments are all in the metadata, so a new controller resumes where the old one stopped.
 */

import { sometimes, type NodeId } from '@jackdaw/base';
import { driftedBrokers } from '../balance/drift.ts';
import type { PlannedMove } from '../balance/layout.ts';
import { planInSteps } from '../balance/plan-moves.ts';
import type { Steps } from '../steps.ts';
import type { MetadataImage } from '../image.ts';
import { move as beginMove } from './alter-partition-reassignments.ts';
import {
  balanceSettings,
  fillKey,
  haveReassignmentsPriority,
  listedRecord,
  unlistedRecord,
  type BalanceSettings,
} from './balance-settings.ts';
import { BalancePace } from './balance-pace.ts';
import { hasWork, layoutOf } from './cluster-layout.ts';
import { Decision } from './decision.ts';
import { completePostponedReassignments, OngoingReassignments } from './ongoing-reassignments.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** How often the balancer checks for work when nothing has changed. */
export const checkIntervalMs = 60_000;
/** The tick interval while the balancer is idle. `workIntervalMs` applies while it has work. */
const idleIntervalMs = 1_000;
const workIntervalMs = 100;
/** How long to wait for brokers to report their partition sizes. */
const sizeReportTimeoutMs = 10_000;
/** How often the pace is updated. Brokers report no more often than this. */
const paceIntervalMs = 2_000;
/** The number of planning steps per tick, which take a few milliseconds together. */
const partsAtOnce = 20;
/** The backoff after a rebalance for drift, so that an imbalance forced by racks or disks is not retried constantly. */
const driftBackoffMs = 3_600_000;

type Phase =
  /** Idle until something changes. */
  | { readonly name: 'resting' }
  /** Waiting for partition sizes. `isDrift` means that they are needed only to check for imbalance. */
  | { readonly name: 'asking'; readonly sinceMs: number; readonly isDrift: boolean }
  | { readonly name: 'measuring'; readonly drift: Steps<NodeId[]> }
  | { readonly name: 'planning'; readonly plan: Steps<PlannedMove[]>; readonly filling: ReadonlySet<NodeId> }
  | { readonly name: 'moving' };

export class Balancer {
  #phase: Phase = { name: 'resting' };
  /** The planned moves that have not started yet. */
  #queue: PlannedMove[] = [];
  readonly #ongoing = new OngoingReassignments();
  readonly #pace = new BalancePace();
  #lastFingerprint = '';
  #dueMs = 0;
  #nextCheckMs = 0;
  #nextPaceMs = 0;
  #noDriftUntilMs = 0;

  /** The monotonic time at which the next tick is due. */
  get dueMs(): number {
    return this.#dueMs;
  }

  /** The fraction of the configured limits that can be used without hurting produce latency. */
  get pace(): number {
    return this.#pace.share;
  }

  tick(image: MetadataImage, context: ControllerContext): OperationResult<null> {
    const { nowMs } = context;
    const decision = new Decision(image, context);
    this.#dueMs = nowMs + idleIntervalMs;
    const settings = balanceSettings(decision.view);
    if (context.successors.takeHadFarBehind()) completePostponedReassignments(image, decision);
    this.#ongoing.settle(image, decision);
    if (nowMs >= this.#nextPaceMs) {
      this.#nextPaceMs = nowMs + paceIntervalMs;
      // If reassignments have priority over produce latency, pass no latency reports, so that the pace is not reduced.
      const reports = haveReassignmentsPriority(decision.view) ? new Map() : context.reports.all;
      this.#pace.update(reports, this.#phase.name === 'moving' || this.#ongoing.count > 0);
    }
    this.#checkForWork(image, context, { settings, decision });
    if (this.#phase.name === 'asking') this.#awaitSizes(image, context, { settings, decision });
    else if (this.#phase.name === 'measuring') this.#measure(image, context, this.#phase, decision);
    else if (this.#phase.name === 'planning') this.#plan(image, decision, this.#phase);
    if (this.#phase.name === 'moving') this.#begin(image, decision, settings);
    if (this.#phase.name !== 'resting') this.#dueMs = nowMs + workIntervalMs;
    return decision.result(null);
  }

  /** Checks for work if brokers or settings have changed, or if the periodic check is due. */
  #checkForWork(image: MetadataImage, context: ControllerContext, { settings, decision }: TickContext): void {
    const { nowMs } = context;
    const fingerprint = fingerprintOf(image, settings);
    const isChanged = fingerprint !== this.#lastFingerprint;
    if (!isChanged && nowMs < this.#nextCheckMs) return;
    if (!isChanged && this.#phase.name !== 'resting') return;
    this.#lastFingerprint = fingerprint;
    this.#nextCheckMs = nowMs + checkIntervalMs;
    this.#queue = [];
    this.#phase = { name: 'resting' };
    if (settings.isPaused) return;
    if (isChanged) this.#ongoing.find(image, context.reports.partitionSizes());
    const isNeeded = hasWork(image, { settings, view: decision.view });
    const isDrift = !isNeeded && settings.mode === 'continuous' && nowMs >= this.#noDriftUntilMs;
    if (isNeeded || isDrift) this.#requestSizes(context, isDrift);
  }

  #requestSizes({ reports, nowMs }: ControllerContext, isDrift: boolean): void {
    reports.requestSizes(nowMs);
    this.#phase = { name: 'asking', sinceMs: nowMs, isDrift };
  }

  #awaitSizes(image: MetadataImage, context: ControllerContext, { settings, decision }: TickContext): void {
    const { reports, nowMs } = context;
    if (this.#phase.name !== 'asking') return;
    const { sinceMs, isDrift } = this.#phase;
    const haveAllReported = [...image.brokers.values()].every(
      ({ brokerId, fenced }) => fenced || reports.hasReportedSizes(brokerId),
    );
    if (!haveAllReported && nowMs < sinceMs + sizeReportTimeoutMs) return;
    const layout = layoutOf(image, context, { settings, view: decision.view });
    const filling = new Set(layout.brokers.filter(({ part }) => part === 'filling').map(({ id }) => id));
    if (isDrift) this.#phase = { name: 'measuring', drift: driftedBrokers(layout) };
    else this.#phase = { name: 'planning', plan: planInSteps(layout), filling };
  }

  #plan(image: MetadataImage, decision: Decision, { plan, filling }: Extract<Phase, { name: 'planning' }>): void {
    const moves = resultOf(plan);
    if (moves === null) return;
    this.#queue = moves;
    if (moves.length > 0) {
      const copies = moves.flatMap(({ targets, sizeBytes }) => targets.map(() => sizeBytes));
      const copiedBytes = copies.reduce((sum, sizeBytes) => sum + sizeBytes, 0);
      decision.events.push({ type: 'balance-planned', partitionCount: moves.length, copyCount: copies.length, copiedBytes });
      this.#phase = { name: 'moving' };
      return;
    }
    this.#phase = { name: 'resting' };
    const record = unlistedRecord(image, fillKey, filling);
    if (record === null) return;
    sometimes('controller: brokers have their share');
    decision.push(record);
    decision.events.push({ type: 'brokers-filled', brokerIds: [...filling] });
  }

  /** Continues the imbalance check, and adds underloaded brokers to the fill list. */
  #measure(
    image: MetadataImage,
    { nowMs }: ControllerContext,
    phase: Extract<Phase, { name: 'measuring' }>,
    decision: Decision,
  ): void {
    const drifted = resultOf(phase.drift);
    if (drifted === null) return;
    this.#phase = { name: 'resting' };
    const record = listedRecord(image, fillKey, drifted);
    if (record === null) return;
    this.#noDriftUntilMs = nowMs + driftBackoffMs;
    decision.push(record);
  }

  /** Starts as many planned moves as the limits allow, and triggers replanning once all have finished. */
  #begin(image: MetadataImage, decision: Decision, settings: BalanceSettings): void {
    const limits = {
      partitions: Math.max(1, Math.floor(settings.maxPartitions * this.#pace.share)),
      bytes: settings.maxBytes * this.#pace.share,
    };
    for (let move = this.#queue[0]; move !== undefined && this.#ongoing.hasRoom(move, limits); move = this.#queue[0]) {
      this.#queue.shift();
      const topic = image.topicsById.get(move.topicId);
      const before = decision.partition(move.topicId, move.partitionId);
      if (topic === undefined || before === null || !isStillValid(image, move, before.replicas)) continue;
      beginMove(decision, { topic, partitionId: move.partitionId, before }, move.replicas);
      this.#ongoing.add(move);
    }
    if (this.#queue.length > 0 || this.#ongoing.count > 0) return;
    // Force a new plan with fresh sizes, because partitions may have grown since the last one.
    this.#lastFingerprint = '';
  }
}

interface TickContext {
  readonly settings: BalanceSettings;
  readonly decision: Decision;
}

/** Runs a bounded number of steps, so that other requests are not blocked. Returns the result, or null if unfinished. */
function resultOf<Result>(steps: Steps<Result>): Result | null {
  for (let part = 0; part < partsAtOnce; part++) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
  return null;
}

/** Returns a fingerprint of the broker state and settings that affect a plan. */
function fingerprintOf(image: MetadataImage, settings: BalanceSettings): string {
  const brokers = [...image.brokers.values()].map(
    ({ brokerId, brokerEpoch, machine, fenced, inControlledShutdown, cordonedLogDirs }) =>
      [
        brokerId,
        brokerEpoch,
        machine,
        fenced,
        image.isSidelined(brokerId),
        inControlledShutdown,
        cordonedLogDirs?.length ?? 0,
      ].join(),
  );
  const { mode, isPaused, fill, drain } = settings;
  return [mode, isPaused, [...fill].join(), [...drain].join(), ...brokers].join(' ');
}

/** Whether a planned move is still valid: the partition still has its replicas, and all target brokers are admitted. */
function isStillValid(image: MetadataImage, move: PlannedMove, replicas: readonly NodeId[]): boolean {
  const isSame = move.before.every((id) => replicas.includes(id));
  return isSame && move.targets.every((id) => image.isAdmittedBroker(id));
}
