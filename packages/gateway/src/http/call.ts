/**
 * One request on its way to a route, and what a route is.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Cluster } from '@jackdaw/client';
import type { HttpUser, RequestScope, StreamSlots, UserClients } from '@jackdaw/http';
import type { Consumers } from '../consume/consumers.ts';
import type { GatewayHost, MayDo } from '../host.ts';
import type { Producers } from '../produce/producers.ts';
import type { PrefetchBuffers } from '../records/prefetch-buffers.ts';
import type { RecordDecoder } from '../records/record-decoder.ts';
import type { SchemaCodecs } from '../records/schema-codecs.ts';

/** What all routes share. */
export interface Parts {
  readonly host: GatewayHost;
  readonly clients: UserClients;
  readonly producers: Producers;
  readonly consumers: Consumers;
  readonly streams: StreamSlots;
  readonly prefetch: PrefetchBuffers;
  readonly decoder: RecordDecoder;
  readonly schemas: SchemaCodecs;
}

export interface Call extends Parts {
  readonly user: HttpUser;
  readonly may: MayDo;
  /** Values of `:name` in the path, decoded. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: URLSearchParams;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly scope: RequestScope;
  /** The signal of `scope`. */
  readonly signal: AbortSignal;
  /** Calls with a Kafka client that acts as this user. */
  readonly ask: <T>(question: (cluster: Cluster) => Promise<T>) => Promise<T>;
}

export interface Answer {
  readonly status: number;
  /** JSON; empty: no content. */
  readonly text: string;
  /** Left out: the one of the API's version. */
  readonly contentType?: string;
}

/** The route has written the answer itself. */
export const isAnswered = Symbol('answered');

export interface Route {
  readonly method: 'GET' | 'POST' | 'DELETE';
  /** `:name` stands for one part. */
  readonly path: string;
  readonly answer: (call: Call) => Promise<Answer | typeof isAnswered> | Answer;
}

export function ok(body: unknown, status = 200): Answer {
  return { status, text: JSON.stringify(body) };
}

export const noContent: Answer = { status: 204, text: '' };
