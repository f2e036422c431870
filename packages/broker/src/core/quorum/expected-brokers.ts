/**
 * Estimates how many brokers the cluster has, which caps the replication factor of internal topics.
 *
 * The registered brokers alone are too few while a new cluster starts, so the configured voters count as well. A voter is left
 * out if it has been removed, or has said that it is only a controller. Such a node never registers, so it is pinged to find out.
 */
import { maxOf, type Clock, type NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { PingResult } from './ping-node.ts';
import type { QuorumMembers } from './quorum-members.ts';

export interface ExpectedBrokersOptions {
  readonly config: Pick<BrokerConfig, 'view' | 'voters'>;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  readonly members: Pick<QuorumMembers, 'voterIds' | 'addresses'>;
  readonly ping: (address: string) => Promise<PingResult>;
}

/** The time within which the brokers of a new cluster usually start. */
const startingTogetherMs = 30_000;

export class ExpectedBrokers {
  readonly #options: ExpectedBrokersOptions;
  readonly #controllerOnlyIds = new Set<NodeId>();
  readonly #pingedIds = new Set<NodeId>();
  readonly #startedMs: number;

  constructor(options: ExpectedBrokersOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  /** Also pings the voters that have not registered, so that the caller's next attempt gets a better estimate. */
  count(): number {
    const { config, image, members } = this.#options;
    const { brokers } = image();
    const voters = config.voters.map(({ id }) => id).filter((id) => members.voterIds.includes(id));
    const brokerVoters = voters.filter((id) => brokers.has(id) || !this.#controllerOnlyIds.has(id));
    for (const id of brokerVoters) void this.learnRoleOf(id);
    const awaited = brokerVoters.length > 0 ? brokerVoters.length : Math.min(voters.length, this.#brokersBesideControllers());
    return Math.max(brokers.size, awaited);
  }

  /** Call this whenever a voter is reached, so that its role is known even if it is down later. */
  async learnRoleOf(id: NodeId): Promise<void> {
    const { image, members, ping } = this.#options;
    const address = members.addresses.get(id);
    if (address === undefined || image().brokers.has(id) || this.#pingedIds.has(id)) return;
    this.#pingedIds.add(id);
    const response = await ping(address);
    this.#pingedIds.delete(id);
    if (typeof response !== 'object' || response.nodeId !== id) return;
    if (response.isControllerOnly === true) this.#controllerOnlyIds.add(id);
    else this.#controllerOnlyIds.delete(id);
  }

  /** If no voter is a broker, only a replication factor that the operator has set tells how many brokers are coming. */
  #brokersBesideControllers(): number {
    const { config, clock } = this.#options;
    const keys = ['default.replication.factor', 'offsets.topic.replication.factor'] as const;
    const factors = keys.filter((key) => config.view.isSet(key)).map((key) => config.view.number(key));
    if (factors.length > 0) return maxOf(factors);
    return clock.monotonicMs() - this.#startedMs < startingTogetherMs ? Infinity : 1;
  }
}
