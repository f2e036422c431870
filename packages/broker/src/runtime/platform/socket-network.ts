/**
 * The socket interface between clients and this node. It is `node:net` in production (tcp-network.ts), and in-memory in the
 * simulator. Names and semantics follow node:net.
 */
import type { Buffer } from 'node:buffer';

/** The part of net.Socket that a connection needs. */
export interface ClientSocket {
  readonly remoteAddress?: string | undefined;
  readonly remotePort?: number | undefined;
  readonly localAddress?: string | undefined;
  readonly localPort?: number | undefined;
  /** The bytes that were written but not yet accepted by the operating system. */
  readonly writableLength: number;
  /** True if other code still refers to the chunks of 'data' events. Otherwise the listener owns them, and may free them. */
  readonly sharesChunks?: boolean;
  on(event: 'data', listener: (chunk: Buffer) => void): unknown;
  on(event: 'error', listener: (error: Error) => void): unknown;
  on(event: 'drain' | 'close', listener: () => void): unknown;
  setNoDelay(noDelay: boolean): unknown;
  /** Calls the listener after `timeoutMs` of inactivity. */
  setTimeout(timeoutMs: number, listener: () => void): unknown;
  cork(): void;
  uncork(): void;
  /** `taken` is called once the operating system has accepted the chunk. */
  write(chunk: Uint8Array, taken?: () => void): boolean;
  pause(): unknown;
  resume(): unknown;
  destroy(): unknown;
  /** Writes what is queued, then closes. */
  destroySoon(): void;
  /** Writes what is queued, then closes only the sending side. */
  end(ended: () => void): unknown;
}

export interface ListenOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly backlog: number;
  /** `isReserved` is true for a socket that is admitted beyond a connection limit, only to change configs. */
  readonly onSocket: (socket: ClientSocket, isReserved?: boolean) => void;
  /** Called when accepting a connection fails, such as with EMFILE. The listener keeps running. */
  readonly onAcceptError: (error: Error) => void;
}

export interface BoundServer {
  /** The port that was bound. */
  readonly port: number;
  /** Stops accepting connections, and resolves when all sockets are closed. */
  close(): Promise<void>;
}

export interface SocketNetwork {
  /** Rejects with the system's error (EADDRINUSE, EACCES, …). */
  listen(options: ListenOptions): Promise<BoundServer>;
}
