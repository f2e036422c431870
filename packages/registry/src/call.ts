/**
 * The types for registry routes and their requests, and helpers for reading request parameters.
 */
import { badRequest } from '@jackdaw/http';
import { registryErrors, type Decision, type RegistryState, type Steps } from '@jackdaw/schemas';
import type { Caller, RegistryHost, RegistryPermission } from './host.ts';
import { nameIn, type Parameters } from './paths.ts';

export interface Call {
  readonly parameters: Parameters;
  readonly query: URLSearchParams;
  readonly body: unknown;
  /** The schema context that applies to unqualified subject names. */
  readonly context: string;
  /** Set once `useTopicContext=true` has been applied to the `subject` parameter. */
  readonly topicContext?: string | null;
  readonly caller: Caller;
  readonly host: Pick<RegistryHost, 'contextOfTopic' | 'limits'>;
}

/** In a route's path, `:name` matches one segment. */
export type Route = ReadRoute | WriteRoute;

export interface ReadRoute {
  readonly method: 'GET' | 'POST';
  readonly path: string;
  /** Returns the response body. */
  readonly read: (state: RegistryState, call: Call) => unknown;
  /**
   * Whether a recent cached state can serve this call, because only a permanent deletion would change the response. By default
   * the registry first catches up with the topic.
   */
  readonly canUseCache?: (state: RegistryState, call: Call) => boolean;
}

export interface WriteRoute {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  /**
   * The permission required on the subject or context in the path. It is checked before the request is queued or creates the
   * topic.
   */
  readonly needs: RegistryPermission;
  /** Decides which records to append. The decision's result becomes the response body. */
  readonly write: (state: RegistryState, call: Call) => Decision<unknown> | Steps<Decision<unknown>>;
  /** Set if the route grows the registry and is therefore subject to the size limit. */
  readonly addsData?: true;
  /** Defined only for the register route. Returns the response if the subject already has the schema, and otherwise null. */
  readonly registered?: (state: RegistryState, call: Call) => object | null;
}

/** A schema sent as a raw response body, because not all schema formats are JSON. */
export class PlainText {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Returns the subject in the path, qualified with its context. */
export function subjectOf({ parameters, context }: Call): string {
  return nameIn(context, parameters['subject'] ?? '');
}

/** Reads a boolean query parameter. It ignores case, because some clients send `True`. */
export function isTrue({ query }: Call, name: string): boolean {
  const value = query.get(name)?.toLowerCase() ?? '';
  // Reject `1`, `yes` and `on`. Confluent's registry reads these values as false, although the client means true.
  if (['1', 'yes', 'on'].includes(value)) throw badRequest(`${name} is ${value}; it must be true or false`);
  return value === 'true';
}

/** Throws if the request sets one of these query parameters, which Confluent's registry has and this one lacks. */
export function rejectParameters({ query }: Call, ...names: readonly string[]): void {
  const name = names.find((one) => query.getAll(one).some((value) => value !== ''));
  if (name !== undefined) throw registryErrors.notPermitted(`The query parameter ${name} is not supported; omit it`);
}

/** Applies the `offset` and `limit` query parameters. */
export function pageOf<Item>({ query }: Call, items: Iterable<Item>, defaultLimit = Number.POSITIVE_INFINITY): Item[] {
  const offset = Math.max(0, Number.parseInt(query.get('offset') ?? '0', 10) || 0);
  const limit = Number.parseInt(query.get('limit') ?? '-1', 10);
  const end = offset + (limit >= 0 ? limit : defaultLimit);
  const page: Item[] = [];
  let i = 0;
  for (const item of items) {
    if (i >= end) break;
    if (i++ >= offset) page.push(item);
  }
  return page;
}
