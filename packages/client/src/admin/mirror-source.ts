/**
 * Reads a mirror's source cluster through a broker of this cluster, which has the mirror's credentials.
 */
import {
  apis,
  mirrorSourceSections,
  type DescribeMirrorSourceResponse,
  type FetchMirrorSourceRequest,
  type FetchMirrorSourceResponse,
  type MirrorSourceSection,
} from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { ConnectionError, expectSuccess } from '../errors.ts';
import type { Api } from '../wire.ts';

export interface MirrorSourceQuery {
  readonly mirror: string;
  /** Local topic names. Defaults to everything that the mirror selects. */
  readonly topics?: readonly string[] | undefined;
  /** How long the broker may wait for the source, per page. */
  readonly timeoutMs: number;
}

/** One section of the source's inventory, with all of its pages merged. */
export type MirrorSourceListing = Omit<
  DescribeMirrorSourceResponse,
  'throttleTimeMs' | 'errorCode' | 'errorMessage' | 'nextCursor'
>;

/** The time that a broker gets to report that the source has timed out. */
const responseMarginMs = 5_000;

/** A failure of the source is returned in `sourceError`. */
export async function describeMirrorSource(
  cluster: Cluster,
  section: MirrorSourceSection,
  { mirror, topics, timeoutMs }: MirrorSourceQuery,
): Promise<MirrorSourceListing> {
  const draft = { mirror, section: mirrorSourceSections.indexOf(section), topics: topics?.slice() ?? null, timeoutMs };
  let page = await callFirstReachable(cluster, apis.describeMirrorSource, { ...draft, cursor: null });
  const pages = [page];
  while (page.nextCursor !== null) {
    page = await callFirstReachable(cluster, apis.describeMirrorSource, { ...draft, cursor: page.nextCursor });
    pages.push(page);
  }
  return {
    sourceError: page.sourceError,
    sourceClusterId: page.sourceClusterId,
    isExhaustive: pages.every(({ isExhaustive }) => isExhaustive),
    unselectedCount: page.unselectedCount,
    topics: pages.flatMap((one) => one.topics),
    groups: pages.flatMap((one) => one.groups),
    acls: pages.flatMap((one) => one.acls),
    quotas: pages.flatMap((one) => one.quotas),
  };
}

/** Fetches record batches from the source of a mirrored or promoted partition. */
export function fetchMirrorSource(cluster: Cluster, request: FetchMirrorSourceRequest): Promise<FetchMirrorSourceResponse> {
  return callFirstReachable(cluster, apis.fetchMirrorSource, request);
}

/** Tries the brokers in a fixed order, so that consecutive requests reuse one broker's connection to the source. */
function callFirstReachable<
  Draft extends { readonly timeoutMs: number },
  Body extends { readonly errorCode: number; readonly errorMessage: string | null },
>(cluster: Cluster, api: Api<Draft, Body>, draft: Draft): Promise<Body> {
  const options = { lane: 'mirror source', timeoutMs: draft.timeoutMs + responseMarginMs };
  const attempt = async (): Promise<Body> => {
    let failure: Error | undefined;
    for (const nodeId of [...cluster.brokers.keys()].sort((a, b) => a - b)) {
      try {
        const body = await cluster.callNode(nodeId, api, draft, options);
        expectSuccess(body.errorCode, body.errorMessage);
        return body;
      } catch (error) {
        if (!(error instanceof ConnectionError)) throw error;
        failure = error;
      }
    }
    throw failure ?? new ConnectionError('every broker', 'the cluster has no brokers');
  };
  return cluster.retrying(attempt, { what: 'read the source of a mirror' });
}
