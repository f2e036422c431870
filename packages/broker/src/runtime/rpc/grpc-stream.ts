/**
 * Adapts one end of a gRPC stream to `RpcStream`, and reports its end exactly once, however it ended.
 *
 * grpc-js has several end events, and none of them always fires. The only reliable one on a client stream is `status`. A server
 * stream gets `cancelled` if the peer or its connection is gone, and `end` if the peer has finished.
 */
import { status, type ClientDuplexStream, type ServerDuplexStream, type StatusObject } from '@grpc/grpc-js';
import { during } from '@jackdaw/base';
import { isConnectionRefused, type RpcEnd, type RpcStream, type RpcStreamEvents } from './rpc-network.ts';

/** The methods that client and server streams share. */
interface GrpcCall<Out> {
  readonly writableLength: number;
  write(message: Out): boolean;
  end(): unknown;
}

export class GrpcStream<Out> implements RpcStream<Out> {
  readonly #call: GrpcCall<Out>;
  readonly #abort: (error?: Error) => void;
  #isWritable = true;
  #isOver = false;

  constructor(call: GrpcCall<Out>, abort: (error?: Error) => void) {
    this.#call = call;
    this.#abort = abort;
  }

  /** True once nothing more may be sent. The peer may still send. */
  get isEnded(): boolean {
    return !this.#isWritable;
  }

  /** True once the stream was cancelled or has ended. Later messages are discarded. */
  get isOver(): boolean {
    return this.#isOver;
  }

  get queuedMessages(): number {
    return this.#call.writableLength;
  }

  write(message: Out): boolean {
    return this.#isWritable && this.#call.write(message);
  }

  end(): void {
    if (!this.#isWritable) return;
    this.#isWritable = false;
    this.#call.end();
  }

  cancel(error?: Error): void {
    if (this.#isOver) return;
    this.onOver();
    this.#abort(error);
  }

  onOver(): void {
    this.#isWritable = false;
    this.#isOver = true;
  }
}

/** Wraps the client's end. Its events are never delivered synchronously. */
export function clientStream<Out, In>(
  path: string,
  call: ClientDuplexStream<Out, In>,
  events: RpcStreamEvents<In>,
): RpcStream<Out> {
  const stream = new GrpcStream<Out>(call, () => call.cancel());
  call.on('metadata', () => {
    if (!stream.isOver) events.onOpen?.();
  });
  call.on('data', (message: In) => {
    if (!stream.isOver) during(path, () => events.onMessage(message));
  });
  call.on('drain', () => {
    if (!stream.isEnded) events.onDrain?.();
  });
  // Without an error listener, a failed stream would crash the process.
  call.on('error', () => undefined);
  call.on('status', (end: StatusObject) => {
    stream.onOver();
    events.onEnd(clientEnd(end));
  });
  return stream;
}

function clientEnd({ code, details }: StatusObject): RpcEnd {
  const reason = code === status.OK || details === '' ? 'the peer ended the stream' : details;
  return { reason, isRefused: isConnectionRefused(details) };
}

/**
 * Wraps the server's end of a stream without attaching listeners. The stream's handler can then write to it before returning its
 * event handlers.
 */
export function serverStream<In, Out>(call: ServerDuplexStream<In, Out>): GrpcStream<Out> {
  // Abort by emitting an error, which makes grpc-js send a status. `call.destroy()` sends none, and the peer would keep waiting.
  const abort = (error?: Error): void => {
    process.nextTick(() => call.emit('error', error ?? new Error('the stream was cancelled')));
  };
  return new GrpcStream<Out>(call, abort);
}

export function listenToServerStream<In, Out>(
  call: ServerDuplexStream<In, Out>,
  stream: GrpcStream<Out>,
  events: RpcStreamEvents<In>,
): void {
  const path = call.getPath();
  let hasReportedEnd = false;
  const finish = (reason: string): void => {
    if (hasReportedEnd) return;
    hasReportedEnd = true;
    stream.onOver();
    events.onEnd({ reason, isRefused: false });
    call.end();
  };
  call.on('data', (message: In) => {
    if (!stream.isOver) during(path, () => events.onMessage(message));
  });
  call.on('drain', () => {
    if (!stream.isEnded) events.onDrain?.();
  });
  call.on('error', (error: Error) => finish(error.message));
  call.on('cancelled', () => finish('the peer or its connection is gone'));
  call.on('end', () => finish('the peer ended the stream'));
  call.on('close', () => finish('the stream was closed'));
}
