/** The metrics of the controller and the Raft quorum. Every broker reports them, mostly from its metadata image. */
import type { RaftRole } from '@jackdaw/raft';
import { counter, gauge, meter, type Family } from '../../runtime/metrics/family.ts';
import type { NodeCore } from '../node-core.ts';
import { partitionsInStep } from './partition-families.ts';

const controller = 'kafka_controller_kafkacontroller_';
const raft = 'kafka_server_raftmetrics_';
const channel = 'kafka_server_raftchannelmetrics_';

export function* controllerFamilies({ metadata, controllerDriver, counts }: NodeCore): Generator<'pause', Family[]> {
  const { image } = metadata;
  const partitions = { all: 0, offline: 0, imbalanced: 0 };
  for (const topic of image.topicsById.values()) {
    for (const { leader, replicas } of topic.partitions.values()) {
      if (++partitions.all % partitionsInStep === 0) yield 'pause';
      if (leader < 0) partitions.offline++;
      else if (leader !== replicas[0]) partitions.imbalanced++;
    }
  }
  const { isActive } = controllerDriver;
  const fencedBrokers = [...image.brokers.values()].filter(({ fenced }) => fenced).length;
  const activeBrokers = image.brokers.size - fencedBrokers;
  const sidelines = Array.from(image.brokers.values(), ({ brokerId, sideline }) => {
    const { reason = 'none', detail = '', sinceMs = 0 } = sideline ?? {};
    return { labels: { broker_id: String(brokerId), reason, detail }, value: sinceMs / 1_000 };
  });
  return [
    // Every broker reports this gauge, so that an alert can fire when its sum over the cluster is not 1.
    gauge(`${controller}activecontrollercount`, 'Whether this broker is the active controller', () => (isActive ? 1 : 0)),
    gauge(`${controller}offlinepartitionscount`, 'Partitions without a leader', () => partitions.offline),
    gauge(`${controller}activebrokercount`, 'Brokers that are registered and not fenced', () => activeBrokers),
    gauge(`${controller}fencedbrokercount`, 'Brokers that are registered and fenced', () => fencedBrokers),
    gauge('jackdaw_sidelined_brokers', 'Brokers that are sidelined', () => sidelines.filter(({ value }) => value > 0).length),
    // A broker whose disk hangs has stale metadata, which must not keep an alert firing.
    gauge('jackdaw_sidelined_since_timestamp_seconds', 'When the broker was sidelined, or 0', () => (isActive ? sidelines : [])),
    gauge(`${controller}globaltopiccount`, 'Topics in the cluster', () => image.topicsById.size),
    gauge(`${controller}globalpartitioncount`, 'Partitions in the cluster', () => partitions.all),
    gauge(
      `${controller}preferredreplicaimbalancecount`,
      'Partitions not led by the preferred replica',
      () => partitions.imbalanced,
    ),
    gauge(
      `${controller}newactivecontrollerscount`,
      'Changes of the active controller seen by this broker',
      () => counts.newActiveControllers,
    ),
    gauge(`${controller}timedoutbrokerheartbeatcount`, 'Broker sessions that timed out', () => counts.timedOutHeartbeats),
    gauge(`${controller}metadataerrorcount`, 'Errors while processing metadata records', () => counts.metadataErrors),
    gauge(`${controller}lastappliedrecordoffset`, 'Offset of the last applied metadata record', () => image.appliedIndex),
    ...meter(
      'kafka_controller_controllerstats_uncleanleaderelections',
      'Leaders elected from outside the ISR',
      () => counts.uncleanLeaderElections,
    ),
    gauge('kafka_brokers', 'Brokers in the cluster, reported only by the active controller', () =>
      isActive ? activeBrokers : null,
    ),
  ];
}

/** Kafka's quorum states, so that each has a series. */
const raftStates = ['leader', 'candidate', 'prospective', 'follower', 'observer', 'unattached'] as const;
const stateByRole: Readonly<Record<RaftRole, (typeof raftStates)[number]>> = {
  follower: 'follower',
  preCandidate: 'prospective',
  candidate: 'candidate',
  leader: 'leader',
  observer: 'observer',
};

export function raftFamilies({ quorum, transport }: NodeCore): Family[] {
  const { status, recordRates } = quorum;
  const current = stateByRole[status.role];
  return [
    gauge(`${raft}current_leader`, 'Node id of the quorum leader, -1 for none', () => status.leaderId ?? -1),
    gauge(`${raft}current_epoch`, 'Current term of the quorum', () => status.term),
    gauge(`${raft}current_vote`, 'Node id that this node voted for in this term, -1 for none', () => status.vote ?? -1),
    gauge(`${raft}high_watermark`, 'Offset up to which the metadata log is committed', () => status.commitIndex),
    gauge(`${raft}log_end_offset`, "End of this node's metadata log", () => status.lastIndex + 1),
    gauge(
      `${raft}append_records_rate`,
      'Metadata records per second that this node appended as the leader',
      () => recordRates.appendedPerSecond,
    ),
    gauge(
      `${raft}fetch_records_rate`,
      'Metadata records per second that this node received from the leader',
      () => recordRates.fetchedPerSecond,
    ),
    // Strimzi's dashboards read the current_state label and ignore the sample's value.
    gauge(`${raft}current_state`, "This node's quorum state: 1 for the current state, 0 for the others", () =>
      raftStates.map((state) => ({ labels: { state, current_state: current }, value: state === current ? 1 : 0 })),
    ),
    counter(`${channel}request_total`, 'Messages sent to other nodes of the quorum', () => transport.messagesOut),
    counter(`${channel}response_total`, 'Messages received from other nodes of the quorum', () => transport.messagesIn),
  ];
}
