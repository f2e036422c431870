/**
 * The messages between a supervisor and one of its brokers, and requests with a timeout over Node's IPC channel.
 */
import { errorMessageOf } from '@jackdaw/base';
import type { AdminEndpoints, HealthCheck, HealthReport } from '@jackdaw/broker';
import type { Failure } from '../failure.ts';

export type SupervisorMessage =
  | {
      readonly type: 'start';
      readonly brokers: number;
      readonly adminPort: number;
      /** The broker's directories when the unit started. */
      readonly directories: string;
      readonly hasServed: boolean;
      /** The cluster that the broker must belong to, or null if no broker of the unit has reported it yet. */
      readonly clusterId: string | null;
      /** Set if the supervisor copies the broker's log to a terminal. */
      readonly isTerminal?: true;
    }
  /** The broker may serve clients as soon as it has joined the cluster. */
  | { readonly type: 'serve' }
  /** Comes with a socket of the admin port. */
  | { readonly type: 'connection' }
  | { readonly type: 'stop' };

export type BrokerMessage =
  /** The process has loaded its config, and waits for `start`. */
  | { readonly type: 'loaded' }
  | { readonly type: 'identified'; readonly nodeId: number; readonly clusterId: string }
  | { readonly type: 'joined' }
  | { readonly type: 'ready'; readonly port: number }
  | { readonly type: 'voter'; readonly isVoter: boolean }
  | { readonly type: 'failed'; readonly failure: Failure };

/** `canAccept` asks whether the broker would take a connection of the admin port now. */
export type UnitRequest = 'metrics' | 'canAccept' | HealthCheck;

type Envelope<Message> =
  | Message
  | { readonly type: 'request'; readonly id: number; readonly request: UnitRequest }
  | { readonly type: 'response'; readonly id: number; readonly value?: unknown; readonly error?: string };

export interface ChannelOptions<Incoming> {
  /** Sends a message. The callback receives an error if the other process is gone. */
  readonly send: (message: object, onSent: (error: Error | null) => void) => void;
  readonly onMessage: (message: Incoming, handle: unknown) => void;
  readonly onRequest: (request: UnitRequest) => Promise<unknown>;
}

/** Requests stay pending until they are answered, so this bounds what piles up for a process that hangs. */
const maxPendingRequests = 256;

export class UnitChannel<Outgoing extends object, Incoming extends SupervisorMessage | BrokerMessage> {
  readonly #options: ChannelOptions<Incoming>;
  readonly #pending = new Map<number, (error: Error | null, value?: unknown) => void>();
  #nextId = 0;

  constructor(options: ChannelOptions<Incoming>) {
    this.#options = options;
  }

  /** Resolves when the message is written, or lost because the other process is gone. */
  send(message: Envelope<Outgoing>): Promise<void> {
    return new Promise((resolve) => this.#options.send(message, () => resolve()));
  }

  request(request: UnitRequest, timeoutMs: number): Promise<unknown> {
    if (this.#pending.size >= maxPendingRequests) return Promise.reject(new Error('the process is not responding'));
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new Error(`the process did not respond within ${timeoutMs} ms`)), timeoutMs);
      this.#pending.set(id, (error, value) => {
        clearTimeout(timer);
        this.#pending.delete(id);
        if (error === null) resolve(value);
        else reject(error);
      });
      this.#options.send({ type: 'request', id, request }, (error) => {
        if (error !== null) this.#pending.get(id)?.(new Error('the process has exited'));
      });
    });
  }

  /** Returns the metrics and health of the other side. */
  endpoints(timeoutsMs: { readonly metrics: number; readonly health: number }): AdminEndpoints {
    return {
      metrics: async () => (await this.request('metrics', timeoutsMs.metrics)) as Buffer,
      health: async (check) => (await this.request(check, timeoutsMs.health)) as HealthReport,
    };
  }

  receive(received: unknown, handle: unknown): void {
    const message = received as Envelope<SupervisorMessage | BrokerMessage>;
    if (message.type === 'response') {
      this.#pending.get(message.id)?.(message.error === undefined ? null : new Error(message.error), message.value);
    } else if (message.type === 'request') {
      const { id } = message;
      void this.#options.onRequest(message.request).then(
        (value) => this.send({ type: 'response', id, value }),
        (error: unknown) => this.send({ type: 'response', id, error: errorMessageOf(error) }),
      );
    } else this.#options.onMessage(message as Incoming, handle);
  }

  /** Fails the pending requests. */
  close(): void {
    for (const settle of this.#pending.values()) settle(new Error('the process has exited'));
  }
}
