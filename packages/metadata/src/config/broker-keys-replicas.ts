/**
 * Broker keys about replicas elsewhere: how fast those may catch up that a move brings, and which of them consumers read from.
 */

import type { ConfigKey } from './config-key.ts';
import { readKeyTable } from './key-table.ts';

/** Kafka has these as dynamic configurations only. */
const throttles = `
follower.replication.throttled.rate long null >=0 cluster medium
  Bytes a second that this broker takes of the replicas in follower.replication.throttled.replicas of their topics while they
  catch up; unset, there is no limit. Replicas in sync never wait.
leader.replication.throttled.rate long null >=0 cluster medium
  Bytes a second that this broker gives of the replicas in leader.replication.throttled.replicas of their topics while others
  catch up; unset, there is no limit. Replicas in sync never wait.
`;

const reading = `
replica.selector.class string null - ro medium
  rack-aware, or Kafka's name for it, org.apache.kafka.common.replica.RackAwareReplicaSelector: a consumer with client.rack reads
  from an in-sync replica whose broker.rack is the same. Unset: from the leader.
jackdaw.fenced.broker.listing.ms long 60000 >=0 cluster low
  How long Metadata responses to librdkafka clients still list a broker after it is fenced. This avoids a hang in librdkafka's
  transactional producer when a broker restarts (docs/clients.md). Other clients see only live brokers. 0 turns it off.
`;

export const replicaBrokerKeys: readonly ConfigKey[] = [
  ...readKeyTable(throttles, { status: 'honoured', isDynamicOnly: true }),
  ...readKeyTable(reading, { status: 'honoured' }),
];
