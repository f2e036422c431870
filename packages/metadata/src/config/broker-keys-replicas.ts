/**
 * Broker configs for replication throttling and for fetching from followers.
 */

import { readKeyTable } from './key-table.ts';

/** In Kafka, these configs can only be set dynamically. */
const throttles = `
follower.replication.throttled.rate long null >=0 cluster medium
  Maximum bytes per second that this broker receives for replicas listed in their topic's
  follower.replication.throttled.replicas. Unlimited if unset. In-sync replicas are never throttled.
leader.replication.throttled.rate long null >=0 cluster medium
  Maximum bytes per second that this broker sends for replicas listed in their topic's leader.replication.throttled.replicas.
  Unlimited if unset. In-sync followers are never throttled.
`;

const reading = `
replica.selector.class string null - ro medium
  Set to rack-aware, or org.apache.kafka.common.replica.RackAwareReplicaSelector, to let a consumer fetch from an in-sync replica
  whose broker.rack matches its client.rack. If unset, consumers fetch from the leader.
jackdaw.fenced.broker.listing.ms long 60000 >=0 cluster low
  How long Metadata responses to librdkafka clients still list a broker after it is fenced. This avoids a hang in librdkafka's
  transactional producer when a broker restarts (docs/start/clients.md). Other clients see only live brokers. 0 turns it off.
`;

export const replicaBrokerKeys = [
  ...readKeyTable(throttles, { status: 'honoured', isDynamicOnly: true }),
  ...readKeyTable(reading, { status: 'honoured' }),
];
