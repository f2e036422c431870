/**
 * Determines this node's id and cluster before anything else starts.
 *
 * A node with only `controller.quorum.bootstrap.servers` learns the rest from the quorum: the cluster id, the voters and, if it
 * has no `node.id`, a free id from the active controller. Both ids are then stored in its directories. The node waits until the
 * quorum responds, and never forms a cluster by itself.
 *
 * A node without metadata that also has `controller.quorum.voters` asks its bootstrap servers once, and joins the quorum if one
 * responds. Its list of voters may be out of date, and would let it form a second cluster with other replaced nodes.
 *
 * Without bootstrap servers, a node that knows no cluster id asks the other voters for theirs. It would otherwise derive one from
 * the list. If the cluster has another, the voters that kept their data would reject its links, and could not tell it through
 * Raft that it was wiped (E9).
 */
import { Backoff, sometimes, type Clock, type NodeId, type Timers } from '@jackdaw/base';
import { readMetaProperties, type Fs, type MetaProperties } from '@jackdaw/log';
import { ConfigView } from '@jackdaw/metadata';
import { ErrorCode, errorName, type AllocateNodeIdResponse } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { addressText } from '../../runtime/config/endpoints.ts';
import type { QuorumView } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import { lacksBrokerLogin, OpenControllerListenerError } from '../security/broker-login.ts';
import { pingNode } from './ping-node.ts';
import { controllerApis } from './controller-apis.ts';
import { callController } from './call-controller.ts';
import { readInitialVoters } from './initial-voters.ts';
import { hasQuorumDirectory } from './missing-metadata.ts';
import { clusterIdOf } from './voters.ts';

export interface JoinOptions {
  readonly fs: Fs;
  /** Creates the network lazily. Only a node that has to contact the quorum needs it. */
  readonly network: () => RpcNetwork;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Aborts the wait for a quorum. */
  readonly signal: AbortSignal | null;
  /** Called repeatedly while no quorum responds, with the reason for each address. */
  readonly onWaiting: (reasons: Readonly<Record<string, string>>) => void;
}

export interface SettledNode {
  readonly config: BrokerConfig;
  /** The view that the quorum reported, or null if this node did not need to contact it. */
  readonly view: QuorumView | null;
}

const pingTimeoutMs = 2_000;
/** Short, because a voter that does not respond delays the first start of a new cluster by this long. */
const voterPingTimeoutMs = 1_000;
const initialBackoffMs = 100;
const maxBackoffMs = 1_000;
const idTimeoutMs = 3_000;

/**
 * Resolves the node's identity. Rejects if aborted, if the quorum belongs to another cluster, or if no node id can be
 * allocated.
 */
export async function settleNode(config: BrokerConfig, options: JoinOptions): Promise<SettledNode> {
  const settled = withStoredIdentity(config, options.fs);
  if (config.view.list('controller.quorum.voters').length > 0) return await joinIfRunning(settled, options);
  if (settled.voters.length > 0 || firstMeta(config, options.fs) !== null) return { config: settled, view: null };
  if (await isOwnAddress(settled, options)) return { config: alone(settled), view: null };
  if (lacksBrokerLogin(settled)) throw new OpenControllerListenerError(settled);
  const found = await findQuorum(settled, options);
  if (settled.clusterId !== null && settled.clusterId !== found.clusterId) {
    throw new Error(`the quorum at ${found.address} belongs to cluster ${found.clusterId}, but cluster.id=${settled.clusterId}`);
  }
  sometimes('broker: a new node learns the cluster id');
  const joined = { ...settled, clusterId: found.clusterId };
  if (settled.view.isSet('node.id')) return { config: joined, view: found.view };
  return { config: withId(joined, await takeNodeId(settled, found, options)), view: found.view };
}

async function joinIfRunning(config: BrokerConfig, options: JoinOptions): Promise<SettledNode> {
  if (hasQuorumDirectory(options.fs, config)) return { config, view: null };
  const clusterId = config.clusterId ?? firstMeta(config, options.fs)?.clusterId ?? null;
  if (config.bootstrapServers.length === 0) return clusterId === null ? await askVoters(config, options) : { config, view: null };
  const { quorum } = await queryAll({ ...config, clusterId }, options);
  if (quorum === null || (clusterId !== null && clusterId !== quorum.clusterId)) return { config, view: null };
  return { config: { ...config, clusterId: quorum.clusterId, mustJoin: true }, view: quorum.view };
}

/** Joins the cluster of another voter that counts this node as a voter, if its id is not the derived one. */
async function askVoters(config: BrokerConfig, options: JoinOptions): Promise<SettledNode> {
  const { nodeId, voters } = config;
  const others = voters.filter(({ id }) => id !== nodeId);
  const results = await Promise.all(others.map((voter) => queryQuorum(addressText(voter), options, voterPingTimeoutMs)));
  options.signal?.throwIfAborted();
  const found = results
    .filter((result) => result.view !== null)
    .find(({ view }) => view.voters.some((one) => one.nodeId === nodeId));
  if (found === undefined || found.clusterId === clusterIdOf(voters)) return { config, view: null };
  return { config: { ...config, clusterId: found.clusterId, mustJoin: true }, view: found.view };
}

/** Completes the configuration with the node id and the initial voters in the node's directories. */
export function withStoredIdentity(config: BrokerConfig, fs: Fs): BrokerConfig {
  return withInitialVoters(withKnownId(config, firstMeta(config, fs)), fs);
}

function firstMeta({ logDirs, metadataLogDir }: BrokerConfig, fs: Fs): MetaProperties | null {
  for (const directory of [...logDirs, metadataLogDir]) {
    const meta = readMetaProperties(fs, directory);
    if (meta !== null) return meta;
  }
  return null;
}

/** Uses the node id stored in the directories, unless the configuration sets an id or lists the voters. */
function withKnownId(config: BrokerConfig, meta: MetaProperties | null): BrokerConfig {
  const { view } = config;
  if (meta === null || view.isSet('node.id') || view.list('controller.quorum.voters').length > 0) return config;
  return meta.nodeId === config.nodeId ? config : withId(config, meta.nodeId);
}

function withId(config: BrokerConfig, nodeId: NodeId): BrokerConfig {
  const view = new ConfigView(new Map([...config.view.layers.staticBroker, ['node.id', String(nodeId)]]), config.view.references);
  // A single-node quorum lists itself under the default id, so update that entry.
  const voters = config.voters.map((voter) => (voter.id === config.nodeId ? { ...voter, id: nodeId } : voter));
  return { ...config, nodeId, voters, view };
}

function withInitialVoters(config: BrokerConfig, fs: Fs): BrokerConfig {
  if (config.view.list('controller.quorum.voters').length > 0) return config;
  const voters = readInitialVoters(fs, config.metadataLogDir);
  return voters === null ? config : { ...config, voters };
}

function alone(config: BrokerConfig): BrokerConfig {
  const { host, port, advertised } = config.controllerListener;
  const voter = { id: config.nodeId, host: advertised?.host ?? host, port: advertised?.port ?? port };
  return { ...config, voters: [voter], bootstrapServers: [] };
}

/**
 * Whether the only bootstrap server is this node, which is Kafka's way to configure a single-node cluster. In a container the
 * address may use any name, so the only reliable test is to listen and connect to it.
 */
async function isOwnAddress(config: BrokerConfig, { network }: JoinOptions): Promise<boolean> {
  const [address, ...others] = config.bootstrapServers;
  const { host, port } = config.controllerListener;
  if (address === undefined || others.length > 0 || !config.roles.controller || !address.endsWith(`:${port}`)) return false;
  const mark = `${config.nodeId}@${host}:${port}`;
  const rpc = network();
  const server = await rpc.serve(host, port, {
    raftLink: rejectStream,
    controllerLink: rejectStream,
    controllerPing: () => ({ clusterId: '', nodeId: config.nodeId, incarnationId: mark }),
  });
  const result = await pingNode(rpc, address, { clusterId: '', timeoutMs: pingTimeoutMs });
  await server.close();
  return typeof result === 'object' && result.clusterId === '' && result.incarnationId === mark;
}

function rejectStream(stream: { end(): void }): { onMessage(): void; onEnd(): void } {
  stream.end();
  return { onMessage: () => undefined, onEnd: () => undefined };
}

interface FoundQuorum {
  readonly address: string;
  readonly clusterId: string;
  readonly view: QuorumView;
}

interface NoQuorum {
  readonly address: string;
  readonly view: null;
  readonly reason: string;
}

async function findQuorum(config: BrokerConfig, options: JoinOptions): Promise<FoundQuorum> {
  const { signal, timers, onWaiting } = options;
  const backoff = new Backoff(initialBackoffMs, maxBackoffMs);
  for (;;) {
    const { quorum, results } = await queryAll(config, options);
    if (quorum !== null) return quorum;
    const reasons = results.map((result): [string, string] => [
      result.address,
      result.view === null ? result.reason : `it belongs to cluster ${result.clusterId}, but another address does not`,
    ]);
    onWaiting(Object.fromEntries(reasons));
    await sleep(timers, backoff.nextMs());
    signal?.throwIfAborted();
  }
}

/** Pings every bootstrap server. Finds no quorum if they lead to different clusters, unless one is the configured cluster. */
async function queryAll(
  { bootstrapServers, clusterId }: BrokerConfig,
  options: JoinOptions,
): Promise<{ readonly quorum: FoundQuorum | null; readonly results: readonly (FoundQuorum | NoQuorum)[] }> {
  const results = await Promise.all(bootstrapServers.map((address) => queryQuorum(address, options)));
  options.signal?.throwIfAborted();
  const all = results.filter((result) => result.view !== null);
  const found = all.some((one) => one.clusterId === clusterId) ? all.filter((one) => one.clusterId === clusterId) : all;
  const newest = found.toSorted((a, b) => b.view.commitIndex - a.view.commitIndex)[0];
  const isOneCluster = newest !== undefined && found.every((one) => one.clusterId === newest.clusterId);
  return { quorum: isOneCluster ? newest : null, results };
}

/** Pings one bootstrap server. Returns the quorum, or the reason why none was found. */
async function queryQuorum(
  address: string,
  { network }: JoinOptions,
  timeoutMs: number = pingTimeoutMs,
): Promise<FoundQuorum | NoQuorum> {
  const none = (reason: string): NoQuorum => ({ address, view: null, reason });
  const result = await pingNode(network(), address, { clusterId: '', timeoutMs });
  if (result === 'refused') return none('connection refused');
  if (result === 'failed')
    return none('no broker responded; the address must be that of a controller listener, by default port 9192');
  if (!result.quorum || result.quorum.voters.length === 0) return none('it is also waiting for a quorum');
  return { address, clusterId: result.clusterId, view: result.quorum };
}

/** Requests a node id from the leader until one arrives. An id whose response was lost simply stays unused. */
async function takeNodeId(config: BrokerConfig, found: FoundQuorum, options: JoinOptions): Promise<NodeId> {
  for (let quorum = found; ; quorum = await findQuorum(config, options)) {
    const result = await requestNodeId(quorum, options);
    options.signal?.throwIfAborted();
    if (result === null) {
      options.onWaiting({ [quorum.address]: 'the quorum has no leader' });
      await sleep(options.timers, initialBackoffMs);
    } else if (result.errorCode === ErrorCode.NONE) return result.nodeId;
    else throw new Error(`the quorum could not allocate a node id: ${result.errorMessage ?? errorName(result.errorCode)}`);
  }
}

/** Returns null if no controller responded. */
async function requestNodeId({ clusterId, view }: FoundQuorum, options: JoinOptions): Promise<AllocateNodeIdResponse | null> {
  const { network, timers, clock } = options;
  if (view.leaderId < 0) return null;
  const target = { rpc: network(), timers, clock, clusterId, view };
  return await callController(target, controllerApis.allocateNodeId, { takenIds: [] }, idTimeoutMs).catch(() => null);
}
