/**
 * Tests half-open connections, where the peer disappears without closing the socket.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { test } from 'node:test';
import { controlChannelOptions } from '../../../src/runtime/rpc/channel-options.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import { noStreamEvents, type RpcEnd, type RpcStream } from '../../../src/runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../../src/runtime/rpc/services.ts';
import type { RaftFrame } from '../../../src/runtime/rpc/raft-codec.ts';

/** A TCP proxy that, once frozen, discards all data, like a dead host. */
class Freezer {
  readonly #server: Server;
  readonly #sockets: Socket[] = [];
  #isFrozen = false;

  constructor(port: number) {
    this.#server = createServer((inner) => {
      const outer = connect(port, '127.0.0.1');
      this.#sockets.push(inner, outer);
      const forward = (from: Socket, to: Socket): void => {
        from.on('data', (bytes: Buffer) => this.#isFrozen || to.write(bytes));
        from.on('error', () => undefined);
      };
      forward(inner, outer);
      forward(outer, inner);
    });
  }

  async listen(): Promise<number> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  freeze(): void {
    this.#isFrozen = true;
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }
}

const intervalMs =
  Number(controlChannelOptions['grpc.keepalive_time_ms']) + Number(controlChannelOptions['grpc.keepalive_timeout_ms']);
const timeout = 3 * intervalMs;

test('F2: a half-open link between brokers ends on both sides within three keepalive intervals', { timeout }, async () => {
  let onServerEnd: (end: RpcEnd) => void = () => undefined;
  const serverEnd = new Promise<RpcEnd>((resolve) => (onServerEnd = resolve));
  const network = createGrpcNetwork();
  const server = await network.serve('127.0.0.1', 0, {
    raftLink: (stream: RpcStream<RaftFrame>) => ({ onMessage: (frame) => stream.write(frame), onEnd: onServerEnd }),
    controllerLink: () => noStreamEvents,
    controllerPing: () => ({ clusterId: '', nodeId: 1, incarnationId: '' }),
  });
  const freezer = new Freezer(server.port);
  const channel = network.channel(`127.0.0.1:${await freezer.listen()}`, 'control');
  try {
    let onAnswer: () => void = () => undefined;
    const response = new Promise<void>((resolve) => (onAnswer = resolve));
    const clientEnd = new Promise<RpcEnd>((resolve) => {
      const stream = channel.open(rpcMethods.raftLink, {}, { onMessage: onAnswer, onEnd: resolve });
      stream.write({ from: 1, to: 2 });
    });
    await response;
    freezer.freeze();
    assert.match((await clientEnd).reason, /./);
    await serverEnd;
  } finally {
    channel.close();
    freezer.close();
    await server.close();
  }
});
