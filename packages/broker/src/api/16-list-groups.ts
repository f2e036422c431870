/**
 * ListGroups v0–5: lists the groups of all coordinator shards on this broker, filtered by state (v4+) and type (v5+).
 *
 * As in Kafka, the whole request fails with COORDINATOR_LOAD_IN_PROGRESS while any shard is loading, because a partial list
 * would look complete. Groups whose partition has just moved are listed by the new coordinator.
 */
import { Slices } from '@jackdaw/base';
import { apis, clusterResourceName, ErrorCode, type ListGroupsRequest, type ListGroupsResponseDraft } from '@jackdaw/protocol';
import { coordinatorContext } from './shared/group-requests.ts';
import { to } from '../core/security/access-guard.ts';
import { describeCluster } from './shared/authorized-operations.ts';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type RequestContext } from './dispatch/handler.ts';

const describeGroup = to('DESCRIBE', 'GROUP');
/** The valid group states and types, in lower case. */
const validFilters: ReadonlySet<string> = new Set([
  'empty',
  'preparingrebalance',
  'completingrebalance',
  'notready',
  'assigning',
  'reconciling',
  'stable',
  'dead',
  'classic',
  'consumer',
  'share',
  'streams',
]);

export const listGroupsHandler = defineHandler({
  api: apis.listGroups,
  access: ({ checkedByHandler }) => checkedByHandler(describeCluster, describeGroup),
  cost: { pool: 'listings' },
  handle: (broker, request, context) => {
    broker.workarounds.recentlyFenced.onListGroups(context.connection);
    let count = 0;
    for (const shard of broker.groups.shards()) count += shard.groupCount;
    return broker.groups.listings.run(context.connection.owner, count, () => listGroups(broker, request, context));
  },
  errorResponse: (_request, { errorCode }) => ({ errorCode, groups: [] }),
});

async function listGroups(
  broker: BrokerServices,
  request: ListGroupsRequest,
  context: RequestContext,
): Promise<ListGroupsResponseDraft> {
  const { access, connection } = context;
  const seesAll = access.wouldAllow(describeCluster, clusterResourceName);
  const groups: ListGroupsResponseDraft['groups'][number][] = [];
  const filters = { statesFilter: normalizeFilter(request.statesFilter), typesFilter: normalizeFilter(request.typesFilter) };
  const slices = new Slices('ListGroups', broker, { owner: connection.owner });
  for (const shard of [...broker.groups.shards()]) {
    const listed = shard.listGroups(filters, coordinatorContext(broker, context));
    if (listed.errorCode !== ErrorCode.NONE) return { errorCode: listed.errorCode, groups: [] };
    for (const group of listed.groups) {
      if (seesAll || access.wouldAllow(describeGroup, group.groupId)) groups.push(group);
    }
    if (listed.groups.length > 0 && slices.isOver) await new Promise<void>(slices.next);
  }
  return { errorCode: ErrorCode.NONE, groups };
}

/** Normalizes a filter and collapses all invalid values into one, because every shard has to process the list. */
function normalizeFilter(filter: readonly string[]): string[] {
  const values = filter.map((value) => value.trim().toLowerCase());
  return [...new Set(values.map((value) => (validFilters.has(value) ? value : 'unknown')))];
}
