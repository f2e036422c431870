/**
 * Metric families with few series, named as by the JMX exporter so that the popular Kafka dashboards work. Each meter is
 * exported as both `…_total` and Kafka's `…persec`, because dashboards use either.
 */

import type { ControllerStats, CountedSources, RaftState, RaftStats, ReplicaStats } from './metric-sources.ts';
import type { LoginCounts } from '../security/listener-guard.ts';
import type { Family, Sample } from './text-format.ts';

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
  ['kafka_server_replicamanager_partitioncount', 'partitionCount', 'Partitions of which this broker has a replica'],
  ['kafka_server_replicamanager_offlinereplicacount', 'offlineReplicaCount', 'Replicas in log directories that failed'],
  ['kafka_server_replicamanager_underreplicatedpartitions', 'underReplicatedCount', 'Led partitions whose ISR is not whole'],
  [
    'kafka_server_replicamanager_underminisrpartitioncount',
    'underMinIsrCount',
    'Led partitions with an ISR below min.insync.replicas',
  ],
  [
    'kafka_server_replicamanager_atminisrpartitioncount',
    'atMinIsrCount',
    'Led partitions with an ISR of exactly min.insync.replicas',
  ],
  ['kafka_server_replicamanager_reassigningpartitions', 'reassigningCount', 'Led partitions on their way to other brokers'],
  [
    'kafka_server_leaderreplication_byte_rate',
    'leaderThrottledBytesPerSecond',
    'Bytes a second given of the replicas in leader.replication.throttled.replicas',
  ],
  [
    'kafka_server_followerreplication_byte_rate',
    'followerThrottledBytesPerSecond',
    'Bytes a second taken of the replicas in follower.replication.throttled.replicas',
  ],
  ['kafka_server_replicafetchermanager_maxlag', 'maxLagRecords', 'Records by which the furthest follower here is behind'],
  ['kafka_log_logmanager_offlinelogdirectorycount', 'offlineLogDirCount', 'Log directories that failed'],
];

const replicaMeters: readonly (readonly [string, keyof ReplicaStats, string])[] = [
  ['kafka_server_replicamanager_isrshrinks', 'isrShrinks', 'Times that a follower left an ISR'],
  ['kafka_server_replicamanager_isrexpands', 'isrExpands', 'Times that a follower came back to an ISR'],
  ['kafka_server_replicamanager_failedisrupdates', 'failedIsrUpdates', 'ISR changes that the controller refused'],
  ['kafka_server_brokertopicmetrics_replicationbytesin', 'replicationBytesIn', 'Bytes taken from leaders'],
  ['kafka_server_brokertopicmetrics_replicationbytesout', 'replicationBytesOut', 'Bytes given to followers'],
  ['kafka_server_brokertopicmetrics_reassignmentbytesin', 'reassignmentBytesIn', 'Bytes taken for replicas that a move brings'],
  ['kafka_server_brokertopicmetrics_reassignmentbytesout', 'reassignmentBytesOut', 'Bytes given to replicas that a move brings'],
];

function replicaFamilies(sources: CountedSources): Family[] {
  return [
    ...meter({
      stem: 'jackdaw_log_corruptbatches',
      help: 'Damaged batches found on disk, by a read or when a log was opened',
      samples: () => [{ labels: {}, value: sources.replicas().corruptBatches }],
    }),
    ...meter({
      stem: 'jackdaw_log_damagedfiles',
      help: 'Checkpoints, indexes, journals and other files beside the segments that were found damaged',
      samples: () => [{ labels: {}, value: sources.replicas().damagedFiles }],
    }),
    ...replicaGauges.map(([name, field, help]) => gauge(name, help, () => sources.replicas()[field])),
    {
      name: 'kafka_log_logmanager_logdirectoryoffline',
      help: 'Whether a log directory has failed: 1, or 0',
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
  // Every broker reports this one: the alert is that the sum over the cluster is not 1.
  ['activecontrollercount', (stats) => (stats.isActive ? 1 : 0), 'Whether this broker is the active controller'],
  ['offlinepartitionscount', (stats) => stats.offlinePartitionCount, 'Partitions without a leader'],
  ['activebrokercount', (stats) => stats.activeBrokerCount, 'Brokers that are registered and not fenced'],
  ['fencedbrokercount', (stats) => stats.fencedBrokerCount, 'Brokers that are registered and fenced'],
  ['globaltopiccount', (stats) => stats.topicCount, 'Topics of the cluster'],
  ['globalpartitioncount', (stats) => stats.partitionCount, 'Partitions of the cluster'],
  [
    'preferredreplicaimbalancecount',
    (stats) => stats.preferredReplicaImbalanceCount,
    'Partitions not led by the preferred replica',
  ],
  ['newactivecontrollerscount', (stats) => stats.newActiveControllers, 'Changes of the active controller seen here'],
  ['timedoutbrokerheartbeatcount', (stats) => stats.timedOutHeartbeats, 'Broker sessions that timed out'],
  ['metadataerrorcount', (stats) => stats.metadataErrors, 'Metadata records that could not be used'],
  ['lastappliedrecordoffset', (stats) => stats.lastAppliedOffset, 'Offset of the last metadata record that was used'],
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
  ['current_epoch', (stats) => stats.term, 'Term of the quorum'],
  ['current_vote', (stats) => stats.votedFor, 'Node id that got the vote in this term, -1 for none'],
  ['high_watermark', (stats) => stats.highWatermark, 'Offset up to which the metadata log is committed'],
  ['log_end_offset', (stats) => stats.logEndOffset, "End of this node's metadata log"],
  ['append_records_rate', (stats) => stats.appendedPerSecond, 'Metadata records a second that this node wrote as the leader'],
  ['fetch_records_rate', (stats) => stats.fetchedPerSecond, 'Metadata records a second that this node got from the leader'],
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
      help: 'State of this node in the quorum: 1 for the one it is in',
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
    gauge('kafka_server_brokerstate', "Kafka's number of this broker's state; 3 is running", () => sources.brokerState()),
    gauge('kafka_network_requestchannel_requestqueuesize', 'Requests that are not answered yet', () =>
      sources.requestQueueSize(),
    ),
    {
      name: 'jackdaw_waiting_requests',
      help: 'Requests that wait for replicas, records, a group or the controller',
      type: 'gauge',
      samples: () => sources.waitingRequests().map(({ request, count }) => ({ labels: { request }, value: count })),
    },
    {
      name: 'jackdaw_waiting_requests_age_seconds',
      help: 'Seconds since the first of them came',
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
      help: 'Brokers of the cluster, told by the active controller alone',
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
  ['successful_authentication', 'accepted', 'Logins that succeeded'],
  ['failed_authentication', 'refused', 'Logins that failed, TLS handshakes among them'],
  ['successful_reauthentication', 'acceptedAgain', 'Logins on open connections that succeeded'],
  ['failed_reauthentication', 'refusedAgain', 'Logins on open connections that failed'],
  ['expired_connections_killed', 'expired', 'Connections that went on after their login had ended'],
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
      help: 'What clients have asked for and may not have',
      type: 'counter',
      samples: () => [{ labels: {}, value: sources.denials() ?? 0 }],
    },
    {
      name: 'jackdaw_certificate_expiry_timestamp_seconds',
      help: 'When the first certificate of a listener ends',
      type: 'gauge',
      samples: () =>
        [...sources.certificates()].map(({ listener, expiresMs }) => ({
          labels: { listener },
          value: Math.round(expiresMs / 1_000),
        })),
    },
  ];
}

export function gauge(name: string, help: string, read: () => number): Family {
  return { name, help, type: 'gauge', samples: () => [{ labels: {}, value: read() }] };
}

interface Meter {
  readonly stem: string;
  readonly help: string;
  readonly samples: () => Iterable<Sample>;
}

export function meter({ stem, help, samples }: Meter): Family[] {
  return [`${stem}_total`, `${stem}persec`].map((name) => ({ name, help, type: 'counter', samples }));
}
