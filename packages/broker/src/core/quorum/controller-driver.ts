/**
 * Runs the active controller on the node that leads the quorum.
 *
 * The controller activates, on a copy of the committed image, once the first entry of the leader's term has been applied. It is
 * discarded with all its uncommitted state when leadership is lost (E11). Decisions are proposed in the order in which they are
 * made, and a response is sent once everything that it depends on is committed.
 *
 * The soft state reports a lost leadership only after the step-down is on disk. Until then the Raft node rejects proposals, and
 * its log may already hold another leader's entries, so the node's status is checked directly before each decision.
 */
import {
  during,
  rethrowIfAssertion,
  setRepeating,
  Slices,
  type Clock,
  type NodeId,
  type Prng,
  type Randomness,
  type Scheduler,
  type Term,
  type Timer,
  buggify,
  sometimes,
} from '@jackdaw/base';
import {
  ActiveController,
  isBelowMinLevel,
  type ControllerDecision,
  type ControllerEvent,
  type ControllerSettings,
} from '@jackdaw/metadata';
import { apiDefinitions, ErrorCode, uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { SoftState } from '@jackdaw/raft';
import { PauseWatch } from '../../runtime/time/pause-watch.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { isUserRequest } from './client-requests.ts';
import { LeadershipLostError, type QuorumDriver } from './quorum-driver.ts';
import type { MetadataState } from './metadata-state.ts';

export interface ControllerDriverOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Randomness;
  readonly prng: Prng;
  readonly settings: ControllerSettings;
  readonly metadata: MetadataState;
  /** The incarnation id of the broker in this process, or null on a controller-only node. */
  readonly localIncarnationId: string | null;
  readonly quorum: () => QuorumDriver;
  /** This node's own cluster id, proposed when the cluster has none yet. */
  readonly clusterId: string;
  /** Asked before a controller activates below the minimum `jackdaw.version`, because its first decision raises the level. */
  readonly mayRaiseLevel: () => Promise<boolean>;
  readonly onActive: (isActive: boolean) => void;
  readonly onEvent: (event: ControllerEvent) => void;
  /** Called when a new partition leader is committed, with the time since the old leader's stream broke. */
  readonly onPartitionFailover: (durationMs: number) => void;
  readonly onError: (error: unknown) => void;
}

/** A Kafka error instead of a response. The request was not executed, or its outcome is unknown. */
export class ControllerError extends Error {
  override readonly name = 'ControllerError';
  readonly errorCode: ErrorCode;

  constructor(errorCode: ErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.errorCode = errorCode;
  }
}

interface BrokenStream {
  /** The monotonic time at which the stream broke. */
  readonly sinceMs: number;
  /**
   * The failover time of each partition so far. A broker with many partitions loses them over several decisions before it is
   * fenced.
   */
  readonly failoversMs: number[];
}

/** How often to check broker sessions and leader balance. */
const tickMs = 100;
/** The simulated duration of one batch of changes. */
const batchDelayMs = 3;

export class ControllerDriver {
  readonly #options: ControllerDriverOptions;
  #active: ActiveController | null = null;
  /** The term in which {@link #active} was created. It may make decisions only in this term. */
  #activeTerm = 0;
  /** Resolves when everything proposed so far is committed. */
  #lastCommitted: Promise<void> = Promise.resolve();
  /** The brokers whose heartbeat stream has broken. */
  readonly #broken = new Map<NodeId, BrokenStream>();
  /** The last term in which `mayRaiseLevel` was asked, and its result so far. */
  #raiseCheck = { term: 0, hasPassed: false };
  #isRebuilding = false;
  #isTickPlanned = false;
  #timer: Timer | null = null;
  #pauses: PauseWatch | null = null;
  #isClosed = false;

  constructor(options: ControllerDriverOptions) {
    this.#options = options;
  }

  get isActive(): boolean {
    return this.#active !== null;
  }

  /** The active controller's term, or null if it is not active. */
  get activeTerm(): Term | null {
    return this.#active === null ? null : this.#activeTerm;
  }

  /** The active controller, for gauges. */
  get active(): ActiveController | null {
    return this.#active;
  }

  onSoftState(state: SoftState): void {
    // Compare the term too: a node that lost and regained leadership may never see itself in another role.
    if (state.role !== 'leader' || state.term !== this.#activeTerm) this.#deactivate();
    if (state.role === 'leader') this.onApplied();
  }

  /** Called when the committed image advances, which may allow a new leader to activate its controller. */
  onApplied(): void {
    const quorum = this.#options.quorum();
    if (this.#active !== null || this.#isRebuilding || this.#isClosed) return;
    const { role, term } = quorum.status;
    if (role !== 'leader' || this.#options.metadata.image.appliedTerm !== term) return;
    if (!isBelowMinLevel(this.#options.metadata.image) || this.#hasPassedRaiseCheck(term)) this.#activate(term);
  }

  /** Starts the check once in each term. If it passes, the activation is retried. */
  #hasPassedRaiseCheck(term: Term): boolean {
    if (this.#raiseCheck.term === term) return this.#raiseCheck.hasPassed;
    const check = { term, hasPassed: false };
    this.#raiseCheck = check;
    void this.#options.mayRaiseLevel().then((mayRaise) => {
      check.hasPassed = mayRaise;
      this.onApplied();
    });
    return false;
  }

  /**
   * Executes one request. Rejects with a NOT_CONTROLLER {@link ControllerError} if this node is not the leader, or loses
   * leadership before the outcome is known.
   */
  async handle<Response>(apiKey: number, apiVersion: number, body: object): Promise<Response> {
    return await this.handleFor<Response>('', { apiKey, apiVersion, body });
  }

  /**
   * Like `handle`, but on behalf of a client principal such as `User:alice`. Such requests run round-robin by user, after
   * heartbeats.
   */
  async handleFor<Response>(
    principal: string,
    request: { readonly apiKey: number; readonly apiVersion: number; readonly body: object },
  ): Promise<Response> {
    const work = `controller ${apiDefinitions.get(request.apiKey)?.name ?? request.apiKey}`;
    const slices = new Slices(
      work,
      this.#options,
      isUserRequest(request.apiKey) ? { owner: `controller ${principal}` } : { isUrgent: true },
    );
    if (slices.isOver) await new Promise<void>(slices.next);
    const controller = this.#leadingController();
    if (controller === null) throw new ControllerError(ErrorCode.NOT_CONTROLLER, 'this node is not the active controller');
    if (buggify('broker: controller returns NOT_CONTROLLER')) {
      throw new ControllerError(ErrorCode.NOT_CONTROLLER, 'this node is not the active controller');
    }
    const steps = controller.handleInSteps({ ...request, principal, ...this.#moment() });
    let step = during(work, () => steps.next(this.#moment()));
    while (step.done !== true) {
      const committed = this.#commit(step.value);
      committed.catch(() => undefined);
      if (isBatchDelayed()) await sleep(this.#options.scheduler, batchDelayMs);
      else if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#leadingController() !== controller) {
        sometimes('broker: no decision on the rest of a request after a step-down');
        await committed;
        throw new ControllerError(
          ErrorCode.NOT_CONTROLLER,
          'this node lost quorum leadership after applying part of the request',
        );
      }
      step = during(work, () => steps.next(this.#moment()));
    }
    await this.#commit(step.value);
    return step.value.response as Response;
  }

  /** Called when a broker's heartbeat stream breaks. `isGone` means that its process is known to have exited. */
  onBrokerStreamBroken(brokerId: NodeId, isGone: boolean): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (isGone) this.#active?.onBrokerGone(brokerId);
    else this.#active?.onBrokerStreamBroken(brokerId, nowMs);
    if (this.#active !== null) this.#broken.set(brokerId, { sinceMs: nowMs, failoversMs: [] });
    this.#tick();
  }

  close(): void {
    this.#isClosed = true;
    this.#deactivate();
  }

  /**
   * Returns the controller if it may make decisions now. Returns null once the Raft node has stopped leading in that term, and
   * during a leadership transfer, when it accepts no proposals.
   */
  #leadingController(): ActiveController | null {
    if (this.#active === null) return null;
    const { role, term, transferringTo } = this.#options.quorum().status;
    if (role !== 'leader' || term !== this.#activeTerm) {
      sometimes('broker: no decision after an unreported step-down');
      return null;
    }
    if (transferringTo === null) return this.#active;
    sometimes('broker: no decision while the quorum is handed over');
    return null;
  }

  #activate(term: Term): void {
    const { nodeId, prng, settings, metadata, clock, scheduler, random } = this.#options;
    this.#activeTerm = term;
    // Forget the last term's final proposal. If it failed, it would otherwise fail every request that changes nothing, such as a
    // heartbeat, because those wait for it.
    this.#lastCommitted = Promise.resolve();
    this.#active = new ActiveController({
      image: metadata.image,
      term,
      controllerId: nodeId,
      localIncarnationId: this.#options.localIncarnationId,
      prng,
      newUuid: () => uuidOf(random.bytes(uuidBytes)),
      settings,
      silences: () => this.#options.quorum().silences(),
      nowMs: clock.monotonicMs(),
    });
    this.#pauses = new PauseWatch(clock, tickMs);
    this.#pauses.tick();
    this.#timer = setRepeating(scheduler, tickMs, () => during('controller tick', () => this.#tick()));
    this.#options.onActive(true);
    this.#start();
  }

  /** Makes a new controller's first decision: sets the cluster id and feature levels if they are not set yet. */
  #start(): void {
    const controller = this.#active;
    if (controller === null) return;
    const decision = controller.bootstrap(this.#options.clusterId, this.#moment());
    this.#commit(decision).catch((error: unknown) => this.#onBackgroundError(error));
  }

  #deactivate(): void {
    this.#timer?.cancel();
    if (this.#active === null) return;
    this.#active = null;
    this.#broken.clear();
    this.#options.onActive(false);
  }

  #tick(): void {
    const pauseMs = this.#pauses?.tick() ?? 0;
    if (pauseMs > 0) this.#active?.onPause(pauseMs, this.#options.clock.monotonicMs());
    const controller = this.#leadingController();
    if (controller === null) return;
    const decision = controller.tick(this.#moment());
    if (decision.entries.length === 0 && decision.events.length === 0 && decision.isPart !== true) return;
    this.#commit(decision).catch((error: unknown) => this.#onBackgroundError(error));
  }

  /** Schedules an extra tick, for work that did not fit into one event-loop turn. */
  #tickSoon(): void {
    if (this.#isTickPlanned) return;
    this.#isTickPlanned = true;
    const tick = (): void => {
      this.#isTickPlanned = false;
      this.#tick();
    };
    if (isBatchDelayed()) this.#options.scheduler.setTimer(batchDelayMs, tick);
    else new Slices('controller tick', this.#options, { isUrgent: true }).next(tick);
  }

  #moment(): { nowMs: number; nextIndex: number } {
    return { nowMs: this.#options.clock.monotonicMs(), nextIndex: this.#options.quorum().status.lastIndex + 1 };
  }

  /** Proposes a decision's entries. Resolves when they and all earlier entries are committed and applied locally. */
  async #commit(decision: ControllerDecision): Promise<void> {
    if (decision.isPart === true) this.#tickSoon();
    for (const entry of decision.entries) {
      const { result, committed } = this.#propose(entry);
      if (result.kind !== 'accepted') {
        // The controller has already applied the decision to its own image, so it must be rebuilt from the committed state.
        this.#rebuild();
        committed.catch(() => undefined);
        throw new ControllerError(errorCodeOfProposal(result.kind), `the quorum rejected the change: ${result.kind}`);
      }
      committed.catch(() => undefined);
      this.#lastCommitted = committed;
    }
    try {
      await this.#lastCommitted;
    } catch (error) {
      sometimes('broker: quorum lost before a decision was committed');
      throw new ControllerError(ErrorCode.NOT_CONTROLLER, 'leadership of the quorum was lost', { cause: error });
    }
    for (const event of decision.events) this.#options.onEvent(event);
    this.#reportFailovers(decision.events);
  }

  #propose(entry: Uint8Array): ReturnType<QuorumDriver['propose']> {
    // Simulates reaching the quorum's limit on uncommitted bytes.
    if (buggify('broker: quorum is busy')) return { result: { kind: 'busy' }, committed: Promise.resolve() };
    return this.#options.quorum().propose(entry);
  }

  /** Reports failover times for brokers that were fenced after their stream broke. For others, the time of failure is unknown. */
  #reportFailovers(events: readonly ControllerEvent[]): void {
    if (this.#broken.size === 0) return;
    const nowMs = this.#options.clock.monotonicMs();
    for (const event of events) {
      if (event.type !== 'leader-elected' || event.leader < 0) continue;
      const broken = this.#broken.get(event.previousLeader);
      broken?.failoversMs.push(nowMs - broken.sinceMs);
    }
    for (const fenced of events) {
      if (fenced.type !== 'broker-fenced' || (fenced.reason !== 'stream-broken' && fenced.reason !== 'silent')) continue;
      for (const durationMs of this.#broken.get(fenced.brokerId)?.failoversMs ?? [])
        this.#options.onPartitionFailover(durationMs);
      this.#broken.delete(fenced.brokerId);
    }
  }

  #rebuild(): void {
    if (this.#isRebuilding) return;
    sometimes('broker: controller begins again from what is committed');
    this.#isRebuilding = true;
    this.#deactivate();
    const finish = (): void => {
      this.#isRebuilding = false;
      this.onApplied();
    };
    // Back off before rebuilding the controller. Otherwise the quorum would immediately reject its pending decision again,
    // causing a busy loop.
    const pause = (): void => void this.#options.scheduler.setTimer(tickMs, finish);
    this.#lastCommitted.then(pause, pause);
  }

  #onBackgroundError(error: unknown): void {
    rethrowIfAssertion(error);
    if (error instanceof ControllerError || error instanceof LeadershipLostError) return;
    this.#options.onError(error);
  }
}

/** A batch takes no virtual time, so the simulator needs a delay for the brokers to react to one before the next is decided. */
function isBatchDelayed(): boolean {
  return buggify("broker: controller's next batch is delayed");
}

function errorCodeOfProposal(kind: 'notLeader' | 'tooLarge' | 'busy'): ErrorCode {
  if (kind === 'tooLarge') return ErrorCode.POLICY_VIOLATION;
  return kind === 'busy' ? ErrorCode.THROTTLING_QUOTA_EXCEEDED : ErrorCode.NOT_CONTROLLER;
}
