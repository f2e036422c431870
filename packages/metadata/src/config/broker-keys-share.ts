/**
 * Broker configs for share groups (KIP-932) and the share coordinator. Names, types, defaults and ranges match Kafka 4.4.0,
 * except for `group.share.max.release.backoff.ms`, which is Jackdaw-specific.
 */

import { readKeyTable } from './key-table.ts';

const keys = `
errors.deadletterqueue.auto.create.topics.enable boolean false - cluster medium
  Whether a share group's dead-letter topic is created automatically on first use.
errors.deadletterqueue.topic.name.prefix string dlq. - cluster medium
  Required prefix of dead-letter topic names. If empty, any name is allowed.
group.share.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in a share group. Can be overridden per group.
group.share.delivery.count.limit int 5 2..10 ro medium
  Maximum number of times that a record is delivered to a share group. Can be overridden per group.
group.share.heartbeat.interval.ms int 5000 >=1 ro medium
  Heartbeat interval for members of share groups. Can be overridden per group.
group.share.max.assignment.interval.ms int 15000 >=0 ro medium
  Upper bound for the group config share.assignment.interval.ms.
group.share.max.delivery.count.limit int 10 5..25 ro medium
  Upper bound for the group config share.delivery.count.limit.
group.share.max.heartbeat.interval.ms int 15000 >=1 ro medium
  Upper bound for the group config share.heartbeat.interval.ms.
group.share.max.partition.max.record.locks int 4000 2000..10000 ro medium
  Upper bound for the group config share.partition.max.record.locks.
group.share.max.record.lock.duration.ms int 60000 30000..3600000 ro medium
  Upper bound for the group config share.record.lock.duration.ms.
group.share.max.release.backoff.ms int 86400000 >=0 ro medium
  Upper bound for the backoff before a released record is redelivered.
group.share.max.session.timeout.ms int 60000 >=1 ro medium
  Upper bound for the group config share.session.timeout.ms.
group.share.max.share.sessions int 2000 >=1 ro medium
  Maximum number of share sessions on one broker. Each share consumer uses one.
group.share.max.size int 200 1..1000 ro medium
  Maximum number of members in a share group.
group.share.min.assignment.interval.ms int 0 >=0 ro medium
  Lower bound for the group config share.assignment.interval.ms.
group.share.min.delivery.count.limit int 2 2..5 ro medium
  Lower bound for the group config share.delivery.count.limit.
group.share.min.heartbeat.interval.ms int 5000 >=1 ro medium
  Lower bound for the group config share.heartbeat.interval.ms.
group.share.min.partition.max.record.locks int 100 100..2000 ro medium
  Lower bound for the group config share.partition.max.record.locks.
group.share.min.record.lock.duration.ms int 15000 1000..30000 ro medium
  Lower bound for the group config share.record.lock.duration.ms.
group.share.min.session.timeout.ms int 45000 >=1 ro medium
  Lower bound for the group config share.session.timeout.ms.
group.share.partition.max.record.locks int 2000 100..10000 ro medium
  Maximum number of records per partition that a share group may have acquired at once. Can be overridden per group.
group.share.record.lock.duration.ms int 30000 1000..3600000 ro medium
  How long a share consumer holds the lock on an acquired record. Can be overridden per group.
group.share.session.timeout.ms int 45000 >=1 ro medium
  Time without a heartbeat after which a member is removed from a share group. Can be overridden per group.
share.coordinator.load.buffer.size int 5242880 >=1 ro high
  Read size, in bytes, when a coordinator loads a partition of __share_group_state.
share.coordinator.snapshot.update.records.per.snapshot int 500 0..500 ro medium
  Number of updates to a share partition's state after which the coordinator writes a snapshot.
share.coordinator.state.topic.min.isr short 2 >=1 ro high
  min.insync.replicas of __share_group_state. A value of 2 is left unset if the topic starts with too few replicas.
share.coordinator.state.topic.num.partitions int 50 >=1 ro high
  Number of partitions with which __share_group_state is created.
share.coordinator.state.topic.replication.factor short 3 >=1 ro high
  Replication factor with which __share_group_state is created, capped at the number of brokers.
share.coordinator.state.topic.segment.bytes int 104857600 >=1 ro high
  Segment size of __share_group_state. When a partition grows beyond it, the coordinator rewrites the current state.
share.coordinator.write.timeout.ms int 5000 >=1 ro high
  How long a write of share group state waits to be replicated.
`;

export const shareBrokerKeys = readKeyTable(keys, { status: 'honoured' });
