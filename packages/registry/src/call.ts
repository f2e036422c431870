/**
 * What a route is, and the request that it answers.
 */
import type { Decision, RegistryState, SchemaVersion, Steps } from '@jackdaw/schemas';
import type { Caller, Right } from './host.ts';
import { nameIn, type Parameters } from './paths.ts';

export interface Call {
  readonly parameters: Parameters;
  readonly query: URLSearchParams;
  readonly body: unknown;
  /** For names without a context. */
  readonly context: string;
  readonly caller: Caller;
}

/** Below, `:name` stands for one part of the path. */
export type Route = ReadRoute | WriteRoute;

export interface ReadRoute {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  /** Gives the body of the answer. */
  readonly read: (state: RegistryState, call: Call) => unknown;
  /** An answer never changes. So the topic is read only if the known state has none. */
  readonly isLasting?: true;
}

export interface WriteRoute {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /** On the subject or context in the path. Checked before the request is queued, or creates the topic. */
  readonly needs: Right;
  /** The answer is the body. */
  readonly write: (state: RegistryState, call: Call) => Decision<unknown> | Steps<Decision<unknown>>;
  /** Whether it makes the registry larger, and is therefore subject to the size limit. */
  readonly addsData?: true;
  /** Only of the route that registers: the answer if the subject has the schema already, else null. */
  readonly registered?: (state: RegistryState, call: Call) => object | null;
}

/** The text of a schema, which is not JSON in every format. */
export class PlainText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** The subject in the path, with its context. */
export function subjectOf({ parameters, context }: Call): string {
  return nameIn(context, parameters['subject'] ?? '');
}

/** Clients write `true`, `True` and `false`. */
export function isTrue({ query }: Call, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true';
}

/** As it is stored, or in the form that the request names. */
export function textOf(state: RegistryState, { query }: Call, version: SchemaVersion): string {
  return query.get('format') === 'serialized' ? state.schemas.serialized(version) : version.content.text;
}

/** The part of a list that `offset` and `limit` ask for; by default all, up to `most`. */
export function pageOf<Item>({ query }: Call, items: Iterable<Item>, most = Number.POSITIVE_INFINITY): Item[] {
  const offset = Math.max(0, Number.parseInt(query.get('offset') ?? '0', 10) || 0);
  const limit = Number.parseInt(query.get('limit') ?? '-1', 10);
  const end = offset + (limit >= 0 ? Math.min(limit, most) : most);
  const page: Item[] = [];
  let i = 0;
  for (const item of items) {
    if (i >= end) break;
    if (i++ >= offset) page.push(item);
  }
  return page;
}
