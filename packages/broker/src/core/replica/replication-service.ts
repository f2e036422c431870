/**
 * Connects the replication streams to the inter-broker network. It serves the Fetch method as a leader, and keeps a link to
 * each leader that this broker follows.
 */
import type { Clock, NodeId, Scheduler } from '@jackdaw/base';
import type { PartitionFollower } from '@jackdaw/replication';
import {
  noStreamEvents,
  type RpcChannel,
  type RpcNetwork,
  type RpcStream,
  type RpcStreamEvents,
} from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { FollowerMessage } from '../../runtime/rpc/messages.ts';
import { FollowerStream, type FollowerStreamOptions } from './follower-stream.ts';
import type { Partition } from './partition.ts';
import { LeaderLink, type FollowerTransport, type LeaderLinkOptions, type TransportEvents } from './leader-link.ts';
import type { PartitionPush } from '../../runtime/rpc/push-codec.ts';

export interface ReplicationServiceOptions {
  readonly rpc: RpcNetwork;
  readonly scheduler: Scheduler;
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  readonly brokerEpoch: () => number;
  readonly clock: Clock;
  /** Returns a broker's gRPC `host:port`, or undefined if it is not registered. */
  readonly addressOf: (brokerId: NodeId) => string | undefined;
  readonly leader: Omit<FollowerStreamOptions, 'clusterId' | 'clock' | 'scheduler' | 'writer'>;
  readonly follower: Pick<
    LeaderLinkOptions,
    | 'maxRetryMs'
    | 'append'
    | 'onTruncated'
    | 'mayTruncate'
    | 'beforeRecopy'
    | 'onWrongStart'
    | 'onFailure'
    | 'onStreamEnd'
    | 'pauseAfter'
  >;
}

export class ReplicationService {
  readonly #options: ReplicationServiceOptions;
  readonly #streams = new Set<FollowerStream>();
  readonly #links = new Map<NodeId, LeaderLink>();
  readonly #linkOf = new Map<Partition, LeaderLink>();
  readonly #channels = new Map<NodeId, { address: string; channel: RpcChannel }>();
  #isClosed = false;

  constructor(options: ReplicationServiceOptions) {
    this.#options = options;
  }

  /** Server side of the Fetch method. */
  readonly handleFetch = (rpcStream: RpcStream<PartitionPush[]>): RpcStreamEvents<FollowerMessage> => {
    if (this.#isClosed) {
      rpcStream.end();
      return noStreamEvents;
    }
    const stream = new FollowerStream({
      ...this.#options.leader,
      clusterId: this.#options.clusterId(),
      clock: this.#options.clock,
      scheduler: this.#options.scheduler,
      writer: {
        write: (push) => rpcStream.write(push),
        close: (error) => {
          if (error !== null) rpcStream.cancel(error);
          else rpcStream.end();
        },
      },
    });
    this.#streams.add(stream);
    return {
      onMessage: (message) => stream.onMessage(message),
      onDrain: () => stream.onDrain(),
      onEnd: () => {
        this.#streams.delete(stream);
        stream.close(null);
      },
    };
  };

  follow(partition: Partition, follower: PartitionFollower): void {
    this.unfollow(partition);
    if (this.#isClosed) return;
    let link = this.#links.get(follower.leader);
    if (link === undefined) this.#links.set(follower.leader, (link = this.#newLink(follower.leader)));
    this.#linkOf.set(partition, link);
    link.follow(partition, follower);
  }

  unfollow(partition: Partition): void {
    this.#linkOf.get(partition)?.unfollow(partition);
    this.#linkOf.delete(partition);
  }

  /** Returns the link on which this broker follows the partition. */
  linkOf(partition: Partition): LeaderLink | undefined {
    return this.#linkOf.get(partition);
  }

  onDurable(partition: Partition): void {
    this.#linkOf.get(partition)?.onDurable(partition);
  }

  /** Called when this broker has re-registered, so that leaders get its positions under the new broker epoch. */
  onBrokerEpoch(): void {
    for (const link of this.#links.values()) link.onBrokerEpoch();
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
    for (const stream of this.#streams) stream.close(null);
    for (const { channel } of this.#channels.values()) channel.close();
    this.#links.clear();
    this.#linkOf.clear();
  }

  #newLink(leaderId: NodeId): LeaderLink {
    return new LeaderLink({
      ...this.#options.follower,
      clock: this.#options.clock,
      scheduler: this.#options.scheduler,
      leaderId,
      hello: () => ({
        clusterId: this.#options.clusterId(),
        brokerId: this.#options.nodeId,
        brokerEpoch: this.#options.brokerEpoch(),
      }),
      connect: (events) => this.#connect(leaderId, events),
    });
  }

  #connect(leaderId: NodeId, events: TransportEvents): FollowerTransport {
    const channel = this.#channelOf(leaderId);
    if (channel === null) {
      const timer = this.#options.scheduler.setTimer(0, () => events.onEnd('the leader is not registered'));
      return { write: () => undefined, cancel: () => timer.cancel() };
    }
    return channel.open(
      rpcMethods.fetch,
      {},
      {
        onMessage: (push) => events.onPush(push),
        onEnd: ({ reason }) => events.onEnd(reason),
      },
    );
  }

  /** Returns the channel to a leader, replacing it if the broker has registered a new address. */
  #channelOf(leaderId: NodeId): RpcChannel | null {
    const address = this.#options.addressOf(leaderId);
    if (address === undefined) return null;
    const known = this.#channels.get(leaderId);
    if (known !== undefined && known.address === address) return known.channel;
    known?.channel.close();
    const { rpc, clusterId } = this.#options;
    const channel = rpc.channel(address, 'data', { clusterId: clusterId(), nodeId: leaderId });
    this.#channels.set(leaderId, { address, channel });
    return channel;
  }
}
