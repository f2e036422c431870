/**
 * The controller's side of the broker streams. It decodes each request, executes it and encodes the response.
 *
 * A broker's stream acts as its lease (F2, E13). When it breaks, the controller pings the broker over a fresh connection. If
 * the connection is refused or a different process responds, the broker is gone and is fenced immediately. A timeout or another
 * error gives it a short grace period, with the session timeout as the last resort. A new controller has no streams yet, so it
 * pings every broker once. Likewise, a restarted broker need not wait for its previous session to expire.
 */
import { errorMessageOf, sometimes } from '@jackdaw/base';
import type { NodeId, Timers } from '@jackdaw/base';
import {
  failedUpdateFeatures,
  invalidUpdate,
  reasonNotSupported,
  supportedFeatures,
  type BrokerFeature,
} from '@jackdaw/metadata';
import { allocateNodeIdKey, ApiKey, decodeBody, encodeBody, ErrorCode } from '@jackdaw/protocol';
import type {
  AddRaftVoterRequest,
  BrokerRegistrationRequest,
  DescribeQuorumRequest,
  DescribeQuorumResponseDraft,
  RemoveRaftVoterRequest,
  UpdateFeaturesRequest,
  UpdateFeaturesResponseDraft,
  UpdateRaftVoterRequest,
} from '@jackdaw/protocol';
import type { RpcNetwork, RpcStream, RpcStreamEvents } from '../../runtime/rpc/rpc-network.ts';
import type {
  ControllerRequestMessage,
  ControllerResponseMessage,
  PingRequestMessage,
  PingResponseMessage,
  QuorumView,
} from '../../runtime/rpc/messages.ts';
import { pingNode, type PingResult } from './ping-node.ts';
import { controllerSchemas } from './controller-apis.ts';
import type { ControllerCall } from './controller-client.ts';
import { ControllerError, type ControllerDriver } from './controller-driver.ts';
import type { VoterRequests } from './voter-requests.ts';

export interface ControllerServiceOptions {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  readonly clusterId: () => string;
  readonly driver: ControllerDriver;
  /** Returns the quorum leader as known to this node, or −1. */
  readonly controllerId: () => NodeId;
  /** Describes the quorum. Called only while this node is the leader. */
  readonly describeQuorum: (request: DescribeQuorumRequest) => DescribeQuorumResponseDraft;
  /** Handles voter changes. Used only while this node is the leader. */
  readonly voterRequests: VoterRequests;
  /** Returns this node's identity and its view of the quorum, for ping responses. */
  readonly introduction: () => Pick<
    PingResponseMessage,
    'isController' | 'isControllerOnly' | 'directoryId' | 'logDirectoryIds'
  > & {
    quorum: QuorumView | null;
  };
  /** The brokers that hold a lease: registered and not fenced. */
  readonly liveBrokers: () => readonly NodeId[];
  /** Returns each voter's gRPC address, as `host:port`. */
  readonly voterAddresses: () => ReadonlyMap<NodeId, string>;
  /** Returns the ids of all voters and observers. */
  readonly followerIds: () => readonly NodeId[];
  readonly registeredProcess: (brokerId: NodeId) => RegisteredProcess | undefined;
  /** Returns why this node must not register the broker, or null. */
  readonly checkRegistration: (request: BrokerRegistrationRequest) => string | null;
  readonly withReachableHost: (request: BrokerRegistrationRequest) => Promise<BrokerRegistrationRequest>;
  readonly onError: (error: unknown, apiKey: number) => void;
}

export interface RegisteredProcess {
  readonly address: string;
  readonly incarnationId: string;
  readonly brokerEpoch: number;
  /** The ids of the broker's log directories. */
  readonly logDirs: readonly string[];
}

const quorumApiKeys: ReadonlySet<number> = new Set([
  ApiKey.DescribeQuorum,
  ApiKey.AddRaftVoter,
  ApiKey.RemoveRaftVoter,
  ApiKey.UpdateRaftVoter,
]);

type LinkStream = RpcStream<ControllerResponseMessage>;

const pingTimeoutMs = 500;
/**
 * How many times a new controller pings an unresponsive broker, and the delay between pings. Together they match the keepalive
 * timeout.
 */
const maxPingAttempts = 4;
const pingRetryMs = 500;
/** The maximum number of responses queued for a slow broker before its stream is cancelled. */
const maxQueuedResponses = 10_000;

export class ControllerService {
  readonly #options: ControllerServiceOptions;
  readonly #streams = new Set<LinkStream>();
  /** The newest stream of each broker's registered process. Only the end of that stream indicates a failure. */
  readonly #newest = new Map<NodeId, LinkStream>();
  #isClosed = false;

  constructor(options: ControllerServiceOptions) {
    this.#options = options;
  }

  readonly handleLink = (stream: LinkStream): RpcStreamEvents<ControllerRequestMessage> => {
    this.#streams.add(stream);
    let brokerId: NodeId = -1;
    return {
      onMessage: (request) => {
        // A stream from another process with the same id says nothing about the registered broker's liveness.
        if (this.#isRegistered(request)) {
          brokerId = request.brokerId;
          this.#newest.set(brokerId, stream);
        }
        void this.#respond(stream, request);
      },
      onEnd: () => {
        this.#streams.delete(stream);
        if (this.#newest.get(brokerId) !== stream) return;
        this.#newest.delete(brokerId);
        if (!this.#isClosed) void this.#onBroken(brokerId);
      },
    };
  };

  readonly handlePing = (request: PingRequestMessage): PingResponseMessage => ({
    clusterId: this.#options.clusterId(),
    nodeId: this.#options.nodeId,
    incarnationId: request.clusterId === '' ? '' : this.#options.incarnationId,
    features: [...supportedFeatures],
    ...this.#options.introduction(),
  });

  /**
   * Pings the live brokers when this node becomes the active controller. Those that died earlier have no stream here that could
   * break.
   */
  async onActive(): Promise<void> {
    const unconnected = this.#options.liveBrokers().filter((id) => id !== this.#options.nodeId && !this.#newest.has(id));
    await Promise.all(unconnected.map((id) => this.#checkBroker(id)));
  }

  /** Executes an encoded request on behalf of the given principal. Rejects with {@link ControllerError}. */
  async handleCall({ apiKey, apiVersion, payload, principal }: ControllerCall): Promise<Uint8Array> {
    const schemas = controllerSchemas.get(apiKey);
    if (schemas === undefined)
      throw new ControllerError(ErrorCode.UNSUPPORTED_VERSION, `API key ${apiKey} is not supported by the controller`);
    const sent = decodeBody(schemas.request, apiVersion, payload) as object;
    let body = apiKey === allocateNodeIdKey ? { takenIds: this.#options.followerIds() } : sent;
    if (apiKey === ApiKey.BrokerRegistration) {
      const problem = this.#options.checkRegistration(sent as BrokerRegistrationRequest);
      if (problem !== null) throw new ControllerError(ErrorCode.INVALID_REGISTRATION, problem);
      body = await this.#options.withReachableHost(sent as BrokerRegistrationRequest);
      await this.#beforeRegistration(sent as BrokerRegistrationRequest);
    }
    if (apiKey === ApiKey.UpdateFeatures) {
      const rejection = await this.#checkControllerFeatures(body as UpdateFeaturesRequest);
      if (rejection !== null) return encodeBody(schemas.response, apiVersion, rejection);
    }
    const response =
      (await this.#handleQuorumRequest(apiKey, body)) ??
      (await this.#options.driver.handleFor<object>(principal, { apiKey, apiVersion, body }));
    return encodeBody(schemas.response, apiVersion, response);
  }

  /** Handles the APIs that belong to the quorum leader. Returns null for those that the controller handles. */
  async #handleQuorumRequest(apiKey: number, body: object): Promise<object | null> {
    if (!quorumApiKeys.has(apiKey)) return null;
    const { controllerId, nodeId, describeQuorum, voterRequests } = this.#options;
    if (controllerId() !== nodeId) throw new ControllerError(ErrorCode.NOT_CONTROLLER, 'this node is not the quorum leader');
    if (apiKey === ApiKey.AddRaftVoter) return await voterRequests.add(body as AddRaftVoterRequest);
    if (apiKey === ApiKey.RemoveRaftVoter) return await voterRequests.remove(body as RemoveRaftVoterRequest);
    if (apiKey === ApiKey.UpdateRaftVoter) return await voterRequests.update(body as UpdateRaftVoterRequest);
    return describeQuorum(body as DescribeQuorumRequest);
  }

  /** Queries the controller-only nodes, which do not register their supported features. Returns an error response, or null. */
  async #checkControllerFeatures(request: UpdateFeaturesRequest): Promise<object | null> {
    const { nodeId, registeredProcess, voterAddresses } = this.#options;
    const controllers = [...voterAddresses()].filter(([id]) => id !== nodeId && registeredProcess(id) === undefined);
    const known = await Promise.all(
      controllers.map(async ([id, address]) => ({ id, features: await this.#featuresOf(id, address) })),
    );
    return checkControllerFeatures(request, known);
  }

  /** Returns the node's supported features, or null if it does not respond. */
  async #featuresOf(id: NodeId, address: string): Promise<readonly BrokerFeature[] | null> {
    const result = await this.#ping(address);
    return typeof result === 'string' || result.nodeId !== id ? null : (result.features ?? []);
  }

  /** Ends all streams when this node loses leadership, so that brokers look for the new controller. */
  dropStreams(): void {
    for (const stream of this.#streams) stream.end();
  }

  close(): void {
    this.#isClosed = true;
    this.dropStreams();
  }

  async #respond(stream: LinkStream, request: ControllerRequestMessage): Promise<void> {
    const { correlationId, apiKey, clusterId } = request;
    const response: ControllerResponseMessage = {
      correlationId,
      error: ErrorCode.NONE,
      errorMessage: '',
      controllerId: this.#options.controllerId(),
      payload: new Uint8Array(0),
    };
    try {
      const own = this.#options.clusterId();
      if (clusterId !== '' && own !== '' && clusterId !== own) {
        throw new ControllerError(ErrorCode.INCONSISTENT_CLUSTER_ID, `cluster id ${clusterId} does not match ${own}`);
      }
      response.payload = await this.handleCall(request);
    } catch (error) {
      if (!(error instanceof ControllerError)) this.#options.onError(error, apiKey);
      response.error = error instanceof ControllerError ? error.errorCode : ErrorCode.UNKNOWN_SERVER_ERROR;
      response.errorMessage = errorMessageOf(error);
    }
    if (!this.#streams.has(stream)) return;
    if (stream.queuedMessages > maxQueuedResponses) stream.cancel(new Error('the broker is not reading its responses'));
    else stream.write(response);
  }

  async #onBroken(brokerId: NodeId): Promise<void> {
    if (!this.#options.driver.isActive) return;
    const isGone = (await this.#probe(brokerId)) === 'gone';
    if (this.#newest.has(brokerId)) sometimes('broker: a stream opened during a ping');
    // The broker may have reconnected during the ping.
    if (!this.#isClosed && !this.#newest.has(brokerId)) this.#options.driver.onBrokerStreamBroken(brokerId, isGone);
  }

  #isRegistered({ brokerId, brokerEpoch }: ControllerRequestMessage): boolean {
    return this.#options.registeredProcess(brokerId)?.brokerEpoch === brokerEpoch;
  }

  /**
   * Checks whether the registered process with this broker id is gone, so that a new one can register immediately (E13).
   *
   * If the new process has the same disks, the old one cannot still be using them, so an unresponsive old address counts as gone.
   * With different disks, the new process may run on a copied configuration, and may itself be what responds at the old address.
   * The registered broker then counts as alive while its stream is open.
   */
  async #beforeRegistration({ brokerId, incarnationId, logDirs }: BrokerRegistrationRequest): Promise<void> {
    const registered = this.#options.registeredProcess(brokerId);
    const isLive = this.#options.liveBrokers().includes(brokerId);
    if (!isLive || registered === undefined || registered.incarnationId === incarnationId) return;
    const isOnSameDisks = registered.logDirs.some((directory) => logDirs.includes(directory));
    const result = await this.#probe(brokerId);
    const isGone = isOnSameDisks ? result !== 'there' : result === 'gone' && !this.#newest.has(brokerId);
    if (isGone && !this.#isClosed) this.#options.driver.onBrokerStreamBroken(brokerId, true);
  }

  /**
   * Checks a broker that has no stream to this new controller. If it is gone, it is fenced immediately. If it is unresponsive,
   * such as a paused former controller, it is pinged for as long as keepalive would wait and then treated as having a broken
   * stream. Otherwise its partitions would wait for another whole session.
   */
  async #checkBroker(brokerId: NodeId): Promise<void> {
    const { driver, timers } = this.#options;
    for (let attempt = 0; attempt < maxPingAttempts; attempt++) {
      const result = await this.#probe(brokerId);
      if (this.#isClosed || !driver.isActive || this.#newest.has(brokerId) || result === 'there') return;
      if (result === 'gone') return driver.onBrokerStreamBroken(brokerId, true);
      await new Promise<void>((resolve) => void timers.setTimer(pingRetryMs, resolve));
    }
    if (!this.#isClosed && driver.isActive && !this.#newest.has(brokerId)) driver.onBrokerStreamBroken(brokerId, false);
  }

  #ping(address: string): Promise<PingResult> {
    const { rpc, clusterId } = this.#options;
    return pingNode(rpc, address, { clusterId: clusterId(), timeoutMs: pingTimeoutMs });
  }

  /** Pings a registered broker. It is 'gone' if its gRPC address refuses connections or a different process responds. */
  async #probe(brokerId: NodeId): Promise<'there' | 'gone' | 'silent'> {
    const registered = this.#options.registeredProcess(brokerId);
    if (registered === undefined) return 'there';
    const result = await this.#ping(registered.address);
    if (result === 'refused') sometimes('broker: nothing listens where a broker was');
    if (result === 'refused') return 'gone';
    if (result === 'failed') sometimes('broker: a ping to a broker fails');
    if (result === 'failed') return 'silent';
    const isAnother = result.incarnationId !== '' && result.incarnationId !== registered.incarnationId;
    if (isAnother) sometimes('broker: another process listens where a broker was');
    return isAnother ? 'gone' : 'there';
  }
}

interface ControllerFeatures {
  readonly id: NodeId;
  /** Null if the controller did not respond. */
  readonly features: readonly BrokerFeature[] | null;
}

/**
 * Returns an error response if a controller does not support the update, and otherwise null. Controller-only nodes do not
 * register, so UpdateFeatures has to query their features.
 */
function checkControllerFeatures(
  request: UpdateFeaturesRequest,
  controllers: readonly ControllerFeatures[],
): UpdateFeaturesResponseDraft | null {
  for (const { feature: name, maxVersionLevel: level } of request.featureUpdates) {
    for (const { id, features } of controllers) {
      const reason =
        features === null
          ? `Controller ${id} did not respond, and may not support this feature.`
          : reasonNotSupported(`Controller ${id}`, features, { name, level });
      if (reason !== null) return failedUpdateFeatures(invalidUpdate(name, level, reason), request);
    }
  }
  return null;
}
