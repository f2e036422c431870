/**
 * Metric families with few series, named as by the JMX exporter so that the popular Kafka dashboards work.
 */

import type { ControllerStats, CountedSources, RaftState, RaftStats, ReplicaStats } from './metric-sources.ts';
import type { LoginCounts } from '../../core/security/listener-guard.ts';
import { gauge, meter, type Family, type Sample } from '../../runtime/metrics/family.ts';

export function scalarFamilies(sources: CountedSources): Family[] {
  return [
    ...replicaFamilies(sources),
    ...controllerFamilies(sources),
    ...raftFamilies(sources),
    ...otherFamilies(sources),
    ...securityFamilies(sources),
  ];
}

/** Kafka's group states, so that each has a series even at 0. */
const groupStates = ['Empty', 'PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead'];

const replicaGauges: readonly (readonly [string, keyof ReplicaStats, string])[] = [
  ['kafka_server_replicamanager_leadercount', 'leaderCount', 'Partitions that this broker leads'],
  ['kafka_server_replicamanager_partitioncount', 'partitionCount', 'Partitions with a replica on this broker'],
  ['kafka_server_replicamanager_offlinereplicacount', 'offlineReplicaCount', 'Replicas in log directories that failed'],
  [
    'kafka_server_replicamanager_underreplicatedpartitions',
    'underReplicatedCount',
    'Under-replicated partitions that this broker leads',
  ],
  [
    'kafka_server_replicamanager_underminisrpartitioncount',
    'underMinIsrCount',
    'Partitions that this broker leads whose ISR is below min.insync.replicas',
  ],
  [
    'kafka_server_replicamanager_atminisrpartitioncount',
    'atMinIsrCount',
    'Partitions that this broker leads whose ISR is exactly min.insync.replicas',
  ],
  [
    'kafka_server_replicamanager_reassigningpartitions',
    'reassigningCount',
    'Partitions that this broker leads and that are being reassigned',
  ],
  [
    'kafka_server_leaderreplication_byte_rate',
    'leaderThrottledBytesPerSecond',
    'Bytes per second sent for the replicas in leader.replication.throttled.replicas',
  ],
  [
    'kafka_server_followerreplication_byte_rate',
    'followerThrottledBytesPerSecond',
    'Bytes per second received for the replicas in follower.replication.throttled.replicas',
  ],
  [
    'kafka_server_replicafetchermanager_maxlag',
    'maxLagRecords',
    'Maximum lag, in records, of any follower replica on this broker',
  ],
  ['kafka_log_logmanager_offlinelogdirectorycount', 'offlineLogDirCount', 'Log directories that failed'],
];

const replicaMeters: readonly (readonly [string, keyof ReplicaStats, string])[] = [
  ['kafka_server_replicamanager_isrshrinks', 'isrShrinks', 'Times that an ISR shrank'],
  ['kafka_server_replicamanager_isrexpands', 'isrExpands', 'Times that an ISR expanded'],
  ['kafka_server_replicamanager_failedisrupdates', 'failedIsrUpdates', 'Failed ISR updates'],
  ['kafka_server_brokertopicmetrics_replicationbytesin', 'replicationBytesIn', 'Bytes received from leaders'],
  ['kafka_server_brokertopicmetrics_replicationbytesout', 'replicationBytesOut', 'Bytes sent to followers'],
  [
    'kafka_server_brokertopicmetrics_reassignmentbytesin',
    'reassignmentBytesIn',
    'Bytes received for replicas that a reassignment is adding',
  ],
  [
    'kafka_server_brokertopicmetrics_reassignmentbytesout',
    'reassignmentBytesOut',
    'Bytes sent to replicas that a reassignment is adding',
  ],
];

function replicaFamilies(sources: CountedSources): Family[] {
  return [
    ...meter({
      stem: 'jackdaw_log_corruptbatches',
      help: 'Corrupt batches found on disk, by a read or during log recovery',
      samples: () => [{ labels: {}, value: sources.replicas().corruptBatches }],
    }),
    ...meter({
      stem: 'jackdaw_log_damagedfiles',
      help: 'Corrupt checkpoints, indexes, journals and other non-segment files found on disk',
      samples: () => [{ labels: {}, value: sources.replicas().damagedFiles }],
    }),
    ...replicaGauges.map(([name, field, help]) => gauge(name, help, () => sources.replicas()[field])),
    {
      name: 'kafka_log_logmanager_logdirectoryoffline',
      help: '1 if the log directory is offline, otherwise 0',
      type: 'gauge',
      samples: () =>
        [...sources.logDirectories()].map(({ path, isOffline }) => ({
          labels: { logDirectory: path },
          value: isOffline ? 1 : 0,
        })),
    },
    ...replicaMeters.flatMap(([stem, field, help]) =>
      meter({ stem, help, samples: () => [{ labels: {}, value: sources.replicas()[field] }] }),
    ),
  ];
}

const controllerPrefix = 'kafka_controller_kafkacontroller_';
const controllerGauges: readonly (readonly [string, (stats: ControllerStats) => number, string])[] = [
  // Every broker reports this gauge, so that an alert can fire when its sum over the cluster is not 1.
  ['activecontrollercount', (stats) => (stats.isActive ? 1 : 0), 'Whether this broker is the active controller'],
  ['offlinepartitionscount', (stats) => stats.offlinePartitionCount, 'Partitions without a leader'],
  ['activebrokercount', (stats) => stats.activeBrokerCount, 'Brokers that are registered and not fenced'],
  ['fencedbrokercount', (stats) => stats.fencedBrokerCount, 'Brokers that are registered and fenced'],
  ['globaltopiccount', (stats) => stats.topicCount, 'Topics in the cluster'],
  ['globalpartitioncount', (stats) => stats.partitionCount, 'Partitions in the cluster'],
  [
    'preferredreplicaimbalancecount',
    (stats) => stats.preferredReplicaImbalanceCount,
    'Partitions not led by the preferred replica',
  ],
  ['newactivecontrollerscount', (stats) => stats.newActiveControllers, 'Changes of the active controller seen by this broker'],
  ['timedoutbrokerheartbeatcount', (stats) => stats.timedOutHeartbeats, 'Broker sessions that timed out'],
  ['metadataerrorcount', (stats) => stats.metadataErrors, 'Errors while processing metadata records'],
  ['lastappliedrecordoffset', (stats) => stats.lastAppliedOffset, 'Offset of the last applied metadata record'],
];

function controllerFamilies(sources: CountedSources): Family[] {
  return [
    ...controllerGauges.map(([name, read, help]) => gauge(`${controllerPrefix}${name}`, help, () => read(sources.controller()))),
    ...meter({
      stem: 'kafka_controller_controllerstats_uncleanleaderelections',
      help: 'Leaders elected from outside the ISR',
      samples: () => [{ labels: {}, value: sources.controller().uncleanLeaderElections }],
    }),
  ];
}

const raftStates: readonly RaftState[] = ['leader', 'candidate', 'prospective', 'follower', 'observer', 'unattached'];
const raftGauges: readonly (readonly [string, (stats: RaftStats) => number, string])[] = [
  ['current_leader', (stats) => stats.leaderId, 'Node id of the quorum leader, -1 for none'],
  ['current_epoch', (stats) => stats.term, 'Current term of the quorum'],
  ['current_vote', (stats) => stats.votedFor, 'Node id that this node voted for in this term, -1 for none'],
  ['high_watermark', (stats) => stats.highWatermark, 'Offset up to which the metadata log is committed'],
  ['log_end_offset', (stats) => stats.logEndOffset, "End of this node's metadata log"],
  [
    'append_records_rate',
    (stats) => stats.appendedPerSecond,
    'Metadata records per second that this node appended as the leader',
  ],
  [
    'fetch_records_rate',
    (stats) => stats.fetchedPerSecond,
    'Metadata records per second that this node received from the leader',
  ],
];

function raftFamilies(sources: CountedSources): Family[] {
  const withStats = (read: (stats: RaftStats) => Sample[]) => (): Sample[] => {
    const stats = sources.raft();
    return stats === null ? [] : read(stats);
  };
  return [
    ...raftGauges.map(([name, read, help]): Family => ({
      name: `kafka_server_raftmetrics_${name}`,
      help,
      type: 'gauge',
      samples: withStats((stats) => [{ labels: {}, value: read(stats) }]),
    })),
    {
      name: 'kafka_server_raftmetrics_current_state',
      help: "This node's quorum state: 1 for the current state, 0 for the others",
      type: 'gauge',
      // Strimzi's dashboards read the current_state label and ignore the sample's value.
      samples: withStats(({ state: current }) =>
        raftStates.map((state) => ({ labels: { state, current_state: current }, value: state === current ? 1 : 0 })),
      ),
    },
    ...(['request', 'response'] as const).map((kind): Family => ({
      name: `kafka_server_raftchannelmetrics_${kind}_total`,
      help:
        kind === 'request' ? 'Messages sent to other nodes of the quorum' : 'Messages received from other nodes of the quorum',
      type: 'counter',
      samples: withStats((stats) => [{ labels: {}, value: kind === 'request' ? stats.messagesOut : stats.messagesIn }]),
    })),
  ];
}

function otherFamilies(sources: CountedSources): Family[] {
  const numGroups = 'kafka_coordinator_group_groupmetadatamanager_numgroups';
  return [
    gauge('kafka_server_brokerstate', "This broker's state as Kafka's BrokerState code; 3 is running", () =>
      sources.brokerState(),
    ),
    gauge('kafka_network_requestchannel_requestqueuesize', 'Requests in progress', () => sources.requestQueueSize()),
    {
      name: 'jackdaw_waiting_requests',
      help: 'Requests waiting for replicas, records, a group or the controller',
      type: 'gauge',
      samples: () => sources.waitingRequests().map(({ request, count }) => ({ labels: { request }, value: count })),
    },
    {
      name: 'jackdaw_waiting_requests_age_seconds',
      help: 'Age of the oldest waiting request, in seconds',
      type: 'gauge',
      samples: () => sources.waitingRequests().map(({ request, ageMs }) => ({ labels: { request }, value: ageMs / 1_000 })),
    },
    gauge(numGroups, 'Groups that this broker coordinates', () =>
      [...sources.groups().byState.values()].reduce((a, b) => a + b, 0),
    ),
    ...groupStates.map((state) =>
      gauge(`${numGroups}${state.toLowerCase()}`, `Groups in the state ${state}`, () => sources.groups().byState.get(state) ?? 0),
    ),
    {
      name: 'kafka_server_socket_server_metrics_connection_count',
      help: 'Open connections',
      type: 'gauge',
      samples: () =>
        [...sources.listeners()].map(({ listener, connectionCount }) => ({ labels: { listener }, value: connectionCount })),
    },
    {
      name: 'kafka_server_socket_server_metrics_connection_creation_total',
      help: 'Connections that were opened',
      type: 'counter',
      samples: () =>
        [...sources.listeners()].map(({ listener, connectionsCreated }) => ({ labels: { listener }, value: connectionsCreated })),
    },
    ...(['incoming', 'outgoing'] as const).map((direction): Family => ({
      name: `kafka_server_socket_server_metrics_${direction}_byte_total`,
      help: direction === 'incoming' ? 'Bytes that clients have sent' : 'Bytes that were sent to clients',
      type: 'counter',
      samples: () => [...sources.listeners()].map(({ listener, bytes }) => ({ labels: { listener }, value: bytes[direction] })),
    })),
    {
      name: 'kafka_brokers',
      help: 'Brokers in the cluster, reported only by the active controller',
      type: 'gauge',
      samples: () => {
        const { isActive, activeBrokerCount } = sources.controller();
        return isActive ? [{ labels: {}, value: activeBrokerCount }] : [];
      },
    },
  ];
}

/** The authentication meters, named as in Kafka's `Selector` and `SocketServer`. */
const loginMeters: readonly (readonly [string, keyof LoginCounts, string])[] = [
  ['successful_authentication', 'accepted', 'Successful authentications'],
  ['failed_authentication', 'rejected', 'Failed authentications, including TLS handshakes'],
  ['successful_reauthentication', 'acceptedAgain', 'Successful re-authentications'],
  ['failed_reauthentication', 'refusedAgain', 'Failed re-authentications'],
  ['expired_connections_killed', 'expired', 'Connections closed because their SASL session had expired'],
];

function securityFamilies(sources: CountedSources): Family[] {
  return [
    ...loginMeters.map(([name, field, help]): Family => ({
      name: `kafka_server_socket_server_metrics_${name}_total`,
      help,
      type: 'counter',
      samples: () =>
        [...sources.listeners()].flatMap(({ listener, logins }) =>
          logins === null ? [] : [{ labels: { listener }, value: logins[field] }],
        ),
    })),
    {
      name: 'jackdaw_access_denied_total',
      help: 'Operations denied by the authorizer',
      type: 'counter',
      samples: () => [{ labels: {}, value: sources.denials() ?? 0 }],
    },
    {
      name: 'jackdaw_certificate_expiry_timestamp_seconds',
      help: "Earliest expiry time of a listener's certificates",
      type: 'gauge',
      samples: () =>
        [...sources.certificates()].map(({ listener, expiresMs }) => ({
          labels: { listener },
          value: Math.round(expiresMs / 1_000),
        })),
    },
  ];
}
