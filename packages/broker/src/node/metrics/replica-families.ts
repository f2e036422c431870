/** The metrics of this broker's replicas as a whole: their state, their log directories and their traffic. */
import { isReassigning } from '@jackdaw/metadata';
import type { BrokerServices } from '../../api/dispatch/broker-services.ts';
import type { TopicTraffic } from '../../core/replica/traffic-counters.ts';
import { gauge, meter, type Family, type Sample } from '../../runtime/metrics/family.ts';
import { labelsText, type StreamedFamily } from '../../web/observability/text-format.ts';
import type { ReplicaCore } from '../replica-core.ts';
import { itemsInPart, lagOf, partitionsInStep } from './partition-families.ts';

const manager = 'kafka_server_replicamanager_';
const topicMetrics = 'kafka_server_brokertopicmetrics_';

export function* replicaFamilies(services: BrokerServices, replica: ReplicaCore): Generator<'pause', Family[]> {
  const { logManager, replicas, config } = services;
  const { throttles } = replica;
  const counted = yield* countedFamilies(services);
  const traffic = services.traffic.total();
  return [
    ...counted,
    ...meter(`${manager}isrshrinks`, 'Times that an ISR shrank', () => replica.isrShrinks),
    ...meter(`${manager}isrexpands`, 'Times that an ISR expanded', () => replica.isrExpands),
    ...meter(`${manager}failedisrupdates`, 'Failed ISR updates', () => replica.failedIsrUpdates),
    ...meter(`${topicMetrics}replicationbytesin`, 'Bytes received from leaders', () => traffic.replicationBytesIn),
    ...meter(`${topicMetrics}replicationbytesout`, 'Bytes sent to followers', () => traffic.replicationBytesOut),
    ...meter(
      `${topicMetrics}reassignmentbytesin`,
      'Bytes received for replicas that a reassignment is adding',
      () => traffic.reassignmentBytesIn,
    ),
    ...meter(
      `${topicMetrics}reassignmentbytesout`,
      'Bytes sent to replicas that a reassignment is adding',
      () => traffic.reassignmentBytesOut,
    ),
    gauge(
      'kafka_server_leaderreplication_byte_rate',
      'Bytes per second sent for the replicas in leader.replication.throttled.replicas',
      () => throttles.leader.byteRate,
    ),
    gauge(
      'kafka_server_followerreplication_byte_rate',
      'Bytes per second received for the replicas in follower.replication.throttled.replicas',
      () => throttles.follower.byteRate,
    ),
    ...meter(
      'jackdaw_log_corruptbatches',
      'Corrupt batches found on disk, by a read or during log recovery',
      () => replicas.corruptBatches + logManager.damagedLogs,
    ),
    ...meter(
      'jackdaw_log_damagedfiles',
      'Corrupt checkpoints, indexes, journals and other non-segment files found on disk',
      () => logManager.damagedFiles,
    ),
    gauge('kafka_log_logmanager_offlinelogdirectorycount', 'Log directories that failed', () => logManager.failed.length),
    gauge('kafka_log_logmanager_logdirectoryoffline', '1 if the log directory is offline, otherwise 0', () =>
      config.logDirs.map((logDirectory) => ({
        labels: { logDirectory },
        value: logManager.failed.some(({ path }) => path === logDirectory) ? 1 : 0,
      })),
    ),
  ];
}

/** The families that need a scan of all replicas. They share one. */
function* countedFamilies({ replicas, image }: BrokerServices): Generator<'pause', Family[]> {
  const counts = { all: 0, offline: 0, leaders: 0, reassigning: 0, underReplicated: 0, underMinIsr: 0, atMinIsr: 0 };
  let maxLagRecords = 0;
  for (const replica of replicas.partitions()) {
    if (++counts.all % partitionsInStep === 0) yield 'pause';
    if (replica.storageFailure !== null) counts.offline++;
    maxLagRecords = Math.max(maxLagRecords, lagOf(replica));
    const { leader } = replica;
    if (leader === null) continue;
    counts.leaders++;
    const registration = image().partition(replica.topicId, replica.partition);
    if (registration !== null && isReassigning(registration)) counts.reassigning++;
    const inSync = leader.committedIsr.size;
    if (inSync < leader.settledReplicas) counts.underReplicated++;
    if (inSync < leader.effectiveMinIsr) counts.underMinIsr++;
    if (inSync === leader.effectiveMinIsr) counts.atMinIsr++;
  }
  return [
    gauge(`${manager}leadercount`, 'Partitions that this broker leads', () => counts.leaders),
    gauge(`${manager}partitioncount`, 'Partitions with a replica on this broker', () => counts.all),
    gauge(`${manager}offlinereplicacount`, 'Replicas in log directories that failed', () => counts.offline),
    gauge(
      `${manager}underreplicatedpartitions`,
      'Under-replicated partitions that this broker leads',
      () => counts.underReplicated,
    ),
    gauge(
      `${manager}underminisrpartitioncount`,
      'Partitions that this broker leads whose ISR is below min.insync.replicas',
      () => counts.underMinIsr,
    ),
    gauge(
      `${manager}atminisrpartitioncount`,
      'Partitions that this broker leads whose ISR is exactly min.insync.replicas',
      () => counts.atMinIsr,
    ),
    gauge(
      `${manager}reassigningpartitions`,
      'Partitions that this broker leads and that are being reassigned',
      () => counts.reassigning,
    ),
    gauge(
      'kafka_server_replicafetchermanager_maxlag',
      'Maximum lag, in records, of any follower replica on this broker',
      () => maxLagRecords,
    ),
  ];
}

/** As in JMX, each per-topic family also has an unlabeled series with the total, which includes deleted topics. */
export function* topicFamilies({ traffic }: BrokerServices): Generator<'pause', StreamedFamily[]> {
  // Each topic's labels are rendered once, because all families share them.
  const topics: LabelledTraffic[] = [];
  for (const counts of traffic.topics()) {
    if (topics.push({ labels: labelsText({ topic: counts.topic }), counts }) % itemsInPart === 0) yield 'pause';
  }
  topics.unshift({ labels: '', counts: traffic.total() });
  const perTopic = (name: string, help: string, field: TrafficField): StreamedFamily[] =>
    meter(`${topicMetrics}${name}`, help, () => topicSamples(topics, field));
  return [
    ...perTopic('messagesin', 'Records that producers wrote', 'messagesIn'),
    ...perTopic('bytesin', 'Bytes that producers wrote', 'bytesIn'),
    ...perTopic('bytesout', 'Bytes that consumers read', 'bytesOut'),
    ...perTopic('bytesrejected', 'Bytes in rejected batches', 'bytesRejected'),
    ...perTopic('totalproducerequests', 'Produce requests, counted once per topic', 'produceRequests'),
    ...perTopic('totalfetchrequests', 'Consumer fetch requests, counted once per topic', 'fetchRequests'),
    ...perTopic('failedproducerequests', 'Produce requests with an unexpected error', 'failedProduceRequests'),
    ...perTopic('failedfetchrequests', 'Fetch requests with an unexpected error', 'failedFetchRequests'),
  ];
}

type TrafficField = Exclude<keyof TopicTraffic, 'topic'>;

interface LabelledTraffic {
  readonly labels: string;
  readonly counts: Readonly<TopicTraffic>;
}

function* topicSamples(topics: readonly LabelledTraffic[], field: TrafficField): Generator<Sample<string>> {
  for (const { labels, counts } of topics) yield { labels, value: counts[field] };
}
