/**
 * Starts, restarts and stops the brokers of a unit (`server start --brokers`).
 *
 * An error that a broker reports before it has ever served fails the unit, because the cause is probably in the config. After
 * that, no broker's failure stops another: it is restarted with backoff.
 */
import { Backoff, type Timer, type Timers } from '@jackdaw/base';
import type { Logger } from '@jackdaw/broker';
import { CommandError, type Failure } from '../failure.ts';
import type { BrokerChild, ChildEvents, ChildExit } from './broker-child.ts';
import type { BrokerMessage } from './unit-channel.ts';
import type { PlannedBroker } from './unit-plan.ts';

export interface SupervisorOptions {
  readonly brokers: readonly Omit<PlannedBroker, 'config'>[];
  readonly spawn: (instance: number, events: ChildEvents) => BrokerChild;
  /** Whether the brokers' logs end up on a terminal. */
  readonly isTerminal?: boolean;
  readonly timers: Timers;
  readonly nowMs: () => number;
  readonly log: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly onErrorLine: (line: string) => void;
  /** Called when the brokers' directories exist, and whenever the voters among them change. */
  readonly onVoters: (instances: readonly number[]) => void;
  /** Called once, when every broker has started serving. */
  readonly onReady: () => void;
}

/** One broker of the unit, across the processes that run it. */
export interface Member {
  readonly instance: number;
  readonly directories: string;
  readonly isNew: boolean;
  nodeId: number | null;
  /** Null while the broker is down. */
  child: BrokerChild | null;
  phase: 'loading' | 'loaded' | 'starting' | 'joined';
  /** The first client port, or null if the broker has never served. */
  port: number | null;
  isVoter: boolean;
  restarts: number;
  /** Why the last process ended, or null if none has. */
  lastExit: string | null;
  startedMs: number;
  readonly backoff: Backoff;
  restartTimer: Timer | null;
}

const minBackoffMs = 1_000;
const maxBackoffMs = 30_000;
/** A broker that ran this long starts over with the shortest backoff. */
const stableMs = 60_000;
/** How long the brokers that have joined the cluster wait for new siblings before they serve without them. */
const joinTimeoutMs = 30_000;
/** How long the voters wait for the other brokers to stop. A controlled shutdown takes at most 10 s. */
const votersWaitMs = 15_000;
/** Brokers that are still running after this time are killed. It is below `TimeoutStopSec` in jackdaw.service. */
const stopTimeoutMs = 60_000;
/** How long the supervisor waits for killed brokers. The kernel keeps a process for as long as it waits for a hung disk. */
const killTimeoutMs = 5_000;

export class Supervisor {
  readonly #options: SupervisorOptions;
  readonly #members: Member[];
  #adminPort = 0;
  #clusterId: string | null = null;
  #mayServe: boolean;
  #hasStarted = false;
  #isStopping = false;
  #failure: CommandError | null = null;
  #joinTimer: Timer | null = null;
  readonly #stopTimers: Timer[] = [];
  #onEnd: (failure: CommandError | null) => void = () => undefined;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#members = options.brokers.map(({ instance, directories, isNew, nodeId, wasVoter }) => ({
      instance,
      directories,
      isNew,
      nodeId,
      child: null,
      phase: 'loading',
      port: null,
      isVoter: wasVoter,
      restarts: 0,
      lastExit: null,
      startedMs: 0,
      backoff: new Backoff(minBackoffMs, maxBackoffMs),
      restartTimer: null,
    }));
    // If any broker is new, delay serving until all have joined, because a topic created earlier would get no replicas on the new
    // one. If all have data, they do not wait for each other, because one may need a long recovery.
    this.#mayServe = !options.brokers.some(({ isNew }) => isNew);
  }

  get members(): readonly Readonly<Member>[] {
    return this.#members;
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Starts the brokers, and settles when all have stopped. Rejects if the unit failed to start or to stop cleanly. */
  run(adminPort: number): Promise<void> {
    this.#adminPort = adminPort;
    return new Promise((resolve, reject) => {
      this.#onEnd = (failure) => (failure === null ? resolve() : reject(failure));
      for (const member of this.#members) this.#spawn(member);
    });
  }

  /** Stops the voters last, because the other brokers need a controller to transfer their leaderships. */
  stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    const { timers, log } = this.#options;
    log.info({}, 'stopping all brokers');
    this.#joinTimer?.cancel();
    for (const member of this.#members) {
      member.restartTimer?.cancel();
      if (!stopsLast(member)) member.child?.send({ type: 'stop' });
    }
    this.#stopTimers.push(
      timers.setTimer(votersWaitMs, () => this.#stopAll()),
      timers.setTimer(stopTimeoutMs, () => this.#killAll()),
    );
    this.#continueStopping();
  }

  #continueStopping(): void {
    const running = this.#members.filter(({ child }) => child !== null);
    if (running.every(stopsLast)) this.#stopAll();
    if (running.length > 0) return;
    for (const timer of this.#stopTimers) timer.cancel();
    this.#onEnd(this.#failure);
  }

  #stopAll(): void {
    for (const { child } of this.#members) child?.send({ type: 'stop' });
  }

  #killAll(): void {
    const running = this.#members.filter(({ child }) => child !== null);
    const message = `${running.map(nameOf).join(', ')} did not stop within ${stopTimeoutMs / 1_000} s and had to be killed`;
    this.#failure ??= new CommandError('STOP_TIMEOUT', message, { hint: 'the logs will be recovered at the next start' });
    for (const { child } of running) child?.kill();
    this.#stopTimers.push(this.#options.timers.setTimer(killTimeoutMs, () => this.#onEnd(this.#failure)));
  }

  #spawn(member: Member): void {
    const { spawn, nowMs, log, onErrorLine } = this.#options;
    member.phase = 'loading';
    member.startedMs = nowMs();
    member.child = spawn(member.instance, {
      onMessage: (message) => this.#onMessage(member, message),
      onErrorLine: (line) => onErrorLine(`${nameOf(member)}: ${line}`),
      onExit: (exit) => this.#onExit(member, exit),
    });
    log.info({ ...fieldsOf(member), brokerPid: member.child.pid }, 'broker process started');
  }

  #onMessage(member: Member, message: BrokerMessage): void {
    if (message.type === 'loaded') {
      member.phase = 'loaded';
      // Send `stop` again, because the process was not listening for messages until it had loaded its code.
      if (this.#isStopping) member.child?.send({ type: 'stop' });
      this.#startLoaded();
    } else if (message.type === 'identified') this.#onIdentified(member, message);
    else if (message.type === 'joined') this.#onJoined(member);
    else if (message.type === 'ready') this.#onReady(member, message.port);
    else if (message.type === 'voter' && message.isVoter !== member.isVoter) {
      member.isVoter = message.isVoter;
      this.#reportVoters();
    }
  }

  #onIdentified(member: Member, { nodeId, clusterId }: { readonly nodeId: number; readonly clusterId: string }): void {
    member.nodeId = nodeId;
    this.#clusterId ??= clusterId;
    if (clusterId !== this.#clusterId) {
      const message = `it belongs to cluster ${clusterId}, but another broker of the unit belongs to ${this.#clusterId}`;
      const hint = 'correct --join or the voters, or move away the directories of the instance that is in the wrong cluster';
      this.#failure ??= failureOf(member, { code: 'OTHER_CLUSTER', message, hint });
      return this.stop();
    }
    if (member.instance === 1) this.#reportVoters();
    this.#startLoaded();
  }

  #reportVoters(): void {
    this.#options.onVoters(this.#members.filter(({ isVoter }) => isVoter).map(({ instance }) => instance));
  }

  /**
   * Starts the loaded broker processes that need not wait any longer. Brokers without an id start one at a time, so that the
   * cluster assigns their ids in the order of their ports and directories. A new broker waits until the unit's cluster id is
   * known, because the configured addresses may lead to another cluster.
   */
  #startLoaded(): void {
    if (this.#isStopping) return;
    const nextWithoutId = this.#members.find(({ nodeId }) => nodeId === null);
    for (const member of this.#members) {
      if (member.phase !== 'loaded' || (member.nodeId === null && member !== nextWithoutId)) continue;
      if (member.isNew && member.instance > 1 && this.#clusterId === null) continue;
      member.phase = 'starting';
      member.child?.send({
        type: 'start',
        brokers: this.#members.length,
        adminPort: this.#adminPort,
        directories: member.directories,
        hasServed: member.port !== null,
        clusterId: this.#clusterId,
        ...(this.#options.isTerminal === true && { isTerminal: true }),
      });
      if (this.#mayServe) member.child?.send({ type: 'serve' });
    }
  }

  #onJoined(member: Member): void {
    member.phase = 'joined';
    if (this.#mayServe || this.#isStopping) return;
    if (this.#members.every(({ phase }) => phase === 'joined')) return this.#allowServing();
    this.#joinTimer ??= this.#options.timers.setTimer(joinTimeoutMs, () => {
      const missing = this.#members.filter(({ phase }) => phase !== 'joined').map(({ instance }) => instance);
      this.#options.log.warn({ instances: missing }, 'some brokers have not joined the cluster yet; serving without them');
      this.#allowServing();
    });
  }

  #allowServing(): void {
    this.#mayServe = true;
    this.#joinTimer?.cancel();
    for (const { child } of this.#members) child?.send({ type: 'serve' });
  }

  #onReady(member: Member, port: number): void {
    member.port = port;
    if (this.#hasStarted || this.#members.some((one) => one.port === null)) return;
    this.#hasStarted = true;
    this.#options.onReady();
  }

  #onExit(member: Member, { description, isClean, failure }: ChildExit): void {
    const { log, timers, nowMs } = this.#options;
    member.child = null;
    member.phase = 'loading';
    member.lastExit = failure === null ? description : `${description} (${failure.code}: ${failure.message})`;
    const fields = { ...fieldsOf(member), exit: description, code: failure?.code, reason: failure?.message, hint: failure?.hint };
    if (this.#isStopping) {
      if (!isClean) {
        log.error(fields, 'broker process failed while stopping');
        this.#failure ??= failureOf(member, failure ?? { code: 'UNCLEAN_STOP', message: `the process ${description}` });
      }
      return this.#continueStopping();
    }
    if (failure !== null && member.port === null) {
      log.error(fields, 'broker failed to start');
      this.#failure = failureOf(member, failure);
      return this.stop();
    }
    if (nowMs() - member.startedMs >= stableMs) member.backoff.reset();
    const backoffMs = member.backoff.nextMs();
    log.error({ ...fields, backoffMs }, 'broker process ended, will restart');
    member.restartTimer = timers.setTimer(backoffMs, () => {
      member.restarts++;
      this.#spawn(member);
    });
  }
}

export function nameOf({ nodeId, instance }: Pick<Member, 'nodeId' | 'instance'>): string {
  return nodeId === null ? `instance ${instance}` : `broker ${nodeId} (instance ${instance})`;
}

/**
 * Whether the broker is stopped with the voters, after the others. That includes the first instance, which may be a voter without
 * having reported it yet.
 */
function stopsLast({ instance, isVoter }: Member): boolean {
  return instance === 1 || isVoter;
}

function fieldsOf({ nodeId, instance }: Member): { nodeId: number | null; instance: number } {
  return { nodeId, instance };
}

function failureOf(
  member: Member,
  { code, message, hint, exitCode }: Pick<Failure, 'code' | 'message'> & Partial<Failure>,
): CommandError {
  return new CommandError(code, `${nameOf(member)}: ${message}`, {
    ...(hint !== undefined && { hint }),
    ...(exitCode !== undefined && { exitCode }),
  });
}
