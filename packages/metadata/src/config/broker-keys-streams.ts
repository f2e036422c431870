/**
 * Broker configs for streams groups (KIP-1071). Names, types, defaults and ranges match Kafka 4.4.0.
 */

import { readKeyTable } from './key-table.ts';

const keys = `
group.streams.assignment.interval.ms int 1000 >=0 cluster medium
  Minimum time between assignments in a streams group. Can be overridden per group.
group.streams.heartbeat.interval.ms int 5000 >=1 ro medium
  Heartbeat interval for members of streams groups. Can be overridden per group.
group.streams.initial.rebalance.delay.ms int 3000 >=0 ro medium
  How long an empty streams group waits for more members before it assigns tasks. Can be overridden per group.
group.streams.max.assignment.interval.ms int 15000 >=0 ro medium
  Upper bound for the group config streams.assignment.interval.ms.
group.streams.max.heartbeat.interval.ms int 15000 >=1 ro medium
  Upper bound for the group config streams.heartbeat.interval.ms.
group.streams.max.session.timeout.ms int 60000 >=1 ro medium
  Upper bound for the group config streams.session.timeout.ms.
group.streams.max.size int 2147483647 >=1 ro medium
  Maximum number of members in a streams group. Each stream thread is a member.
group.streams.max.standby.replicas int 2 >=0 ro medium
  Upper bound for the group config streams.num.standby.replicas.
group.streams.min.assignment.interval.ms int 0 >=0 ro medium
  Lower bound for the group config streams.assignment.interval.ms.
group.streams.min.heartbeat.interval.ms int 5000 >=1 ro medium
  Lower bound for the group config streams.heartbeat.interval.ms.
group.streams.min.session.timeout.ms int 45000 >=1 ro medium
  Lower bound for the group config streams.session.timeout.ms.
group.streams.num.standby.replicas int 0 >=0 ro medium
  Number of standby replicas for each stateful task of a streams group. Can be overridden per group.
group.streams.rack.aware.assignment.tags list '' - ro low
  Client tags that members of streams groups are warned about if they lack them. They do not affect the assignment. Can be
  overridden per group.
group.streams.session.timeout.ms int 45000 >=1 ro medium
  Time without a heartbeat after which a member is removed from a streams group. Can be overridden per group.
`;

export const streamsBrokerKeys = readKeyTable(keys, { status: 'honoured' });
