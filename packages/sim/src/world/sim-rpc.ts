/**
 * `RpcNetwork` over the simulated network. Each stream has its own connection, and messages are serialized with the real
 * codecs, so that nodes share no objects.
 *
 * Streams are ordered, as in gRPC. Depending on the seed, Raft messages may also be lost, duplicated or reordered, which Raft
 * must tolerate (E10). Inter-broker transaction requests and responses may each be delayed by seconds, to simulate a slow
 * broker (C6).
 */
import { Buffer } from 'node:buffer';
import { sometimes, type Prng } from '@jackdaw/base';
import type { RpcChannel, RpcEnd, RpcFailure, RpcHandlers, RpcHeaders, RpcMethod, RpcNetwork, RpcServer } from '@jackdaw/broker';
import { rpcMethods, type RpcStream, type RpcStreamEvents, type RpcStreamHandler } from '@jackdaw/broker';
import { ProcessDied, type SimProcess } from './process.ts';
import type { QuorumFrame, QuorumTap } from './quorum-tap.ts';
import type { EndEvents, WireEnd, Wires } from './wire.ts';

export interface RpcKnobs {
  /** The probability that a Raft message is lost. */
  readonly loss: number;
  readonly duplicates: number;
  /** The probability that a Raft message is held back and delivered after a later message. */
  readonly reordering: number;
  /** The probability that an inter-broker transaction request or response is delayed. */
  readonly lateCalls?: number;
}

const maxLateMs = 10_000;

/** A stream applies backpressure when it has more than this many bytes in flight. */
const highWaterBytes = 256 * 1024;
/** The sum of the real channels' keepalive time and keepalive timeout. */
const keepaliveMs = 4_000;

export interface SimRpcOptions {
  readonly wires: Wires;
  readonly process: SimProcess;
  readonly prng: Prng;
  readonly knobs: RpcKnobs;
  readonly counts: { replicationStreams: number; replicationMessages: number };
  /** Returns the observer of quorum messages, if any. */
  readonly tap: () => QuorumTap | null;
}

export function createSimRpc(options: SimRpcOptions): RpcNetwork {
  return {
    channel: (address) => new SimChannel(options, address),
    serve: (host, port, handlers) => serve(options, `${host || options.process.host}:${port}`, handlers),
  };
}

class SimChannel implements RpcChannel {
  readonly #options: SimRpcOptions;
  readonly #address: string;
  readonly #streams = new Set<StreamEnd<object, object>>();
  #isClosed = false;

  constructor(options: SimRpcOptions, address: string) {
    this.#options = options;
    this.#address = address;
  }

  open<Out extends object, In extends object>(
    method: RpcMethod<Out, In>,
    headers: RpcHeaders,
    events: RpcStreamEvents<In>,
  ): RpcStream<Out> {
    const { wires, process } = this.#options;
    const stream = new StreamEnd<Out, In>(this.#options, {
      serialize: method.requestSerialize,
      deserialize: method.responseDeserialize,
      path: method.path,
    });
    if (method.path === rpcMethods.fetch.path) this.#options.counts.replicationStreams++;
    const known = stream as unknown as StreamEnd<object, object>;
    this.#streams.add(known);
    stream.events = {
      ...boundEvents(events),
      onEnd: (end) => {
        this.#streams.delete(known);
        events.onEnd(end);
      },
    };
    stream.attach(
      wires.dial({
        process,
        address: this.#address,
        greeting: Buffer.from(JSON.stringify({ path: method.path, headers })),
        keepaliveMs,
        events: stream.endEvents(),
        onConnected: () => stream.onConnected(),
        onFailed: (reason, isRefused) => stream.notifyEnd({ reason, isRefused }),
      }),
    );
    return stream;
  }

  call<Request extends object, Response extends object>(
    method: RpcMethod<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response | RpcFailure> {
    const { wires, process } = this.#options;
    return new Promise((resolve) => {
      const timer = process.after(timeoutMs, 'call timeout', () => {
        end.reset('deadline');
        resolve('failed');
      });
      const settle = (outcome: Response | RpcFailure): void => {
        timer.cancel();
        resolve(outcome);
      };
      const end = wires.dial({
        process,
        address: this.#address,
        greeting: Buffer.from(JSON.stringify({ path: method.path, headers: {} })),
        keepaliveMs,
        events: {
          onPayload: (payload) => settle(method.responseDeserialize(Buffer.from(payload))),
          onTaken: () => null,
          onEnd: () => settle('failed'),
        },
        onConnected: () => end.send(method.requestSerialize(request)),
        onFailed: (_reason, isRefused) => settle(isRefused ? 'refused' : 'failed'),
      });
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const stream of [...this.#streams]) stream.cancel();
  }
}

function boundEvents<In>(events: RpcStreamEvents<In>): RpcStreamEvents<In> {
  return {
    onOpen: () => events.onOpen?.(),
    onMessage: (message) => events.onMessage(message),
    onDrain: () => events.onDrain?.(),
    onEnd: (end) => events.onEnd(end),
  };
}

interface StreamCodec<Out, In> {
  readonly serialize: (message: Out) => Buffer;
  readonly deserialize: (bytes: Buffer) => In;
  readonly path: string;
}

/** One end of an RPC stream. Its events are always delivered asynchronously. */
class StreamEnd<Out, In> implements RpcStream<Out> {
  readonly #options: SimRpcOptions;
  readonly #codec: StreamCodec<Out, In>;
  readonly #isLossy: boolean;
  events: RpcStreamEvents<In> | null = null;
  #wire: WireEnd | null = null;
  /** The messages written before the connection was established. */
  #early: Buffer[] = [];
  #isConnected = false;
  #isOver = false;
  #isWritable = true;
  #wantsDrain = false;
  #queued = 0;
  /** A Raft message that is being held back until the next one has been sent. */
  #overtaken: Buffer | null = null;

  constructor(options: SimRpcOptions, codec: StreamCodec<Out, In>) {
    this.#options = options;
    this.#codec = codec;
    this.#isLossy = codec.path === rpcMethods.raftLink.path;
  }

  get queuedMessages(): number {
    return this.#queued;
  }

  get isWritable(): boolean {
    return this.#isWritable;
  }

  attach(wire: WireEnd): void {
    this.#wire = wire;
  }

  /** Attaches the server side, which is connected from the start. */
  attachConnected(wire: WireEnd): void {
    this.#wire = wire;
    this.#isConnected = true;
  }

  onConnected(): void {
    this.#isConnected = true;
    const early = this.#early;
    this.#early = [];
    for (const bytes of early) this.#transmit(bytes);
  }

  write(message: Out): boolean {
    if (this.#options.process.isDead) throw new ProcessDied();
    if (!this.#isWritable || this.#isOver) return false;
    if (this.#isLossy) this.#options.tap()?.onSent(this.#options.process, message as object as QuorumFrame);
    if (this.#codec.path === rpcMethods.fetch.path) this.#options.counts.replicationMessages++;
    const bytes = this.#codec.serialize(message);
    this.#queued++;
    if (this.#isConnected) this.#transmit(bytes);
    else this.#early.push(bytes);
    // As with Node's streams, backpressure lasts until the drain event.
    this.#wantsDrain ||= (this.#wire?.inFlightBytes ?? 0) > highWaterBytes;
    return !this.#wantsDrain;
  }

  end(): void {
    if (!this.#isWritable) return;
    this.#isWritable = false;
    this.#wire?.end();
    this.#notifyEndLater('the stream was ended');
  }

  cancel(error?: Error): void {
    if (this.#isOver) return;
    this.#isWritable = false;
    this.#wire?.reset(error?.message ?? 'cancelled');
    this.#notifyEndLater(error?.message ?? 'cancelled');
  }

  #notifyEndLater(reason: string): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.process.after(0, 'stream end', () => this.events?.onEnd({ reason, isRefused: false }));
  }

  notifyEnd(end: RpcEnd): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#isWritable = false;
    this.events?.onEnd(end);
  }

  endEvents(): EndEvents {
    return {
      onPayload: (payload) => {
        if (this.#isOver) return;
        if (payload.length === 1 && payload[0] === openMark) return this.events?.onOpen?.();
        const bytes = Buffer.from(payload.subarray(1));
        const message = this.#codec.deserialize(bytes);
        if (this.#isLossy) this.#options.tap()?.onDelivered(this.#options.process, message as object as QuorumFrame);
        this.events?.onMessage(message);
        // Overwrite a replication message after it has been handled. The real replication transport reuses its receive buffer, so
        // code that keeps a view into the message must fail in the simulator too.
        if (this.#codec.path === rpcMethods.fetch.path) bytes.fill(overwrittenByte);
      },
      onTaken: () => {
        this.#queued = Math.max(0, this.#queued - 1);
        if (!this.#wantsDrain || (this.#wire?.inFlightBytes ?? 0) > highWaterBytes / 2) return null;
        this.#wantsDrain = false;
        return () => {
          if (!this.#isOver) this.events?.onDrain?.();
        };
      },
      onEnd: (reason) => this.notifyEnd({ reason, isRefused: false }),
    };
  }

  /** Notifies the client that the server has accepted its stream. */
  sendOpen(): void {
    this.#queued++;
    this.#wire?.send(Uint8Array.of(openMark));
  }

  #transmit(bytes: Buffer): void {
    const framed = Buffer.concat([messagePrefix, bytes]);
    if (this.#isLossy) this.#transmitLossy(framed);
    else if (this.#codec.path === rpcMethods.peerLink.path) this.#transmitCall(framed);
    else this.#wire?.send(framed);
  }

  #transmitCall(bytes: Buffer): void {
    const { prng, process, knobs } = this.#options;
    const { lateCalls = 0 } = knobs;
    if (lateCalls === 0 || !prng.chance(lateCalls)) return this.#wire?.send(bytes);
    sometimes('fault: a call between brokers about a transaction comes late');
    process.after(prng.float() * prng.float() * maxLateMs, 'late call', () => this.#wire?.send(bytes));
  }

  #transmitLossy(bytes: Buffer): void {
    const { prng, knobs } = this.#options;
    if (knobs.loss > 0 && prng.chance(knobs.loss)) {
      this.#queued--;
      return;
    }
    if (knobs.reordering > 0 && this.#overtaken === null && prng.chance(knobs.reordering)) {
      this.#overtaken = bytes;
      return;
    }
    this.#wire?.send(bytes);
    if (knobs.duplicates > 0 && prng.chance(knobs.duplicates)) this.#wire?.send(bytes);
    if (this.#overtaken !== null) {
      const late = this.#overtaken;
      this.#overtaken = null;
      this.#wire?.send(late);
    }
  }
}

const overwrittenByte = 0xdb;
const openMark = 1;
const messagePrefix = Uint8Array.of(0);

function serve(options: SimRpcOptions, address: string, handlers: RpcHandlers): Promise<RpcServer> {
  const { wires, process } = options;
  const streams = new Set<{ end(): void }>();
  const take = <In extends object, Out extends object>(
    end: WireEnd,
    taken: { method: RpcMethod<In, Out>; headers: RpcHeaders; handler: RpcStreamHandler<In, Out> },
  ): EndEvents => {
    const { method } = taken;
    const stream = new StreamEnd<Out, In>(options, {
      serialize: method.responseSerialize,
      deserialize: method.requestDeserialize,
      path: method.path,
    });
    stream.attachConnected(end);
    const events = taken.handler(stream, taken.headers);
    streams.add(stream);
    stream.events = {
      ...boundEvents(events),
      onEnd: (streamEnd) => {
        streams.delete(stream);
        events.onEnd(streamEnd);
      },
    };
    if (stream.isWritable) stream.sendOpen();
    return stream.endEvents();
  };
  const listening = wires.listen(address, {
    process,
    accept: (end, greeting) => {
      const { path, headers } = JSON.parse(Buffer.from(greeting).toString()) as { path: string; headers: RpcHeaders };
      if (path === rpcMethods.raftLink.path)
        return take(end, { method: rpcMethods.raftLink, headers, handler: handlers.raftLink });
      if (path === rpcMethods.controllerLink.path) {
        return take(end, { method: rpcMethods.controllerLink, headers, handler: handlers.controllerLink });
      }
      if (path === rpcMethods.fetch.path && handlers.fetch !== undefined) {
        return take(end, { method: rpcMethods.fetch, headers, handler: handlers.fetch });
      }
      if (path === rpcMethods.peerLink.path && handlers.peerLink !== undefined) {
        return take(end, { method: rpcMethods.peerLink, headers, handler: handlers.peerLink });
      }
      if (path !== rpcMethods.controllerPing.path) return null;
      return handlePing(end, handlers);
    },
  });
  return Promise.resolve({
    port: Number(address.slice(address.lastIndexOf(':') + 1)),
    close: () => {
      listening.close();
      for (const stream of [...streams]) stream.end();
      return Promise.resolve();
    },
  });
}

function handlePing(end: WireEnd, handlers: RpcHandlers): EndEvents {
  const { controllerPing } = rpcMethods;
  return {
    onPayload: (payload) => {
      const response = handlers.controllerPing(controllerPing.requestDeserialize(Buffer.from(payload)));
      end.send(controllerPing.responseSerialize(response));
      end.end();
    },
    onTaken: () => null,
    onEnd: () => undefined,
  };
}
