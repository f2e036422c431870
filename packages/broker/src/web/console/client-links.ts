/**
 * Kafka connections between consoles and brokers: those that this broker's console opens, and those that it accepts from any
 * console.
 *
 * They use the same connection handler as the Kafka ports, with the console's user already authenticated. The same request
 * handlers, ACLs, quotas and audit log therefore apply, whichever listeners are configured. Brokers trust each other here, as
 * on their other streams.
 */
import type { Clock, NodeId, Scheduler } from '@jackdaw/base';
import type { BrokerSocket } from '@jackdaw/client';
import { linkListenerName } from '@jackdaw/metadata';
import { Connection, type ConnectionHandler, type ConnectionLimits } from '../../core/net/connection.ts';
import type { ClientBytesMessage, ClientIdentityMessage } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork, RpcStream, RpcStreamEvents } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import { fromForwarded, toForwarded, type Principal } from '../../core/security/principal.ts';
import { StreamEnd, streamPair } from './stream-end.ts';

/** The principal and client address that a link acts for. */
export interface LinkUser {
  readonly principal: Principal;
  readonly address: string;
}

export interface ClientLinksOptions {
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  /** Returns the `host:port` of a broker's gRPC listener, or undefined if the broker is not registered. */
  readonly addressOf: (brokerId: NodeId) => string | undefined;
  readonly rpc: RpcNetwork;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly limits: ConnectionLimits;
  readonly handler: ConnectionHandler;
}

export class ClientLinks {
  readonly #options: ClientLinksOptions;
  readonly #connections = new Set<Connection>();
  #created = 0;

  constructor(options: ClientLinksOptions) {
    this.#options = options;
  }

  /** Opens a connection for this broker's console. Throws if the target broker is not registered. */
  connect(brokerId: NodeId, user: LinkUser): BrokerSocket {
    const { scheduler, nodeId } = this.#options;
    if (brokerId === nodeId) {
      const [client, server] = streamPair(scheduler, user.address);
      this.#serve(server, user);
      return client;
    }
    return this.#open(brokerId, user);
  }

  /** Accepts a stream that another broker's console has opened. */
  readonly handleClient = (stream: RpcStream<ClientBytesMessage>): RpcStreamEvents<ClientBytesMessage> => {
    let end: StreamEnd | null = null;
    return {
      onMessage: ({ data, identity }) => {
        if (end !== null) {
          end.receive(data ?? new Uint8Array(0));
          return;
        }
        end = this.#accept(stream, identity ?? null);
      },
      onDrain: () => end?.onDrain(),
      onEnd: () => end?.onEnd(),
    };
  };

  close(): void {
    for (const connection of this.#connections) connection.close('the broker is shutting down');
  }

  #accept(stream: RpcStream<ClientBytesMessage>, identity: ClientIdentityMessage | null): StreamEnd | null {
    if (identity === null || identity.clusterId !== this.#options.clusterId()) {
      stream.cancel(new Error('the first message has no identity, or has the wrong cluster id'));
      return null;
    }
    const { address } = identity;
    const end = this.#endOf(stream, address);
    this.#serve(end, { principal: fromForwarded(identity), address });
    return end;
  }

  #open(brokerId: NodeId, { principal, address }: LinkUser): BrokerSocket {
    const { rpc, addressOf, clusterId } = this.#options;
    const rpcAddress = addressOf(brokerId);
    if (rpcAddress === undefined) throw new Error(`broker ${brokerId} is not registered`);
    // Use one channel per connection, so that one user's large response does not delay another's.
    const channel = rpc.channel(rpcAddress, 'data', { clusterId: clusterId(), nodeId: brokerId });
    const stream = channel.open(
      rpcMethods.peerClient,
      {},
      {
        onMessage: ({ data }) => end.receive(data ?? new Uint8Array(0)),
        onDrain: () => end.onDrain(),
        onEnd: () => {
          end.onEnd();
          channel.close();
        },
      },
    );
    const end: StreamEnd = this.#endOf(stream, rpcAddress);
    const identity = { clusterId: clusterId(), ...toForwarded(principal), address };
    stream.write({ identity });
    return end;
  }

  #endOf(stream: RpcStream<ClientBytesMessage>, remoteAddress: string): StreamEnd {
    const carrier = { send: (data: Uint8Array) => stream.write({ data }), end: () => stream.end() };
    return new StreamEnd({ scheduler: this.#options.scheduler, carrier, remoteAddress });
  }

  #serve(socket: StreamEnd, { principal, address }: LinkUser): void {
    const { limits, clock, handler } = this.#options;
    const connection = new Connection(socket, {
      id: `console-${address}-${this.#created++}`,
      listenerName: linkListenerName,
      limits,
      clock,
      principal,
      handler: {
        isLarge: (frame) => handler.isLarge(frame),
        mayOverlap: (frame) => handler.mayOverlap(frame),
        onRequest: (source, frame, slot) => handler.onRequest(source, frame, slot),
        onClosed: (source, reason) => {
          this.#connections.delete(source);
          handler.onClosed(source, reason);
        },
      },
    });
    this.#connections.add(connection);
  }
}
