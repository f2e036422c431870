/**
 * The client's injected environment: clock, randomness and sockets.
 *
 * The simulator supplies its own to make runs deterministic, except for SASL nonces. The real one is `systemClientPlatform`.
 */
import type { ConnectionOptions } from 'node:tls';
import type { Clock, Randomness, Scheduler } from '@jackdaw/base';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The subset of `net.Socket` that the client uses. */
export interface BrokerSocket {
  /** Whether `end` has been called. */
  readonly writableEnded: boolean;
  /** Whether much of the written data is still in this process. */
  readonly writableNeedDrain?: boolean;
  readonly destroyed?: boolean;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'close', listener: () => void): unknown;
  cork(): void;
  uncork(): void;
  /** `written` is called once the operating system has taken the chunk. The client passes it only if `writableNeedDrain`. */
  write(chunk: Uint8Array, written?: (error?: Error | null) => void): unknown;
  /** Flushes all written data, even if corked, half-closes the socket, and then calls the listener. */
  end(ended: () => void): unknown;
  destroy(): unknown;
}

export interface ConnectOptions {
  /** TLS with Node's options; undefined means a plain connection. */
  readonly tls: ConnectionOptions | undefined;
  /** Aborted when the connect timeout expires or the client closes. */
  readonly signal: AbortSignal;
  /** Called when the host name has been resolved, or at once for an IP address. */
  readonly onResolved?: () => void;
}

export interface ClientPlatform {
  readonly clock: Clock;
  /** The producer uses `defer` to batch the records that are sent in one event-loop turn. */
  readonly scheduler: Scheduler;
  /** Used for the sticky partitioner and for retry jitter. */
  readonly random: Randomness;
  /** Opens a socket. Rejects with the system error, or when the signal is aborted. */
  connect(address: Address, options: ConnectOptions): Promise<BrokerSocket>;
}
