/**
 * The types for gateway routes and for the request context that they receive.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { FairBudget } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import type { HttpUser, Method, RequestScope, UserClients } from '@jackdaw/http';
import type { Consumers } from '../consume/consumers.ts';
import type { GatewayHost, MayDo } from '../host.ts';
import type { Producers } from '../produce/producers.ts';
import type { QueueReceivers } from '../queues/queue-receivers.ts';
import type { PrefetchBuffers } from '../records/prefetch-buffers.ts';
import type { RecordDecoder } from '../records/record-decoder.ts';
import type { SchemaCodecs } from '../records/schema-codecs.ts';

/** The components shared by all routes. */
export interface Parts {
  readonly host: GatewayHost;
  readonly clients: UserClients;
  readonly producers: Producers;
  readonly consumers: Consumers;
  readonly receivers: QueueReceivers;
  readonly streams: FairBudget;
  readonly prefetch: PrefetchBuffers;
  readonly decoder: RecordDecoder;
  readonly schemas: SchemaCodecs;
}

export interface Call extends Parts {
  readonly user: HttpUser;
  readonly may: MayDo;
  /** The decoded `:name` path parameters. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly scope: RequestScope;
  /** The signal of `scope`. */
  readonly signal: AbortSignal;
  /** Runs a function with a Kafka client that is authenticated as this user. */
  readonly withClient: <T>(action: (cluster: Cluster) => Promise<T>) => Promise<T>;
}

export interface RouteResponse {
  readonly status: number;
  /** The JSON body, as a string or in UTF-8, or '' for no content. */
  readonly text: string | Buffer;
  /** Defaults to the media type of the API version. */
  readonly contentType?: string;
}

/** Returned by a route that has written the response itself. */
export const responseSent = Symbol('answered');

export interface Route {
  readonly method: Method;
  /** The path pattern, in which `:name` matches one segment. */
  readonly path: string;
  readonly handle: (call: Call) => Promise<RouteResponse | typeof responseSent> | RouteResponse;
}

export function ok(body: unknown, status = 200): RouteResponse {
  return { status, text: JSON.stringify(body) };
}

export const noContent: RouteResponse = { status: 204, text: '' };
