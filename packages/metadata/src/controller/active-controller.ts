/**
 * The active controller. The driver creates one when its node becomes the quorum leader and discards it on losing leadership.
 *
 * It works on a speculative image: a copy of the committed image plus everything proposed since. Consecutive requests therefore
 * see each other's effects before they commit, and losing leadership requires no rollback (E11). Create it only after the
 * current term's first entry has been committed and applied, so that the image includes everything that earlier leaders
 * committed.
 */

import { assert, expectDefined, type NodeId, type Prng, type RaftIndex, type Term, sometimes } from '@jackdaw/base';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { missingQueueMarks } from '../queues.ts';
import { encodeRecord, joinFrames } from '../record-codec.ts';
import type { MetadataRecord } from '../records.ts';
import { apiError } from './api-error.ts';
import { bootstrapEvents, bootstrapRecords } from './bootstrap.ts';
import { Balancer } from './balancer.ts';
import { BrokerHeartbeats } from './broker-heartbeats.ts';
import { BrokerReachability } from './broker-reachability.ts';
import { BrokerReports } from './broker-reports.ts';
import { BusyHints } from './busy-hints.ts';
import { CrashElections } from './crash-elections.ts';
import { operationByKey } from './dispatch.ts';
import { removeExpiredTokens } from './delegation-tokens.ts';
import { controllerConfigView } from './effective-config.ts';
import { LeaderReturns } from './leader-returns.ts';
import { changesInDecision, maxChangesAtOnce } from './many-partitions.ts';
import type {
  ControllerContext,
  ControllerDecision,
  ControllerReply,
  ControllerRequest,
  ControllerSettings,
  OperationResult,
} from './operation.ts';
import { balanceLeaders, electMissingLeaders, electUncleanLeaders, fenceStaleBrokers, maxElectionsPerRound } from './periodic.ts';
import { rememberedSettingRecords } from './remember-settings.ts';
import { SickBrokers } from './sick-brokers.ts';
import { judgeBrokers, relieveSidelinedBrokers } from './sideline-changes.ts';
import { minIsrRecords } from './store-min-isr.ts';
import { SuccessorHints } from './successor-hints.ts';

export interface ActiveControllerOptions {
  /** The committed image, up to and including an entry of `term`. It is copied, never changed. */
  readonly image: MetadataImage;
  readonly term: Term;
  readonly controllerId: NodeId;
  readonly settings: ControllerSettings;
  readonly prng: Prng;
  /** Generates a random UUID in Kafka's string format. */
  readonly newUuid: () => string;
  /**
   * The incarnation id of the broker in this process, or null if there is none. Any other incarnation of this node must be
   * dead, so the first `tick` fences it instead of waiting for its session to time out.
   */
  readonly localIncarnationId: string | null;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /** Returns the milliseconds for which each node has not responded to the quorum's heartbeats. */
  readonly silences?: () => ReadonlyMap<NodeId, number>;
  /** The maximum payload size of a Raft entry. Larger atomic changes are rejected (E12). */
  readonly maxEntryBytes?: number;
}

/** The current time, and the index that the next proposed entry will get. */
export interface ControllerMoment {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly nextIndex: RaftIndex;
}

export const defaultMaxEntryBytes = 4 * 1024 * 1024;
/** How often leaderless partitions are checked for a possible unclean election. */
export const uncleanElectionIntervalMs = 5_000;
/** How often the values that are derived from config files are checked, because a change may have had to wait. */
const storedConfigIntervalMs = 1_000;
/**
 * The maximum number of records per Raft entry for non-atomic changes, because a node serves clients only between entries. It
 * must fit a full batch of partition changes plus a registration, since a broker's epoch is the index of the entry that
 * registers it.
 */
const maxEntryRecords = 2 * maxChangesAtOnce;
/** A delay that makes a task due on the next tick, but not on the current one. */
const nextTickMs = 1;
/** The API version used for operations that do not depend on one. */
const newestVersion = 0x7fff;

export class ActiveController {
  readonly #image: MetadataImage;
  readonly #options: ActiveControllerOptions;
  readonly #heartbeats: BrokerHeartbeats;
  readonly #reports = new BrokerReports();
  readonly #reachability = new BrokerReachability();
  readonly #crashElections: CrashElections;
  readonly #sickBrokers: SickBrokers;
  readonly #successors: SuccessorHints;
  readonly #busyHints = new BusyHints();
  readonly #balancer = new Balancer();
  readonly #maxEntryBytes: number;
  /** Incremental operations that are still in progress. */
  readonly #inProgress: Record<'elections' | 'fencing' | 'sidelining', Generator<OperationResult<null>, void> | null>;
  /** Set when any leaderless partition may have become electable, for example after a broker was unfenced. */
  #needsElections = false;
  /** The image's index when partitions were last moved off sidelined brokers. */
  #relievedIndex: RaftIndex = -1;
  /** False until the first tick has added the marks of queues that the previous controller did not commit. */
  #hasMarkedQueues = false;
  readonly #leaderReturns: LeaderReturns;
  #nextBalanceMs: number;
  #nextUncleanElectionMs: number;
  #nextTokenCheckMs: number;
  #nextStoredConfigCheckMs = Number.NEGATIVE_INFINITY;

  constructor(options: ActiveControllerOptions) {
    const { nowMs } = options;
    this.#options = options;
    this.#image = options.image.clone();
    this.#maxEntryBytes = options.maxEntryBytes ?? defaultMaxEntryBytes;
    const view = controllerConfigView(this.#image, options);
    this.#heartbeats = new BrokerHeartbeats({
      sessionTimeoutMs: view.number('broker.session.timeout.ms'),
      brokenStreamGraceMs: view.number('broker.disconnect.fencing.ms'),
    });
    this.#crashElections = new CrashElections(this.#image, this.#heartbeats, view.number('broker.session.timeout.ms'));
    this.#sickBrokers = new SickBrokers(this.#image, options.controllerId, options.silences ?? (() => new Map()));
    this.#successors = new SuccessorHints(this.#image, options.controllerId);
    // A new controller has seen no heartbeats yet, so give every unfenced broker a full session timeout.
    for (const { brokerId, brokerEpoch, incarnationId, fenced } of this.#image.brokers.values()) {
      if (fenced) continue;
      this.#heartbeats.touch(brokerId, brokerEpoch, nowMs);
      const isFormerSelf = brokerId === options.controllerId && incarnationId !== options.localIncarnationId;
      if (isFormerSelf) sometimes('controller: previous process of the local broker fenced at once');
      if (isFormerSelf) this.#heartbeats.expire(brokerId);
    }
    const context = this.#context({ nowMs, nextIndex: 0 }, newestVersion);
    this.#inProgress = { elections: electMissingLeaders(this.#image, context), fencing: null, sidelining: null };
    this.#leaderReturns = new LeaderReturns(this.#image, view);
    this.#nextBalanceMs = nowMs + this.#balanceIntervalMs();
    this.#nextUncleanElectionMs = nowMs + uncleanElectionIntervalMs;
    this.#nextTokenCheckMs = nowMs + this.#tokenCheckIntervalMs();
  }

  /** The speculative image, including uncommitted changes. Never serve it to clients. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** Proposes a new cluster's initial records. Does nothing if the cluster is already initialized. */
  bootstrap(clusterId: string, moment: ControllerMoment): ControllerDecision {
    const records = bootstrapRecords(this.#image, clusterId, this.#context(moment, newestVersion));
    const parts = splitIntoEntries(records, this.#maxEntryBytes);
    return this.#propose({ records, response: null, events: bootstrapEvents(this.#image) }, parts, moment);
  }

  /**
   * Handles a request in steps, so that a large one does not block others. The caller must propose each yielded decision, then
   * resume with the current time and index. The return value carries the response.
   */
  *handleInSteps(request: ControllerRequest): Generator<ControllerDecision, ControllerReply, ControllerMoment> {
    const { prepare, division } = expectDefined(
      operationByKey.get(request.apiKey),
      `the controller has no API ${request.apiKey}`,
    );
    const context = { ...this.#context(request, request.apiVersion), principal: request.principal ?? '' };
    let moment: ControllerMoment = request;
    for (const part of prepare?.(this.#image, request.body, context) ?? []) {
      moment = yield this.#propose(part, this.#entriesOf(part), moment);
    }
    const at = (): ControllerMoment => ({ nowMs: moment.nowMs, nextIndex: moment.nextIndex });
    const view = (): ConfigView => controllerConfigView(this.#image, this.#options);
    const bodies = division?.divide(this.#image, request.body, view) ?? [request.body];
    const responses: unknown[] = [];
    for (const body of bodies.slice(0, -1)) {
      const reply = this.handle({ ...request, ...at(), body });
      responses.push(reply.response);
      moment = yield reply;
    }
    const last = this.handle({ ...request, ...at(), body: bodies.at(-1) });
    if (division === undefined || responses.length === 0) return last;
    return { ...last, response: division.join([...responses, last.response], request.body) };
  }

  /** Handles a request whose API key is in `controllerApiKeys`. Its effects are visible to the next request. */
  handle(request: ControllerRequest): ControllerReply {
    const operation = expectDefined(operationByKey.get(request.apiKey), `the controller has no API ${request.apiKey}`);
    const context = { ...this.#context(request, request.apiVersion), principal: request.principal ?? '' };
    const result = operation.decide(this.#image, request.body, context);
    const parts = operation.isAtomic ? splitIntoEntries(result.records, this.#maxEntryBytes) : this.#entriesOf(result);
    if (operation.isAtomic && parts.length > 1) {
      const error = apiError('POLICY_VIOLATION', 'Unable to perform excessively large batch operation.');
      return { entries: [], records: [], events: [], response: operation.errorResponse(error, request.body) };
    }
    let decision = this.#propose(result, parts, request);
    decision = this.#followedBy(decision, missingQueueMarks(this.#image, decision.records), request);
    if (result.records.some(({ type }) => type === 'featureLevel'))
      decision = this.#followedBy(decision, minIsrRecords(this.#image, this.#options), request);
    if (result.records.some(({ type }) => type === 'registerBroker' || type === 'unregisterBroker'))
      decision = this.#followedBy(decision, rememberedSettingRecords(this.#image), request);
    const affectsAll = this.#crashElections.takeBrokerChange() || result.events.some(({ type }) => type === 'broker-unfenced');
    this.#needsElections ||= affectsAll;
    const canElect = this.#crashElections.pollDue(request.nowMs) || affectsAll;
    return { ...decision, response: result.response, ...(canElect && { isPart: true }) };
  }

  /** Proposes the records that a proposed decision has made necessary, so that the next request finds them applied. */
  #followedBy(
    decision: ControllerDecision,
    records: readonly MetadataRecord[],
    { nowMs, nextIndex }: ControllerMoment,
  ): ControllerDecision {
    if (records.length === 0) return decision;
    const result = { records, response: null, events: [] };
    const { entries } = this.#propose(result, this.#entriesOf(result), { nowMs, nextIndex: nextIndex + decision.entries.length });
    return { ...decision, entries: [...decision.entries, ...entries], records: [...decision.records, ...records] };
  }

  /** Called when a broker's heartbeat stream ends unexpectedly. `tick` fences the broker unless it reconnects soon. */
  onBrokerStreamBroken(brokerId: NodeId, nowMs: number): void {
    sometimes('controller: stream of a broker broke');
    this.#heartbeats.streamBroken(brokerId, nowMs);
  }

  /** Called when a broker's process is known to be dead. The next `tick` fences it without a grace period. */
  onBrokerGone(brokerId: NodeId): void {
    sometimes('controller: broker known to be gone');
    this.#heartbeats.expire(brokerId);
  }

  /** Called when this process has not run for a while. It could not receive heartbeats, so sessions are extended by that time. */
  onPause(durationMs: number, nowMs: number): void {
    sometimes('controller: sessions extended after a pause');
    this.#heartbeats.extend(durationMs, nowMs);
    this.#sickBrokers.onPause(durationMs, nowMs);
  }

  /** Runs the tasks that are due. Call it at {@link nextDeadlineMs}, and again immediately if the result has `isPart` set. */
  tick(moment: ControllerMoment): ControllerDecision {
    const decisions: ControllerDecision[] = [];
    const decide: Decide = (operation) => {
      const taken = decisions.reduce((count, decision) => count + decision.entries.length, 0);
      const at = this.#context({ nowMs: moment.nowMs, nextIndex: moment.nextIndex + taken }, newestVersion);
      const result = operation(at);
      if (result.records.length > 0) decisions.push(this.#propose(result, this.#entriesOf(result), at));
      return result;
    };
    decide((at) => judgeBrokers(this.#image, at));
    if (!this.#hasMarkedQueues) decide(() => ({ records: missingQueueMarks(this.#image, null), response: null, events: [] }));
    this.#hasMarkedQueues = true;
    if (moment.nowMs >= this.#nextStoredConfigCheckMs) {
      this.#nextStoredConfigCheckMs = moment.nowMs + storedConfigIntervalMs;
      decide((at) => ({ records: minIsrRecords(this.#image, at), response: null, events: [] }));
      decide(() => ({ records: rememberedSettingRecords(this.#image), response: null, events: [] }));
    }
    const isPart = this.#continueIncrementalWork(moment, decide) || this.#runPeriodicTask(moment.nowMs, decide);
    return {
      entries: decisions.flatMap(({ entries }) => entries),
      records: decisions.flatMap(({ records }) => records),
      events: [...decisions.flatMap(({ events }) => events), ...this.#crashElections.takeEvents()],
      isPart,
    };
  }

  /** Continues fencing, sidelining and electing missing leaders. Returns true if more of that work is due. */
  #continueIncrementalWork(moment: ControllerMoment, decide: Decide): boolean {
    this.#inProgress.fencing ??= fenceStaleBrokers(this.#image, this.#context(moment, newestVersion));
    this.#inProgress.elections ??= this.#maybeBeginElections(moment);
    if (this.#relievedIndex !== this.#image.appliedIndex && this.#inProgress.sidelining === null) {
      this.#relievedIndex = this.#image.appliedIndex;
      this.#inProgress.sidelining = relieveSidelinedBrokers(this.#image, this.#context(moment, newestVersion));
    }
    // Count the examined partitions, not the records, because an election that has to wait takes as long as one that succeeds.
    let remaining = changesInDecision();
    for (const kind of ['fencing', 'elections', 'sidelining'] as const) {
      for (let step = this.#inProgress[kind]?.next(); step?.done === false; step = this.#inProgress[kind]?.next()) {
        const { value } = step;
        decide(() => value);
        remaining -= value.examined ?? value.records.length;
        if (remaining <= 0) return true;
      }
      this.#inProgress[kind] = null;
    }
    return this.#needsElections || this.#crashElections.pollDue(moment.nowMs);
  }

  #maybeBeginElections(moment: ControllerMoment): Generator<OperationResult<null>, void> | null {
    const due = this.#crashElections.takeDue();
    const isForAll = this.#needsElections;
    this.#needsElections = false;
    if (!isForAll && due.length === 0) return null;
    return electMissingLeaders(this.#image, this.#context(moment, newestVersion), isForAll ? undefined : due);
  }

  /** Runs only the most overdue periodic task, because each scans all partitions. Returns true if another is also due. */
  #runPeriodicTask(nowMs: number, decide: Decide): boolean {
    if (this.#leaderReturns.poll(nowMs)) this.#nextBalanceMs = nowMs;
    const nextMs = (): number =>
      Math.min(this.#nextUncleanElectionMs, this.#nextBalanceMs, this.#nextTokenCheckMs, this.#balancer.dueMs);
    const dueMs = nextMs();
    if (nowMs < dueMs) return false;
    if (dueMs === this.#nextUncleanElectionMs) {
      const elected = decide((at) => electUncleanLeaders(this.#image, at));
      this.#nextUncleanElectionMs = nowMs + (isRoundFull(elected) ? nextTickMs : uncleanElectionIntervalMs);
    } else if (dueMs === this.#nextBalanceMs) {
      const elected = decide((at) => balanceLeaders(this.#image, at));
      this.#nextBalanceMs = nowMs + (isRoundFull(elected) ? nextTickMs : this.#balanceIntervalMs());
    } else if (dueMs === this.#nextTokenCheckMs) {
      decide((at) => removeExpiredTokens(this.#image, at));
      this.#nextTokenCheckMs = nowMs + this.#tokenCheckIntervalMs();
    } else decide((at) => this.#balancer.tick(this.#image, at));
    return nowMs >= nextMs();
  }

  /** The fraction of the balancer's limits that it can use without hurting produce latency. */
  get balancePace(): number {
    return this.#balancer.pace;
  }

  /** The monotonic time at which `tick` is next due. Excludes the balancer, which runs at least once a second. */
  nextDeadlineMs(): number {
    // Add 1 ms to the session deadline below, because a session expires only after its deadline has passed.
    const session = this.#heartbeats.nextDeadlineMs();
    const periodic = Math.min(this.#nextBalanceMs, this.#nextUncleanElectionMs, this.#nextTokenCheckMs);
    return session === null ? periodic : Math.min(session + 1, periodic);
  }

  #context(moment: ControllerMoment, apiVersion: number): ControllerContext {
    const { prng, newUuid, settings, controllerId } = this.#options;
    const { nowMs, nextIndex } = moment;
    const tables = {
      heartbeats: this.#heartbeats,
      reports: this.#reports,
      reachability: this.#reachability,
      crashElections: this.#crashElections,
      sickBrokers: this.#sickBrokers,
      successors: this.#successors,
      busyHints: this.#busyHints,
    };
    return { nowMs, nextIndex, apiVersion, prng, newUuid, settings, controllerId, ...tables, principal: '' };
  }

  #tokenCheckIntervalMs(): number {
    return controllerConfigView(this.#image, this.#options).number('delegation.token.expiry.check.interval.ms');
  }

  /** The interval between preferred leader elections. Infinite while `auto.leader.rebalance.enable` is off. */
  #balanceIntervalMs(): number {
    const view = controllerConfigView(this.#image, this.#options);
    if (!view.boolean('auto.leader.rebalance.enable')) return Number.POSITIVE_INFINITY;
    return view.number('leader.imbalance.check.interval.seconds') * 1_000;
  }

  /** Splits a non-atomic result into small entries. Every prefix of the records must leave the cluster in a valid state. */
  #entriesOf({ records }: OperationResult<unknown>): EntryPart[] {
    return splitIntoEntries(records, this.#maxEntryBytes, maxEntryRecords);
  }

  /** Replays the records into the speculative image, entry by entry, and encodes the entries. */
  #propose(
    { records, events }: OperationResult<unknown>,
    parts: readonly EntryPart[],
    { nextIndex }: ControllerMoment,
  ): ControllerDecision {
    const { appliedIndex } = this.#image;
    assert(parts.length === 0 || nextIndex > appliedIndex, `index ${nextIndex} is taken: ${appliedIndex} was proposed already`);
    const entries = parts.map((part, i) => {
      this.#image.applyEntry({ index: nextIndex + i, term: this.#options.term, records: part.records });
      return joinFrames(part.frames);
    });
    return { entries, records, events };
  }
}

/** Whether the round reached its limit on elections, so that the next tick should continue. */
function isRoundFull({ records }: OperationResult<null>): boolean {
  return records.length >= maxElectionsPerRound;
}

/** Runs an operation with a fresh context and proposes its records. */
type Decide = (operation: (at: ControllerContext) => OperationResult<null>) => OperationResult<null>;

/** The records of one Raft entry, with their encoded frames. */
interface EntryPart {
  readonly records: MetadataRecord[];
  readonly frames: Uint8Array[];
}

/** Packs records, in order, into as few entries as the limits allow. */
function splitIntoEntries(records: readonly MetadataRecord[], maxEntryBytes: number, maxRecords = Infinity): EntryPart[] {
  /** An upper bound for the size of the format byte or of a record's length prefix. */
  const framingBytes = 5;
  const parts: EntryPart[] = [];
  let sizeBytes = Number.POSITIVE_INFINITY;
  for (const record of records) {
    const frame = encodeRecord(record);
    if (sizeBytes + frame.length + framingBytes > maxEntryBytes || parts.at(-1)?.records.length === maxRecords) {
      parts.push({ records: [], frames: [] });
      sizeBytes = framingBytes;
    }
    const part = expectDefined(parts.at(-1), 'the first record opens an entry');
    part.records.push(record);
    part.frames.push(frame);
    sizeBytes += frame.length + framingBytes;
  }
  return parts;
}
