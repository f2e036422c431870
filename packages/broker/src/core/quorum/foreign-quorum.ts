/**
 * Detects that the only voter of a cluster is configured with the addresses of another cluster's quorum.
 *
 * That happens when a node is started once without `--join` or its list of voters. The voter set in its log overrides the
 * corrected configuration, so it would keep accepting writes in a cluster that the operator created by accident.
 *
 * It also detects a quorum that was recovered on two nodes. Both are then the only voter, with one cluster id and generation.
 */
import { setRepeating, type NodeId, type Timer, type Timers } from '@jackdaw/base';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { addressText } from '../../runtime/config/endpoints.ts';
import type { QuorumView } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { generationOf } from './generation.ts';
import { pingNode } from './ping-node.ts';

export interface ForeignQuorumOptions {
  readonly config: BrokerConfig;
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly clusterId: string;
  readonly voterIds: () => readonly NodeId[];
  readonly generation: () => number | null;
  /** Called when the other cluster first responds after this node has started. */
  readonly onFound: (error: ForeignQuorumError) => void;
}

export class ForeignQuorumError extends Error {
  override readonly name = 'ForeignQuorumError';
  readonly remedy: string;

  constructor(problem: string, remedy: string) {
    super(problem);
    this.remedy = remedy;
  }
}

/** Whether a node reports that it is the only voter, and the leader. */
export function leadsAlone(nodeId: NodeId, { leaderId, voters }: QuorumView): boolean {
  return leaderId === nodeId && voters.every((voter) => voter.nodeId === nodeId);
}

const pingTimeoutMs = 1_000;
const intervalMs = 5_000;

export class ForeignQuorumCheck {
  readonly #options: ForeignQuorumOptions;
  readonly #addresses: readonly string[];
  #timer: Timer | null = null;
  #error: ForeignQuorumError | null = null;
  #isClosed = false;

  constructor(options: ForeignQuorumOptions) {
    const { voters, nodeId, bootstrapServers } = options.config;
    this.#options = options;
    this.#addresses = [...new Set([...bootstrapServers, ...voters.filter(({ id }) => id !== nodeId).map(addressText)])];
  }

  /** Describes the conflict that the last check found, or is null. */
  get problem(): string | null {
    return this.#error === null ? null : `${this.#error.message}; ${this.#error.remedy}`;
  }

  /** Rejects with ForeignQuorumError. The other cluster may be down, so the check is repeated. */
  async start(): Promise<void> {
    if (!this.#applies) return;
    const error = await this.#check();
    if (error !== null) throw error;
    if (!this.#isClosed) this.#timer = setRepeating(this.#options.timers, intervalMs, () => void this.#checkAgain());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  get #applies(): boolean {
    const [first, ...others] = this.#options.voterIds();
    return this.#addresses.length > 0 && first === this.#options.config.nodeId && others.length === 0;
  }

  async #checkAgain(): Promise<void> {
    const error = this.#applies ? await this.#check() : null;
    if (error !== null && this.#error === null) this.#options.onFound(error);
    this.#error = error;
  }

  /**
   * Pings the configured addresses, and returns an error if they lead to another cluster or to a second recovery of this one.
   * Another node of this cluster at one of the addresses shows that the configuration is meant for this cluster.
   */
  async #check(): Promise<ForeignQuorumError | null> {
    const { config, rpc, clusterId } = this.#options;
    const results = await Promise.all(
      this.#addresses.map((address) => pingNode(rpc, address, { clusterId: '', timeoutMs: pingTimeoutMs })),
    );
    const others = results.flatMap((result, i) =>
      typeof result === 'object' && result.quorum ? [{ ...result, address: this.#addresses[i] }] : [],
    );
    const generation = this.#options.generation() ?? 0;
    const twin = others.find(
      ({ nodeId, quorum, ...other }) =>
        other.clusterId === clusterId &&
        nodeId !== config.nodeId &&
        quorum &&
        leadsAlone(nodeId, quorum) &&
        generationOf(quorum.commitIndex) === generation,
    );
    if (twin !== undefined && generation > 0) {
      return new ForeignQuorumError(
        `the quorum was recovered both on this node and on node ${twin.nodeId} at ${twin.address}, so they are separate clusters`,
        'keep the one with the newer metadata running. Stop the other, run `jackdaw server rejoin` on it, and start it again',
      );
    }
    const directories = [...new Set([...config.logDirs, config.metadataLogDir])].join(' and ');
    if (twin !== undefined) {
      return new ForeignQuorumError(
        `this node and node ${twin.nodeId} at ${twin.address} were each started alone, so they are separate clusters with one id`,
        'to form one cluster, keep the node whose topics you need, and start the others empty with --join. If you need none, ' +
          `start the nodes on new volumes. The topics in ${directories} will then no longer be served`,
      );
    }
    const foreign = others.find((other) => other.clusterId !== clusterId);
    if (foreign === undefined || others.some((other) => other.clusterId === clusterId && other.nodeId !== config.nodeId))
      return null;
    return new ForeignQuorumError(
      `this node is the only voter of cluster ${clusterId}, but it is configured with ${foreign.address}, ` +
        `which belongs to cluster ${foreign.clusterId}`,
      `to join that cluster, move everything out of ${directories}, ` +
        'whose topics will no longer be served. To keep this cluster, remove that address, and start the other nodes empty ' +
        'with --join. If no node has data that you need, start all of them on new volumes',
    );
  }
}
