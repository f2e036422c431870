/**
 * The controller while its node leads the metadata quorum: what the driver makes when it has won and drops when it has
 * lost.
 *
 * It decides on a speculative image: a copy of the committed one with everything proposed since on top, so that two
 * requests in a row see each other's effects before either is committed. The committed image is never touched, so
 * losing leadership needs no undoing (E11). Make it only when the own term's first entry is committed and applied: then
 * the committed image holds all that earlier leaders may have promised.
 */

import { assert, expectDefined, type NodeId, type Prng, type RaftIndex, type Term, sometimes } from '@jackdaw/base';
import type { ConfigView } from '../config/config-view.ts';
import type { MetadataImage } from '../image.ts';
import { encodeRecord, joinFrames } from '../record-codec.ts';
import type { MetadataRecord } from '../records.ts';
import { apiError } from './api-error.ts';
import { bootstrapRecords } from './bootstrap.ts';
import { Balancer } from './balancer.ts';
import { BrokerHeartbeats } from './broker-heartbeats.ts';
import { BrokerReports } from './broker-reports.ts';
import { CrashElections } from './crash-elections.ts';
import { operationByKey } from './dispatch.ts';
import { removeExpiredTokens } from './delegation-tokens.ts';
import { controllerConfigView } from './effective-config.ts';
import { maxChangesAtOnce } from './many-partitions.ts';
import type {
  ControllerContext,
  ControllerDecision,
  ControllerReply,
  ControllerRequest,
  ControllerSettings,
  OperationResult,
} from './operation.ts';
import { balanceLeaders, electOwedLeaders, electUncleanLeaders, fenceStaleBrokers, maxElectionsPerRound } from './periodic.ts';

export interface ActiveControllerOptions {
  /** The committed image, up to and including an entry of `term`. It is copied, never changed. */
  readonly image: MetadataImage;
  readonly term: Term;
  readonly controllerId: NodeId;
  readonly settings: ControllerSettings;
  readonly prng: Prng;
  /** A fresh random uuid in Kafka's text form. */
  readonly newUuid: () => string;
  /**
   * Incarnation of the broker in this very process; null on a node without one. An older one of the same node is then
   * known to be dead: it is fenced by the first `tick` and does not keep its successor waiting for a session timeout.
   */
  readonly localIncarnationId: string | null;
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  /** Largest payload of one Raft entry, in bytes; larger atomic changes are refused (E12). */
  readonly maxEntryBytes?: number;
}

/** When a decision is asked for, and which index its first entry will have. */
export interface ControllerMoment {
  /** Monotonic milliseconds. */
  readonly nowMs: number;
  readonly nextIndex: RaftIndex;
}

export const defaultMaxEntryBytes = 4 * 1024 * 1024;
/** How often partitions without a leader are looked at again for an unclean election. */
export const uncleanElectionIntervalMs = 5_000;
/**
 * Records of one Raft entry, where they can be split: nodes apply an entry at once, and serve clients between two. Room for one
 * part of many changes and what comes with it: the epoch of a broker is the index of the entry in which it registers.
 */
const maxEntryRecords = 2 * maxChangesAtOnce;
/** Later than now, and not later than the next tick. */
const nextTickMs = 1;
/** Of a request whose version does not matter to the decision. */
const newestVersion = 0x7fff;

export class ActiveController {
  readonly #image: MetadataImage;
  readonly #options: ActiveControllerOptions;
  readonly #heartbeats: BrokerHeartbeats;
  readonly #reports = new BrokerReports();
  readonly #crashElections: CrashElections;
  readonly #balancer = new Balancer();
  readonly #maxEntryBytes: number;
  /** What is done in parts, and not done yet. */
  readonly #underWay: Record<'elections' | 'fencing', Generator<OperationResult<null>, void> | null>;
  /** A broker was unfenced, and may lead more partitions than were given to it at once. */
  #owesLeaders = false;
  #nextBalanceMs: number;
  #nextUncleanElectionMs: number;
  #nextTokenCheckMs: number;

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
    // Nobody has reported to this controller yet: whoever was alive gets a full session to do so.
    for (const { brokerId, brokerEpoch, incarnationId, fenced } of this.#image.brokers.values()) {
      if (fenced) continue;
      this.#heartbeats.touch(brokerId, brokerEpoch, nowMs);
      const isFormerSelf = brokerId === options.controllerId && incarnationId !== options.localIncarnationId;
      if (isFormerSelf) sometimes('controller: former process of the own broker fenced at once');
      if (isFormerSelf) this.#heartbeats.expire(brokerId);
    }
    const context = this.#context({ nowMs, nextIndex: 0 }, newestVersion);
    this.#underWay = { elections: electOwedLeaders(this.#image, context), fencing: null };
    this.#nextBalanceMs = nowMs + this.#balanceIntervalMs();
    this.#nextUncleanElectionMs = nowMs + uncleanElectionIntervalMs;
    this.#nextTokenCheckMs = nowMs + this.#tokenCheckIntervalMs();
  }

  /** What is decided so far, committed or not. For decisions only: what clients are told comes from the committed image. */
  get image(): MetadataImage {
    return this.#image;
  }

  /** The first records of a new cluster; an empty decision when it exists already. */
  bootstrap(clusterId: string, moment: ControllerMoment): ControllerDecision {
    const records = bootstrapRecords(this.#image, clusterId, this.#context(moment, newestVersion));
    const parts = splitIntoEntries(records, this.#maxEntryBytes);
    return this.#propose({ records, response: null, events: [] }, parts, moment);
  }

  /**
   * Answers a request in parts, so that nobody waits for the whole of a large one: each is to be proposed before the next one is
   * asked for, at its own moment, and others may be answered in between. The last one has the response.
   */
  *answer(request: ControllerRequest): Generator<ControllerDecision, ControllerReply, ControllerMoment> {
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

  /** Answers a request whose key is in `controllerApiKeys`; its records are in effect for the next one. */
  handle(request: ControllerRequest): ControllerReply {
    const operation = expectDefined(operationByKey.get(request.apiKey), `the controller has no API ${request.apiKey}`);
    const context = { ...this.#context(request, request.apiVersion), principal: request.principal ?? '' };
    const result = operation.decide(this.#image, request.body, context);
    const parts = operation.isAtomic ? splitIntoEntries(result.records, this.#maxEntryBytes) : this.#entriesOf(result);
    if (operation.isAtomic && parts.length > 1) {
      const error = apiError('POLICY_VIOLATION', 'Unable to perform excessively large batch operation.');
      return { entries: [], records: [], events: [], response: operation.refuse(error, request.body) };
    }
    const canElect =
      result.events.some(({ type }) => type === 'broker-unfenced') || this.#crashElections.takeRetry(request.nowMs);
    this.#owesLeaders ||= canElect;
    return { ...this.#propose(result, parts, request), response: result.response, ...(canElect && { isPart: true }) };
  }

  /** The heartbeat stream of a broker ended unexpectedly. It is fenced soon unless it comes back; `tick` does it. */
  onBrokerStreamBroken(brokerId: NodeId, nowMs: number): void {
    sometimes('controller: stream of a broker broke');
    this.#heartbeats.streamBroken(brokerId, nowMs);
  }

  /** The process of a broker is known to be gone: it cannot come back within a grace, so the next `tick` fences it. */
  onBrokerGone(brokerId: NodeId): void {
    sometimes('controller: broker known to be gone');
    this.#heartbeats.expire(brokerId);
  }

  /** Does what is due: call it at {@link nextDeadlineMs} or somewhat later, and again at once after a part. */
  tick(moment: ControllerMoment): ControllerDecision {
    const decisions: ControllerDecision[] = [];
    const decide: Decide = (operation) => {
      const taken = decisions.reduce((count, decision) => count + decision.entries.length, 0);
      const at = this.#context({ nowMs: moment.nowMs, nextIndex: moment.nextIndex + taken }, newestVersion);
      const result = operation(at);
      if (result.records.length > 0) decisions.push(this.#propose(result, this.#entriesOf(result), at));
      return result;
    };
    const isPart = this.#goOn(moment, decide) || this.#doPeriodically(moment.nowMs, decide);
    return {
      entries: decisions.flatMap(({ entries }) => entries),
      records: decisions.flatMap(({ records }) => records),
      events: decisions.flatMap(({ events }) => events),
      isPart,
    };
  }

  /** Fences brokers, and elects leaders that are missing. True: this has changed as much as one turn may, and there is more. */
  #goOn(moment: ControllerMoment, decide: Decide): boolean {
    this.#underWay.fencing ??= fenceStaleBrokers(this.#image, this.#context(moment, newestVersion));
    if (this.#owesLeaders && this.#underWay.elections === null) {
      this.#owesLeaders = false;
      this.#underWay.elections = electOwedLeaders(this.#image, this.#context(moment, newestVersion));
    }
    let changes = 0;
    for (const kind of ['fencing', 'elections'] as const) {
      for (let step = this.#underWay[kind]?.next(); step?.done === false; step = this.#underWay[kind]?.next()) {
        const { value } = step;
        changes += decide(() => value).records.length;
        if (changes >= maxChangesAtOnce) return true;
      }
      this.#underWay[kind] = null;
    }
    return false;
  }

  /** What has been due for longest, for each looks at all partitions. True: something else is due, too. */
  #doPeriodically(nowMs: number, decide: Decide): boolean {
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

  /** Of the moves that the balancer may begin together, the share that producers put up with. */
  get balancePace(): number {
    return this.#balancer.pace;
  }

  /** When `tick` next has something to do, in monotonic milliseconds; without the balancer, which looks every second at least. */
  nextDeadlineMs(): number {
    // A session ends after its deadline, not at it.
    const session = this.#heartbeats.nextDeadlineMs();
    const periodic = Math.min(this.#nextBalanceMs, this.#nextUncleanElectionMs, this.#nextTokenCheckMs);
    return session === null ? periodic : Math.min(session + 1, periodic);
  }

  #context(moment: ControllerMoment, apiVersion: number): ControllerContext {
    const { prng, newUuid, settings, controllerId } = this.#options;
    const { nowMs, nextIndex } = moment;
    const tables = { heartbeats: this.#heartbeats, reports: this.#reports, crashElections: this.#crashElections };
    return { nowMs, nextIndex, apiVersion, prng, newUuid, settings, controllerId, ...tables, principal: '' };
  }

  #tokenCheckIntervalMs(): number {
    return controllerConfigView(this.#image, this.#options).number('delegation.token.expiry.check.interval.ms');
  }

  /** Infinite while `auto.leader.rebalance.enable` is off. */
  #balanceIntervalMs(): number {
    const view = controllerConfigView(this.#image, this.#options);
    if (!view.boolean('auto.leader.rebalance.enable')) return Number.POSITIVE_INFINITY;
    return view.number('leader.imbalance.check.interval.seconds') * 1_000;
  }

  /** Of records whose prefixes leave the cluster in a good state: entries that each node applies in a moment. */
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

/** There may be more to elect: the next tick goes on. */
function isRoundFull({ records }: OperationResult<null>): boolean {
  return records.length >= maxElectionsPerRound;
}

/** Makes a decision at its own moment, and has it proposed. */
type Decide = (operation: (at: ControllerContext) => OperationResult<null>) => OperationResult<null>;

/** The records of one entry, and their bytes. */
interface EntryPart {
  readonly records: MetadataRecord[];
  readonly frames: Uint8Array[];
}

/** As few entries as the limits allow; the order of records stays. */
function splitIntoEntries(records: readonly MetadataRecord[], maxEntryBytes: number, maxRecords = Infinity): EntryPart[] {
  /** The format byte, or the length before a record; generously. */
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
