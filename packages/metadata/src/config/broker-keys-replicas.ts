/**
 * Broker configs for acknowledgements, for replication throttling, for fetching from followers and for sidelining sick brokers.
 */

import { readKeyTable } from './key-table.ts';
import { workaroundNames } from './workaround-names.ts';

const acknowledgements = `
jackdaw.acks1.mode string all {all,leader} cluster high
  Default for the topic config jackdaw.acks1.mode. all treats writes with acks=1 like acks=all, and leader is Kafka's behavior.
` as const;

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
  How long Metadata responses to librdkafka clients still list a broker after it has stopped. This avoids a hang in librdkafka's
  transactional producer when a broker restarts (docs/start/clients.md). @platformatic/kafka sees it for at most 20 seconds.
  Other clients, and the .NET client, see only live brokers. 0 turns it off.
jackdaw.disabled.client.workarounds list '' [${workaroundNames.join(',')}] cluster low
  The workarounds for bugs in client libraries that the broker must not use. docs/reference/client-workarounds.md describes them.
` as const;

const sidelining = `
jackdaw.sideline.enable boolean true - cluster high
  Whether the controller sidelines a broker that holds up writes: it moves the broker's leaderships and takes it out of the ISRs
  that can spare it. Setting this to false readmits such brokers.
jackdaw.sideline.lag.ms int 250 >=10 cluster medium
  How much later than the other replicas a broker may keep storing writes before it is sidelined. If its fsyncs are the cause, the
  limit is 40% of this. Raise it above the round-trip time of a distant broker.
jackdaw.sideline.probation.ms int 30000 >=0 cluster medium
  How long a sidelined broker must keep pace before it is readmitted. Each relapse doubles the time, up to ten minutes.
jackdaw.health.accepted.risks list '' [machine,rack,disk] cluster medium
  The failures that this cluster need not survive. Health then does not warn that the loss of one machine, or of one rack, would
  end the quorum or stop writes, or that the loss of one disk would cost records. It has no other effect.
jackdaw.health.slow.request.ms int 150 >=1 cluster medium
  How long a write, read, commit or coordinator lookup may take before it counts as slow. A long poll's wait is not included.
  Sustained slowness is a warning in jackdaw cluster health, the console and the metrics, and has no other effect.
`;

export const replicaBrokerKeys = [
  ...readKeyTable(acknowledgements, { status: 'honoured' }),
  ...readKeyTable(throttles, { status: 'honoured', isDynamicOnly: true }),
  ...readKeyTable(reading, { status: 'honoured' }),
  ...readKeyTable(sidelining, { status: 'honoured' }),
];
