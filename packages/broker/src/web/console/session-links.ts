/** Queries the console sessions of other brokers, and serves their queries for this broker's sessions. */
import type { NodeId, Timers } from '@jackdaw/base';
import type { PeerSessions, SessionAction, SessionState } from '@jackdaw/console';
import { ApiError } from '@jackdaw/http';
import type { MetadataImage } from '@jackdaw/metadata';
import { fromForwarded, toForwarded } from '../../core/security/principal.ts';
import type { SessionRequestMessage, SessionResponseMessage } from '../../runtime/rpc/messages.ts';
import { PendingCalls } from '../../runtime/rpc/pending-calls.ts';
import type { RpcNetwork, RpcStream, RpcStreamEvents } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';

export interface SessionLinksOptions {
  readonly clusterId: () => string;
  readonly image: () => MetadataImage;
  readonly addressOf: (brokerId: NodeId) => string | undefined;
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly queryLocal: (secret: string, action: SessionAction) => Promise<SessionState | null>;
}

interface Link {
  readonly stream: RpcStream<SessionRequestMessage>;
  readonly calls: PendingCalls<SessionResponseMessage>;
}

/** Only `use` can wait for the identity provider, whose timeout is 10 s. */
const timeoutsMs: Readonly<Record<SessionAction, number>> = { use: 12_000, check: 5_000, end: 5_000 };

export class SessionLinks implements PeerSessions {
  readonly #options: SessionLinksOptions;
  readonly #links = new Map<NodeId, Link>();
  readonly #accepted = new Set<RpcStream<SessionResponseMessage>>();

  constructor(options: SessionLinksOptions) {
    this.#options = options;
  }

  async query(brokerId: NodeId, secret: string, action: SessionAction): Promise<SessionState | null> {
    const { addressOf, clusterId, image } = this.#options;
    const address = addressOf(brokerId);
    const broker = image().brokers.get(brokerId);
    if (broker === undefined) return null;
    if (address === undefined || broker.fenced) return onUnreachable(brokerId, action);
    const { stream, calls } = this.#links.get(brokerId) ?? this.#open(brokerId, address);
    try {
      const { session = null } = await calls.begin({
        timeoutMs: timeoutsMs[action],
        send: (correlationId) => stream.write({ correlationId, clusterId: clusterId(), secret, action }),
        timeoutError: () => new Error(`the session query to broker ${brokerId} timed out`),
      });
      if (session === null) return null;
      const { user, groups, tokenSubject, tokenLifetimeMs } = session;
      return { principal: fromForwarded({ principalType: 'User', principalName: user, groups, tokenSubject }), tokenLifetimeMs };
    } catch {
      // Reconnect for the next query, because the broker may come back at another address.
      stream.cancel();
      return onUnreachable(brokerId, action);
    }
  }

  readonly handleSessions = (stream: RpcStream<SessionResponseMessage>): RpcStreamEvents<SessionRequestMessage> => {
    const respond = async ({ correlationId, clusterId, secret, action }: SessionRequestMessage): Promise<void> => {
      const state = clusterId === this.#options.clusterId() ? await this.#options.queryLocal(secret, action) : null;
      if (state === null) return void stream.write({ correlationId });
      const { principalName: user, groups, tokenSubject } = toForwarded(state.principal);
      stream.write({ correlationId, session: { user, groups, tokenSubject, tokenLifetimeMs: state.tokenLifetimeMs } });
    };
    this.#accepted.add(stream);
    return { onMessage: (request) => void respond(request), onEnd: () => void this.#accepted.delete(stream) };
  };

  close(): void {
    for (const stream of this.#accepted) stream.end();
    for (const { stream } of this.#links.values()) stream.cancel();
  }

  #open(brokerId: NodeId, address: string): Link {
    const { rpc, clusterId } = this.#options;
    const channel = rpc.channel(address, 'control', { clusterId: clusterId(), nodeId: brokerId });
    const calls = new PendingCalls<SessionResponseMessage>(this.#options.timers);
    const events: RpcStreamEvents<SessionResponseMessage> = {
      onMessage: (response) => void calls.resolve(response.correlationId, response),
      onEnd: ({ reason }) => {
        this.#links.delete(brokerId);
        calls.rejectAll(new Error(reason));
        channel.close();
      },
    };
    const link = { stream: channel.open(rpcMethods.peerSessions, {}, events), calls };
    this.#links.set(brokerId, link);
    return link;
  }
}

/** A broker that only hangs, or is cut off, still has the session when it returns. So a logout must not seem to succeed. */
function onUnreachable(brokerId: NodeId, action: SessionAction): null {
  if (action !== 'end') return null;
  const message =
    `this browser is logged out, but the session could not be ended, because broker ${brokerId} is unreachable; ` +
    'it ends when that broker restarts, or after an hour without requests';
  throw new ApiError(503, 'LOGOUT_INCOMPLETE', message);
}
