/**
 * Lets the owner of a client decide when its queries are sent, and whether there is memory for their responses.
 *
 * A query is a request that describes or lists stored state. Its response can be far larger than the request, and it has no side
 * effects, so a gate may discard the response and send the query again later.
 */
import { apiNameOf, type AnyApi } from './wire.ts';

/** Runs a query. `send` makes one attempt; see `CallOptions.admit`. `nodeId` is null if any broker may answer. */
export type CallGate = <Body>(nodeId: number | null, send: (admit: (bytes: number) => boolean) => Promise<Body>) => Promise<Body>;

export class ResponseDiscardedError extends Error {
  override readonly name = 'ResponseDiscardedError';
}

/**
 * Whether the API's requests are queries, which pass through a `CallGate`. ListOffsets is exempt, because it returns only one
 * small entry for each partition in the request.
 */
export function isQuery(api: AnyApi): boolean {
  return /Describe|^List(?!Offsets)|^OffsetFetch/.test(apiNameOf(api));
}
