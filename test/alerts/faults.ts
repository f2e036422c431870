/** What a healthy broker exports, and how each fault changes that. test/docs/alerts.test.ts checks the names and labels. */
import type { Labels } from './shipped-rules.ts';

/** The values of one scrape, by series. Null removes a series. */
export type Samples = Readonly<Record<string, number | null>>;

export interface Fault {
  readonly title: string;
  readonly alert: string;
  /** The series that differ from a healthy broker's, when the fault has lasted for this long. */
  readonly samples: (seconds: number) => Samples;
  /** The brokers that export them. Defaults to broker 1, which misses a scrape while the alert fires. */
  readonly reporters?: readonly number[];
  /** The alert fires within this time. */
  readonly withinMinutes: number;
  /** The alert resolves within this time after the fault. Defaults to 5. */
  readonly resolveMinutes?: number;
  /** The alert's labels, apart from its severity and those of the cluster. */
  readonly labels?: Labels;
  readonly summary: string;
}

export const activeControllers = 'kafka_controller_kafkacontroller_activecontrollercount';
export const offlinePartitions = 'kafka_controller_kafkacontroller_offlinepartitionscount';
export const underMinIsr = 'kafka_server_replicamanager_underminisrpartitioncount';
export const underReplicated = 'kafka_server_replicamanager_underreplicatedpartitions';
export const failedWrites = 'kafka_server_brokertopicmetrics_failedproducerequests_total';
export const stallSeconds = 'jackdaw_eventloop_stall_seconds_total{work="timer",spent="computing"}';
export const startTime = 'process_start_time_seconds';
export const partitionLag = 'kafka_consumergroup_lag{consumergroup="billing",topic="orders",partition="0"}';
export const stalledSeconds = 'jackdaw_group_stalled_seconds{group="billing"}';
const groupLag = 'jackdaw_group_lag_records{group="billing"}';
const uncleanElections = 'kafka_controller_controllerstats_uncleanleaderelections_total';
const notSidelined = 'jackdaw_sidelined_since_timestamp_seconds{broker_id="3",reason="none",detail=""}';
const idleShare = 'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent';
const certificateExpiry = 'jackdaw_certificate_expiry_timestamp_seconds{listener="SSL"}';
const disk = '{logDirectory="/data"}';
const limit = '{key="jackdaw.coordinator.max.bytes"}';
const fsyncs = (le: string): string => `jackdaw_fsync_duration_seconds_bucket{le="${le}"}`;
const day = 86_400;

export function finding(kind: string, impact: string, brokerId: string): Samples {
  return { [`jackdaw_health_finding{kind="${kind}",impact="${impact}",broker_id="${brokerId}"}`]: 1 };
}

/** Broker 1 is the controller, and coordinates the group. Two clusters' lags together would exceed the threshold. */
export function healthySamples(nodeId: number, seconds: number): Samples {
  return {
    up: 1,
    jackdaw_memory_limit_bytes: 1e9,
    [startTime]: -day,
    [activeControllers]: Number(nodeId === 1),
    [offlinePartitions]: 0,
    [underMinIsr]: 0,
    [underReplicated]: 0,
    // These counted something long ago.
    [uncleanElections]: 1,
    jackdaw_log_corruptbatches_total: 1,
    jackdaw_log_damagedfiles_total: 1,
    [failedWrites]: 0,
    [`kafka_log_logmanager_logdirectoryoffline${disk}`]: 0,
    [`jackdaw_log_dir_pending_fsync_seconds${disk}`]: 0.01,
    [`jackdaw_log_dir_free_bytes${disk}`]: 11,
    [`jackdaw_log_dir_total_bytes${disk}`]: 100,
    [fsyncs('0.5')]: seconds,
    [fsyncs('1')]: seconds,
    [fsyncs('+Inf')]: seconds,
    [idleShare]: 0.2,
    [stallSeconds]: 0.03 * seconds,
    'jackdaw_eventloop_stall_seconds_total{work="timer",spent="waiting"}': 0.5 * seconds,
    [certificateExpiry]: 15 * day,
    [`jackdaw_limit_used${limit}`]: 79,
    [`jackdaw_limit_max${limit}`]: 100,
    jackdaw_backup_failing: 0,
    jackdaw_metrics_names_hidden: 0,
    jackdaw_tier_store_failing: 0,
    ...(nodeId === 1 && { [notSidelined]: 0, [partitionLag]: 60_000, [groupLag]: 60_000, [stalledSeconds]: 10 }),
  };
}

const instance = 'host-1';
const onDisk = { instance, logDirectory: '/data' };
const all = [1, 2, 3];

type FindingRow = readonly [alert: string, kind: string, impact: string, brokerId: string, minutes: number, summary: string];

const findings: readonly FindingRow[] = [
  ['RequestsFail', 'failing_requests', 'unavailable', '3', 0, 'Broker 3 is failing requests'],
  ['SomeRequestsFail', 'failing_requests', 'degraded', '3', 0, 'Broker 3 is failing some requests'],
  ['SomeRequestsFail', 'failing_requests', 'warning', '', 0, 'The cluster is failing some requests'],
  ['RequestsSlow', 'slow_requests', 'warning', '3', 0, 'Broker 3 is responding slowly'],
  ['DiskFull', 'full_disk', 'unavailable', '3', 0, 'Broker 3 rejects writes because a disk is full'],
  ['DiskFailed', 'failed_disk', 'degraded', '3', 0, 'Broker 3: a disk has failed'],
  ['VoterDown', 'voter_down', 'degraded', '9', 1, 'Controller 9 is down'],
  ['ClockWrong', 'wrong_clock', 'warning', '2', 1, 'The clock of node 2 differs from the others'],
  ['BrokerFenced', 'broker_down', 'degraded', '4', 5, 'Broker 4 is not in contact with the controller'],
];

const events = [
  ['RecordsLost', uncleanElections, 10, 'An unclean leader election may have lost records'],
  ['DamagedData', 'jackdaw_log_corruptbatches_total', 60, 'host-1 found corrupt data: check its disk'],
  ['DamagedData', 'jackdaw_log_damagedfiles_total', 60, 'host-1 found corrupt data: check its disk'],
] as const;

export const faults: readonly Fault[] = [
  ...findings.map(([alert, kind, impact, brokerId, withinMinutes, summary]): Fault => ({
    title: `the finding ${kind} with the impact ${impact}`,
    alert,
    samples: () => finding(kind, impact, brokerId),
    reporters: all,
    withinMinutes,
    resolveMinutes: 0,
    labels: { kind, ...(brokerId !== '' && { broker_id: brokerId }) },
    summary,
  })),
  ...events.flatMap(([alert, counter, resolveMinutes, summary]): Fault[] => {
    const common = { alert, withinMinutes: 0, resolveMinutes, labels: { instance }, summary };
    const restarted = { [startTime]: 120, [uncleanElections]: 0, jackdaw_log_corruptbatches_total: 0 };
    return [
      { ...common, title: `an increase of ${counter}`, samples: () => ({ [counter]: 2 }) },
      {
        ...common,
        title: `${counter} at the first scrape of a new process`,
        samples: () => ({ ...restarted, jackdaw_log_damagedfiles_total: 0, [counter]: 1 }),
      },
    ];
  }),
  {
    title: 'offline partitions',
    alert: 'PartitionsWithoutLeader',
    samples: () => ({ [offlinePartitions]: 4 }),
    reporters: all,
    withinMinutes: 0.5,
    summary: '4 partitions are offline',
  },
  {
    title: 'partitions below min.insync.replicas',
    alert: 'PartitionsRefuseWrites',
    samples: () => ({ [underMinIsr]: 2 }),
    reporters: [1, 2],
    withinMinutes: 0.5,
    summary: '4 partitions have too few in-sync replicas for acks=all',
  },
  {
    title: 'under-replicated partitions',
    alert: 'PartitionsUnderReplicated',
    samples: () => ({ [underReplicated]: 2 }),
    reporters: [1, 2],
    withinMinutes: 5,
    summary: '4 partitions are under-replicated',
  },
  ...[0, 1].map((value): Fault => ({
    title: `${3 * value} controllers`,
    alert: 'NoSingleController',
    samples: () => ({ [activeControllers]: value }),
    reporters: all,
    withinMinutes: 0.5,
    summary: `${3 * value} active controllers instead of 1`,
  })),
  {
    title: 'a controller that the other brokers do not reach',
    alert: 'NoSingleController',
    samples: () => finding('no_controller', 'unavailable', ''),
    reporters: [2, 3],
    withinMinutes: 0.5,
    summary: '0 active controllers instead of 1',
  },
  {
    title: 'a target that is down',
    alert: 'BrokerDown',
    samples: () => ({ up: 0 }),
    reporters: [2],
    withinMinutes: 1,
    labels: { instance: 'host-2' },
    summary: 'host-2 is down',
  },
  {
    title: 'a dead broker in a unit',
    alert: 'BrokerDown',
    samples: () => ({ 'jackdaw_broker_up{broker="7",broker_instance="2"}': 0 }),
    reporters: [2],
    withinMinutes: 1,
    labels: { instance: 'host-2', broker: '7', broker_instance: '2' },
    summary: 'Broker 7 of host-2 is down',
  },
  {
    title: 'rejected writes',
    alert: 'ProduceRequestsFail',
    samples: (seconds) => ({ [failedWrites]: 1 + seconds }),
    withinMinutes: 5,
    labels: { instance },
    summary: 'host-1 keeps rejecting writes',
  },
  {
    title: 'a sidelined broker',
    alert: 'BrokerSidelined',
    samples: () => ({
      [notSidelined]: null,
      'jackdaw_sidelined_since_timestamp_seconds{broker_id="3",reason="disk",detail="/data"}': 120,
    }),
    withinMinutes: 0,
    resolveMinutes: 0,
    labels: { instance, broker_id: '3', reason: 'disk', detail: '/data' },
    summary: 'Broker 3 has been sidelined since 1970-01-01 00:02:00 +0000 UTC: /data',
  },
  {
    title: 'a failed disk',
    alert: 'DiskFailed',
    samples: () => ({ [`kafka_log_logmanager_logdirectoryoffline${disk}`]: 1, ...finding('failed_disk', 'degraded', '1') }),
    withinMinutes: 0,
    labels: onDisk,
    summary: 'host-1: /data has failed',
  },
  {
    title: 'a hung disk',
    alert: 'DiskHung',
    samples: () => ({ [`jackdaw_log_dir_pending_fsync_seconds${disk}`]: 11 }),
    withinMinutes: 0,
    labels: onDisk,
    summary: 'host-1: an fsync in /data has hung for 11s',
  },
  {
    title: 'little free space',
    alert: 'DiskNearlyFull',
    samples: () => ({ [`jackdaw_log_dir_free_bytes${disk}`]: 9 }),
    withinMinutes: 5,
    labels: onDisk,
    summary: 'host-1: /data has 9% free space',
  },
  {
    title: 'slow fsyncs',
    alert: 'DiskSlow',
    samples: () => ({ [fsyncs('0.5')]: 90, [fsyncs('1')]: 90 }),
    withinMinutes: 10,
    labels: { instance },
    summary: 'host-1: fsync takes 1s',
  },
  {
    title: 'a busy event loop',
    alert: 'BrokerOverloaded',
    samples: () => ({ [idleShare]: 0.05 }),
    withinMinutes: 10,
    labels: { instance },
    summary: 'host-1 is CPU-bound',
  },
  {
    title: 'frequent pauses',
    alert: 'BrokerPauses',
    samples: (seconds) => ({ [stallSeconds]: 4 + 0.2 * seconds }),
    withinMinutes: 11,
    resolveMinutes: 6,
    labels: { instance, work: 'timer' },
    summary: 'host-1: timer delays all clients',
  },
  {
    title: 'a certificate that expires in 13 days',
    alert: 'CertificateExpires',
    samples: () => ({ [certificateExpiry]: 13 * day }),
    withinMinutes: 0,
    labels: { instance, listener: 'SSL' },
    summary: 'host-1: the certificate of listener SSL expires soon',
  },
  {
    title: 'lag in a topic',
    alert: 'ConsumersFallBehind',
    samples: () => ({ [partitionLag]: 150_000, [groupLag]: 150_000 }),
    withinMinutes: 10,
    labels: { consumergroup: 'billing', topic: 'orders' },
    summary: 'billing is 150000 records behind in orders',
  },
  {
    title: 'lag on a broker without per-partition metrics',
    alert: 'ConsumersFallBehind',
    samples: () => ({ [partitionLag]: null, [groupLag]: 150_000 }),
    withinMinutes: 10,
    labels: { consumergroup: 'billing' },
    summary: 'billing is 150000 records behind',
  },
  {
    title: 'a stuck group',
    alert: 'ConsumersStuck',
    samples: () => ({ [stalledSeconds]: 330 }),
    withinMinutes: 1,
    labels: { instance, group: 'billing' },
    summary: 'billing has made no progress in a partition for 5m 30s',
  },
  {
    title: 'a group that has skipped records',
    alert: 'ConsumersSkippedRecords',
    samples: () => ({ 'jackdaw_group_skipped_records{group="billing"}': 1_000 }),
    withinMinutes: 0,
    labels: { group: 'billing' },
    summary: 'billing has skipped 1000 records, which it can still replay',
  },
  {
    title: 'a scrape without the login',
    alert: 'MetricsNamesHidden',
    samples: () => ({ jackdaw_metrics_names_hidden: 1, [partitionLag]: null, [groupLag]: null, [stalledSeconds]: null }),
    withinMinutes: 5,
    labels: { instance },
    summary: 'host-1 hides topics and groups from Prometheus, which lacks the password for metrics',
  },
  {
    title: 'a limit that is used to 80 %',
    alert: 'LimitNearlyReached',
    samples: () => ({ [`jackdaw_limit_used${limit}`]: 80 }),
    withinMinutes: 5,
    labels: { instance, key: 'jackdaw.coordinator.max.bytes' },
    summary: 'host-1 uses 80% of jackdaw.coordinator.max.bytes',
  },
  {
    title: 'a failing object store',
    alert: 'TierStoreFailing',
    samples: () => ({ jackdaw_tier_store_failing: 1 }),
    withinMinutes: 10,
    labels: { instance },
    summary: 'host-1 cannot use the object store of its tiered topics, so its disks are growing',
  },
  {
    title: 'a failing backup',
    alert: 'BackupFailing',
    samples: () => ({ jackdaw_backup_failing: 1 }),
    withinMinutes: 10,
    summary: 'The backup is failing: run jackdaw backup status',
  },
];
