/**
 * Runs one of the brokers of `server start --brokers`, in a child process of the supervisor.
 */
import { Socket } from 'node:net';
import type { AdminEndpoints, Broker, SharedAdminServer, Supervision } from '@jackdaw/broker';
import { fromBroker } from '../broker-package.ts';
import type { Context } from '../command.ts';
import { describeFailure, exitCodes, type ExitCode } from '../failure.ts';
import { loadServerConfig, type ServerArgs } from '../server-config.ts';
import { runBroker } from './run-broker.ts';
import { UnitChannel, type BrokerMessage, type SupervisorMessage, type UnitRequest } from './unit-channel.ts';
import { expectSameBroker } from './unit-state.ts';

type StartMessage = Extract<SupervisorMessage, { type: 'start' }>;

/**
 * The timeouts of a broker's requests to the supervisor for the metrics and health of the whole unit. They exceed the
 * supervisor's timeouts for a single broker, so that one hung broker does not fail the request.
 */
const unitTimeoutsMs = { metrics: 15_000, health: 5_000 };
const voterCheckIntervalMs = 5_000;

export async function runSupervised(args: ServerArgs, context: Context, instance: number): Promise<ExitCode> {
  // If the supervisor is killed, its brokers die with it, as a single broker would. They must not keep the ports and locks.
  process.on('disconnect', die);
  if (!process.connected) die();
  const link = new SupervisorLink(context.signal);
  try {
    const loaded = await loadServerConfig(args, context, { unitInstance: instance });
    const start = await link.whenStarted();
    if (start === null) return exitCodes.done;
    expectSameBroker(loaded.config, start);
    const platform = (await fromBroker('platformForOneOf'))(start.brokers);
    const config = {
      ...loaded.config,
      clusterId: loaded.config.clusterId ?? start.clusterId,
      log: { ...loaded.config.log, instance, ...(start.isTerminal && { isTerminal: true }) },
    };
    await runBroker(
      { ...loaded, config },
      {
        signal: link.signal,
        onStarted: (broker) => link.onStarted(broker),
        start: {
          platform,
          supervision: link.supervision(start.adminPort),
          onAssembled: (services) =>
            void link.send({ type: 'identified', nodeId: services.config.nodeId, clusterId: services.clusterId() }),
        },
      },
    );
    return exitCodes.done;
  } catch (error) {
    const failure = describeFailure(error);
    await link.send({ type: 'failed', failure });
    if (args.verbose) throw error;
    return failure.exitCode;
  } finally {
    await link.close();
  }
}

function die(): void {
  process.kill(process.pid, 'SIGKILL');
}

class SupervisorLink {
  /** Aborted when the supervisor or a signal asks the broker to stop. */
  readonly signal: AbortSignal;
  readonly #stop = new AbortController();
  readonly #channel: UnitChannel<BrokerMessage, SupervisorMessage>;
  #onStart: (message: StartMessage | null) => void = () => undefined;
  #admin: { readonly server: SharedAdminServer; readonly local: AdminEndpoints } | null = null;
  #mayServe = false;
  #serve: (() => void) | null = null;
  #reportVote: () => Promise<void> = () => Promise.resolve();

  constructor(signal: AbortSignal) {
    this.signal = AbortSignal.any([signal, this.#stop.signal]);
    this.#channel = new UnitChannel({
      send: (message, onSent) => process.send?.(message, undefined, undefined, onSent),
      onMessage: (message, handle) => this.#onMessage(message, handle),
      onRequest: (request) => this.#onRequest(request),
    });
    process.on('message', (message, handle) => this.#channel.receive(message, handle));
  }

  send(message: BrokerMessage): Promise<void> {
    return this.#channel.send(message);
  }

  /** Waits for the supervisor's `start` message. Resolves to null if the broker is stopped before that. */
  whenStarted(): Promise<StartMessage | null> {
    return new Promise((resolve) => {
      this.#onStart = resolve;
      if (this.signal.aborted) resolve(null);
      this.signal.addEventListener('abort', () => resolve(null));
      void this.send({ type: 'loaded' });
    });
  }

  supervision(adminPort: number): Supervision {
    return {
      adminPort,
      unit: this.#channel.endpoints(unitTimeoutsMs),
      onAdminServer: (server, local) => (this.#admin = { server, local }),
      onJoined: (serve) => {
        void this.send({ type: 'joined' });
        if (this.#mayServe) serve();
        else this.#serve = serve;
      },
    };
  }

  onStarted(broker: Broker): void {
    void broker.whenReady.then(
      () => {
        // Report whether this broker is a voter only once it is ready, because it knows the current voters only after catching up
        // with the metadata.
        this.#reportVote = () => this.send({ type: 'voter', isVoter: broker.isVoter });
        setInterval(() => void this.#reportVote(), voterCheckIntervalMs).unref();
        void this.#reportVote();
        return this.send({ type: 'ready', port: broker.port });
      },
      () => undefined,
    );
  }

  /** Lets the process exit. */
  async close(): Promise<void> {
    await this.#reportVote();
    this.#channel.close();
    process.channel?.unref();
  }

  #onMessage(message: SupervisorMessage, handle: unknown): void {
    switch (message.type) {
      case 'start':
        return this.#onStart(message);
      case 'serve':
        this.#mayServe = true;
        this.#serve?.();
        this.#serve = null;
        return;
      case 'connection':
        if (handle instanceof Socket) this.#admin?.server.accept(handle);
        return;
      case 'stop':
        return this.#stop.abort();
    }
  }

  async #onRequest(request: UnitRequest): Promise<unknown> {
    if (request === 'canAccept') return this.#admin !== null && !this.signal.aborted;
    if (this.#admin === null) throw new Error('the broker is starting');
    return request === 'metrics' ? await this.#admin.local.metrics() : await this.#admin.local.health(request);
  }
}
