/**
 * ListGroups v0–5: the groups of all shards on this broker, filtered by state (v4+) and type (v5+).
 *
 * While one shard is loading the whole answer is COORDINATOR_LOAD_IN_PROGRESS, as in Kafka: a list with holes would look
 * complete. Shards of partitions that have just moved away are other brokers' to list.
 */
import { apis, clusterResourceName, ErrorCode, type ListGroupsResponseDraft } from '@jackdaw/protocol';
import { coordinatorContext } from './group-requests.ts';
import { to } from '../security/access-guard.ts';
import { describeCluster } from './authorized-operations.ts';
import { defineHandler } from './handler.ts';

const describeGroup = to('DESCRIBE', 'GROUP');
/** The states and types of groups. */
const filterWords =
  /^\s*(empty|preparingrebalance|completingrebalance|assigning|reconciling|stable|dead|classic|consumer|share)\s*$/i;

export const listGroupsHandler = defineHandler({
  api: apis.listGroups,
  access: ({ askedByHandler }) => askedByHandler(describeCluster, describeGroup),
  handle: (broker, request, context) => {
    const { access } = context;
    const seesAll = access.wouldAllow(describeCluster, clusterResourceName);
    const groups: ListGroupsResponseDraft['groups'][number][] = [];
    const filters = { statesFilter: shortened(request.statesFilter), typesFilter: shortened(request.typesFilter) };
    for (const shard of broker.groups.shards()) {
      const listed = shard.listGroups(filters, coordinatorContext(broker, context));
      if (listed.errorCode !== ErrorCode.NONE) return { errorCode: listed.errorCode, groups: [] };
      for (const group of listed.groups) {
        if (seesAll || access.wouldAllow(describeGroup, group.groupId)) groups.push(group);
      }
    }
    return { errorCode: ErrorCode.NONE, groups };
  },
  refuse: (_request, { errorCode }) => ({ errorCode, groups: [] }),
});

/** Every shard reads the filters, so all words that can match nothing are replaced with one. */
function shortened(filter: readonly string[]): string[] {
  return [...new Set(filter.map((word) => (filterWords.test(word) ? word.toLowerCase().trim() : 'unknown')))];
}
