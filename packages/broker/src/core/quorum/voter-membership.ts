/**
 * Keeps a controller node's entry in the voter set up to date.
 *
 * A voter whose address differs from the one in the quorum's log reports it to the leader (UpdateRaftVoter, KIP-853). That
 * works because it can still reach the others over the streams that it opens itself. With `controller.quorum.auto.join.enable`,
 * a non-voter asks to become a voter as soon as it follows the quorum.
 */
import { sometimes, type NodeId, type Timer, type Timers } from '@jackdaw/base';
import { kraftVersionFeature, supportedFeatures } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import type { ControllerClient } from './controller-client.ts';
import { controllerApis } from './controller-apis.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import { decodeEndpoints, type VoterEndpoint } from '../../runtime/rpc/voter-codec.ts';

export interface VoterMembershipOptions {
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  readonly timers: Timers;
  readonly controller: ControllerClient;
  readonly quorum: QuorumDriver;
  /** Returns the address at which other nodes reach this one, or null if there is none. */
  readonly endpoint: () => VoterEndpoint | null;
  /** `controller.quorum.auto.join.enable` */
  readonly mayJoin: boolean;
  readonly onFailure: (what: string, error: unknown) => void;
}

const intervalMs = 1_000;
const timeoutMs = 5_000;

export class VoterMembership {
  readonly #options: VoterMembershipOptions;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: VoterMembershipOptions) {
    this.#options = options;
  }

  start(): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.timers.setTimer(intervalMs, () => void this.#reconcile().finally(() => this.start()));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #reconcile(): Promise<void> {
    const { quorum, nodeId, mayJoin, onFailure } = this.#options;
    const endpoint = this.#options.endpoint();
    const { voters, softState } = quorum;
    if (endpoint === null || voters === null || softState.leaderId === null) return;
    const own = voters.get(nodeId);
    const { directoryId } = quorum.status;
    try {
      if (own === undefined) {
        if (mayJoin) await this.#join(directoryId, endpoint);
      } else if (own.directoryId === directoryId && !isReachedAt(endpoint, own.data))
        await this.#updateAddress(directoryId, endpoint);
    } catch (error) {
      if (!this.#isClosed) onFailure(own === undefined ? 'become a voter' : "update this voter's address", error);
    }
  }

  async #join(voterDirectoryId: string, endpoint: VoterEndpoint): Promise<void> {
    const { controller, clusterId, nodeId: voterId } = this.#options;
    const identity = { clusterId: clusterId(), voterId, voterDirectoryId, listeners: [endpoint] };
    const request = { ...identity, timeoutMs, ackWhenCommitted: false };
    const { errorCode, errorMessage } = await controller.call(controllerApis.addRaftVoter, request, timeoutMs);
    if (errorCode === ErrorCode.NONE) sometimes('broker: a node makes itself a voter');
    else if (errorCode !== ErrorCode.DUPLICATE_VOTER) throw new Error(errorMessage ?? errorName(errorCode));
  }

  async #updateAddress(voterDirectoryId: string, endpoint: VoterEndpoint): Promise<void> {
    const { controller, clusterId, nodeId: voterId, quorum } = this.#options;
    const range = supportedFeatures.find(({ name }) => name === kraftVersionFeature);
    const kRaftVersionFeature = {
      minSupportedVersion: range?.minSupportedVersion ?? 0,
      maxSupportedVersion: range?.maxSupportedVersion ?? 0,
    };
    const identity = { clusterId: clusterId(), voterId, voterDirectoryId, listeners: [endpoint] };
    const request = { ...identity, currentLeaderEpoch: quorum.softState.term, kRaftVersionFeature };
    const { errorCode } = await controller.call(controllerApis.updateRaftVoter, request, timeoutMs);
    if (errorCode !== ErrorCode.NONE) throw new Error(errorName(errorCode));
  }
}

function isReachedAt({ name, host, port }: VoterEndpoint, data: Uint8Array): boolean {
  return decodeEndpoints(data).some((one) => one.name === name && one.host === host && one.port === port);
}
