/**
 * The server side of the inter-broker streams. It decodes each request, calls its handler and encodes the response.
 */
import { decodeBody, encodeBody, ErrorCode, ProtocolError } from '@jackdaw/protocol';
import type { PeerRequestMessage, PeerResponseMessage } from '../../runtime/rpc/messages.ts';
import type { RpcStream, RpcStreamEvents } from '../../runtime/rpc/rpc-network.ts';
import type { PeerApi } from './peer-apis.ts';

/** The handler of one inter-broker API. */
export interface PeerHandler {
  readonly apiKey: number;
  handle(apiVersion: number, payload: Uint8Array): Promise<Uint8Array>;
}

export function peerHandler<Request, ResponseDraft>(
  api: PeerApi<Request, unknown, unknown, ResponseDraft>,
  handle: (request: Request) => Promise<ResponseDraft>,
): PeerHandler {
  return {
    apiKey: api.apiKey,
    handle: async (apiVersion, payload) =>
      encodeBody(api.response, apiVersion, await handle(decodeBody(api.request, apiVersion, payload))),
  };
}

export interface PeerServiceOptions {
  readonly clusterId: () => string;
  readonly handlers: readonly PeerHandler[];
  readonly onError: (error: unknown, apiKey: number) => void;
}

type LinkStream = RpcStream<PeerResponseMessage>;

/** The maximum number of responses queued for a slow broker before its stream is cancelled. */
const maxQueuedResponses = 10_000;

export class PeerService {
  readonly #options: PeerServiceOptions;
  readonly #handlers: ReadonlyMap<number, PeerHandler>;
  readonly #streams = new Set<LinkStream>();

  constructor(options: PeerServiceOptions) {
    this.#options = options;
    this.#handlers = new Map(options.handlers.map((handler) => [handler.apiKey, handler]));
  }

  readonly handleLink = (stream: LinkStream): RpcStreamEvents<PeerRequestMessage> => {
    this.#streams.add(stream);
    return {
      onMessage: (request) => void this.#respond(stream, request),
      onEnd: () => this.#streams.delete(stream),
    };
  };

  /** Handles an encoded request. Rejects if the API is unknown or its handler fails. */
  async handle(apiKey: number, apiVersion: number, payload: Uint8Array): Promise<Uint8Array> {
    const handler = this.#handlers.get(apiKey);
    if (handler === undefined) throw new ProtocolError(`API key ${apiKey} is not supported between brokers`);
    return await handler.handle(apiVersion, payload);
  }

  close(): void {
    for (const stream of this.#streams) stream.end();
  }

  async #respond(
    stream: LinkStream,
    { correlationId, apiKey, apiVersion, payload, clusterId }: PeerRequestMessage,
  ): Promise<void> {
    const response: PeerResponseMessage = { correlationId, error: ErrorCode.NONE, payload: new Uint8Array(0) };
    try {
      if (clusterId !== this.#options.clusterId()) response.error = ErrorCode.INCONSISTENT_CLUSTER_ID;
      else response.payload = await this.handle(apiKey, apiVersion, payload);
    } catch (error) {
      this.#options.onError(error, apiKey);
      response.error = error instanceof ProtocolError ? ErrorCode.INVALID_REQUEST : ErrorCode.UNKNOWN_SERVER_ERROR;
    }
    if (!this.#streams.has(stream)) return;
    if (stream.queuedMessages > maxQueuedResponses) stream.cancel(new Error('the broker is not reading its responses'));
    else stream.write(response);
  }
}
