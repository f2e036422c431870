/** The metadata record for topics whose replication factor follows the size of the cluster. */

import { boolean, message, uuid } from '../schema.ts';

/** Sets whether the balancer adds replicas to a topic when the cluster grows. It needs `jackdaw.version` 8. */
export const topicGrowthRecord = message(
  { name: 'TopicGrowthRecord', key: 20_030, versions: [0, 0], flexibleFrom: 0 },
  { topicId: uuid, growsWithCluster: boolean },
);
