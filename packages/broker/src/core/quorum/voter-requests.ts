/**
 * Handles AddRaftVoter, RemoveRaftVoter and UpdateRaftVoter on the quorum leader (KIP-853).
 *
 * The errors match Kafka's AddVoterHandler, RemoveVoterHandler and UpdateVoterHandler, with two improvements: the leader waits
 * for a new voter to catch up, and it rejects a change that would leave the quorum without a running majority.
 */
import { Buffer } from 'node:buffer';
import type { NodeId } from '@jackdaw/base';
import { kraftVersionFeature, reasonNotSupported, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type {
  AddRaftVoterRequest,
  AddRaftVoterResponseDraft,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponseDraft,
  UpdateRaftVoterRequest,
  UpdateRaftVoterResponseDraft,
} from '@jackdaw/protocol';
import { votingIds, type VoterChange } from '@jackdaw/raft';
import { checkVoterChangeSupported } from './feature-level.ts';
import { addressText } from '../../runtime/config/endpoints.ts';
import type { PingResponseMessage } from '../../runtime/rpc/messages.ts';
import type { RpcFailure } from '../../runtime/rpc/rpc-network.ts';
import type { VoterChangeOutcome } from './pending-voter-changes.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import { decodeEndpoints, encodeEndpoints, type VoterEndpoint } from '../../runtime/rpc/voter-codec.ts';

export interface VoterRequestsOptions {
  readonly quorum: () => QuorumDriver;
  readonly image: () => MetadataImage;
  readonly clusterId: () => string;
  /** The name of the controller listener. */
  readonly listenerName: string;
  /** Pings the node at `host:port` to identify it. */
  readonly ping: (address: string) => Promise<PingResponseMessage | RpcFailure>;
}

interface VoterChangeResponse {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

const done: VoterChangeResponse = { errorCode: ErrorCode.NONE, errorMessage: null };
/** The timeout for RemoveRaftVoter and UpdateRaftVoter, which have no timeout field. */
const defaultTimeoutMs = 15_000;
const minTimeoutMs = 100;
const maxTimeoutMs = 120_000;

export class VoterRequests {
  readonly #options: VoterRequestsOptions;

  constructor(options: VoterRequestsOptions) {
    this.#options = options;
  }

  async add(request: AddRaftVoterRequest): Promise<AddRaftVoterResponseDraft> {
    return { throttleTimeMs: 0, ...(await this.#add(request)) };
  }

  async remove(request: RemoveRaftVoterRequest): Promise<RemoveRaftVoterResponseDraft> {
    return { throttleTimeMs: 0, ...(await this.#remove(request)) };
  }

  async update(request: UpdateRaftVoterRequest): Promise<UpdateRaftVoterResponseDraft> {
    const { errorCode } = await this.#update(request);
    const { id, term } = this.#options.quorum().status;
    const [endpoint] = decodeEndpoints(this.#options.quorum().voters?.get(id)?.data ?? null);
    const currentLeader = { leaderId: id, leaderEpoch: term, host: endpoint?.host ?? '', port: endpoint?.port ?? 0 };
    return { throttleTimeMs: 0, errorCode, currentLeader };
  }

  async #add(request: AddRaftVoterRequest): Promise<VoterChangeResponse> {
    const { voterId: id, voterDirectoryId, listeners, timeoutMs, ackWhenCommitted } = request;
    const error = this.#validateRequest(request) ?? this.#validateListeners(listeners);
    if (error !== null) return error;
    const { voters } = this.#options.quorum();
    if (voters?.get(id)?.isVacant === false) {
      const ids = votingIds(voters).join(', ');
      return failed(ErrorCode.DUPLICATE_VOTER, `Node ${id} is already one of the voters ${ids}.`);
    }
    const directoryId = await this.#directoryOf(id, voterDirectoryId, listeners);
    if (typeof directoryId !== 'string') return directoryId;
    const change: VoterChange = { kind: 'add', id, directoryId, data: encodeEndpoints(listeners) };
    return await this.#change(change, {
      timeoutMs: Math.min(Math.max(timeoutMs, minTimeoutMs), maxTimeoutMs),
      isEnoughProposed: !ackWhenCommitted,
    });
  }

  async #remove(request: RemoveRaftVoterRequest): Promise<VoterChangeResponse> {
    const { voterId: id, voterDirectoryId } = request;
    const voter = this.#options.quorum().voters?.get(id);
    // A configured voter that has never run has no directory id.
    const hasNeverRun = voter?.directoryId === null;
    const error = this.#validateRequest(request, { needsDirectoryId: !hasNeverRun });
    if (error !== null) return error;
    const isNamed = (voter?.directoryId ?? zeroUuid) === voterDirectoryId;
    const matches = isNamed || this.#isLogDirectory(id, voterDirectoryId);
    const directoryId = matches ? (voter?.directoryId ?? null) : voterDirectoryId;
    return await this.#change({ kind: 'remove', id, directoryId }, { timeoutMs: defaultTimeoutMs, isEnoughProposed: false });
  }

  async #update(request: UpdateRaftVoterRequest): Promise<VoterChangeResponse> {
    const { voterId: id, voterDirectoryId: directoryId, listeners, kRaftVersionFeature: range } = request;
    const error = this.#validateRequest(request) ?? this.#validateListeners(listeners);
    if (error !== null) return error;
    const level = this.#options.image().features.get(kraftVersionFeature) ?? 0;
    if (range.minSupportedVersion > level || range.maxSupportedVersion < level) {
      return failed(ErrorCode.INVALID_REQUEST, `Voter ${id} does not support ${kraftVersionFeature} ${level}.`);
    }
    const data = encodeEndpoints(listeners);
    const voter = this.#options.quorum().voters?.get(id);
    const isSame = voter?.directoryId === directoryId && Buffer.compare(voter.data, data) === 0;
    if (isSame) return done;
    return await this.#change({ kind: 'update', id, directoryId, data }, { timeoutMs: defaultTimeoutMs, isEnoughProposed: true });
  }

  #validateRequest(
    { clusterId, voterId, voterDirectoryId }: RemoveRaftVoterRequest,
    { needsDirectoryId } = { needsDirectoryId: true },
  ): VoterChangeResponse | null {
    const own = this.#options.clusterId();
    if (clusterId !== null && clusterId !== own) {
      return failed(ErrorCode.INCONSISTENT_CLUSTER_ID, `The given id "${clusterId}" doesn't match the cluster id "${own}"`);
    }
    if (voterId < 0 || (needsDirectoryId && voterDirectoryId === zeroUuid)) {
      return failed(ErrorCode.INVALID_REQUEST, 'The request must specify both a voter id and a directory id.');
    }
    return checkVoterChangeSupported(this.#options.image());
  }

  #validateListeners(listeners: readonly VoterEndpoint[]): VoterChangeResponse | null {
    const { listenerName } = this.#options;
    if (listeners.some(({ name }) => name === listenerName)) return null;
    const named = listeners.map(({ name }) => name).join(', ') || 'none';
    return failed(
      ErrorCode.INVALID_REQUEST,
      `The voter needs an address for the listener ${listenerName}; the request has ${named}.`,
    );
  }

  /**
   * Returns the id of the directory that will store the new voter's vote, or an error. Kafka's tools identify a controller by
   * the id in meta.properties, which in Jackdaw is a log directory's, so the node itself is asked for the mapping.
   */
  async #directoryOf(
    id: NodeId,
    requestedDirectoryId: string,
    listeners: readonly VoterEndpoint[],
  ): Promise<string | VoterChangeResponse> {
    const endpoint = listeners.find(({ name }) => name === this.#options.listenerName);
    const address = endpoint === undefined ? '' : addressText(endpoint);
    const response = await this.#options.ping(address);
    if (response === 'refused' || response === 'failed') {
      const what = response === 'refused' ? 'connection refused' : 'no response';
      return failed(ErrorCode.REQUEST_TIMED_OUT, `New voter ${id} is not ready to receive requests: ${what} at ${address}.`);
    }
    if (response.nodeId !== id) {
      return failed(ErrorCode.INVALID_REQUEST, `The node at ${address} is node ${response.nodeId}, not node ${id}.`);
    }
    const features = response.features ?? [];
    const level = this.#options.image().features.get(kraftVersionFeature) ?? 0;
    const unsupported = reasonNotSupported(`Node ${id}`, features, { name: kraftVersionFeature, level });
    if (unsupported !== null) return failed(ErrorCode.INVALID_REQUEST, `${unsupported} (${kraftVersionFeature} is ${level})`);
    if (response.isController !== true) {
      const remedy = 'add controller to its process.roles and restart it';
      return failed(ErrorCode.INVALID_REQUEST, `Node ${id} has no controller role, so it cannot vote: ${remedy}.`);
    }
    const directoryId = response.directoryId ?? '';
    if (requestedDirectoryId === directoryId || (response.logDirectoryIds ?? []).includes(requestedDirectoryId))
      return directoryId;
    return failed(ErrorCode.INVALID_VOTER_KEY, `Node ${id} has directory id ${directoryId}, not ${requestedDirectoryId}.`);
  }

  #isLogDirectory(id: NodeId, directoryId: string): boolean {
    return this.#options.image().brokers.get(id)?.logDirs.includes(directoryId) ?? false;
  }

  async #change(change: VoterChange, options: { timeoutMs: number; isEnoughProposed: boolean }): Promise<VoterChangeResponse> {
    const before = votingIds(this.#options.quorum().voters ?? new Map());
    const outcome = await this.#options.quorum().changeVoters(change, options);
    return toResponse(outcome, change, before);
  }
}

function toResponse(outcome: VoterChangeOutcome, change: VoterChange, before: readonly NodeId[]): VoterChangeResponse {
  const { id, kind } = change;
  const timedOut = (message: string): VoterChangeResponse => failed(ErrorCode.REQUEST_TIMED_OUT, message);
  switch (outcome.kind) {
    case 'committed':
    case 'proposed':
      return done;
    case 'notLeader':
      return failed(ErrorCode.NOT_CONTROLLER, 'This node is not the quorum leader.');
    case 'busy':
      return timedOut('Request timed out waiting for leader to handle previous voter change request');
    case 'notInLog':
      return timedOut('Request timed out waiting for the configured voters to be written to the log');
    case 'isVoter':
      return failed(ErrorCode.DUPLICATE_VOTER, `Node ${id} is already one of the voters ${before.join(', ')}.`);
    case 'noVoter': {
      const directory = change.directoryId === null ? '' : ` with directory id ${change.directoryId}`;
      return failed(ErrorCode.VOTER_NOT_FOUND, `Node ${id}${directory} is not one of the voters ${before.join(', ')}.`);
    }
    case 'lastVoter':
      return failed(ErrorCode.INVALID_REQUEST, `Node ${id} is the only voter; add another one before removing it.`);
    case 'noMajority':
      return failed(ErrorCode.INVALID_REQUEST, withoutMajority(change, before, outcome.missing));
    case 'silent':
      return timedOut(`Node ${id} is not replicating from the quorum; check that it is running and can reach the voters.`);
    case 'tooSlow':
      return timedOut(`Aborted add voter operation for ${id} since it is lagging behind; try again later.`);
    case 'lost':
    case 'timedOut': {
      if (!outcome.wasProposed)
        return timedOut(`Request timed out before the quorum could ${kind} voter ${id}; nothing has changed.`);
      return timedOut(`Voter ${id}: the change is not known to be committed; see jackdaw quorum status.`);
    }
  }
}

/** Builds the error for a change after which the quorum would have no running majority, and so could not even undo it. */
function withoutMajority({ id, kind }: VoterChange, before: readonly NodeId[], missing: readonly NodeId[]): string {
  const size = kind === 'remove' ? before.length - 1 : before.length + (before.includes(id) ? 0 : 1);
  const running = size - missing.length;
  const what = kind === 'remove' ? `Without node ${id}` : `With node ${id}`;
  const silent = missing.join(', ');
  const count = `${what}, ${running} of ${size} voters would be running, and a majority is ${Math.floor(size / 2) + 1}`;
  return `${count}. Node ${silent} is not responding: start it, or remove it first.`;
}

function failed(errorCode: ErrorCode, errorMessage: string): VoterChangeResponse {
  return { errorCode, errorMessage };
}
