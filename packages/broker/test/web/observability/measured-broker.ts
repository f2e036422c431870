/** A broker's parts in a known state, with only the members that the metrics read. */
import { Limits, ManualClock } from '@jackdaw/base';
import type { Partition } from '../../../src/core/replica/partition.ts';
import { TrafficCounters, type TopicTraffic } from '../../../src/core/replica/traffic-counters.ts';
import { LogCleaner, type LogCleanerOptions } from '../../../src/core/storage/log-cleaner.ts';
import { mirrorFamilies } from '../../../src/features/mirror/mirror-metrics.ts';
import { scheduleFamilies } from '../../../src/features/schedule/schedule-metrics.ts';
import { shareMetrics } from '../../../src/features/share/share-metrics.ts';
import { metricSources, type MetricParts } from '../../../src/node/metrics/metric-sources.ts';
import type { MetricSources } from '../../../src/web/observability/metrics.ts';

export interface BrokerState {
  readonly traffic?: TrafficCounters;
  readonly replicas?: readonly Partition[];
  readonly perPartition?: 'auto' | 'on' | 'off';
  readonly isStarted?: boolean;
  /** The lag of the only group in the first partition of `orders`, as last sampled. */
  readonly sampledLag?: number;
  readonly access?: { readonly denials: number };
}

export function sourcesOf(state: BrokerState = {}): MetricSources {
  const { replicas = [replicaOf(0, true), replicaOf(1, false)], perPartition = 'auto', isStarted = true } = state;
  const clock = new ManualClock();
  const partitions = [{ topic: 'orders', partition: 0, lag: () => ({ lagRecords: state.sampledLag ?? Number.NaN }) }];
  const services = {
    features: { lag: { groups: new Map([['g"1', { measured: { partitions } }]]) } },
    clock,
    groups,
    workarounds: { switches: { counts: new Map([['kafkajs-rejoin', 2]]) } },
    transactions: { shards: () => [{ counts: () => ({ idsByStatus: new Map([['Ongoing', 3]]), appendRetries: 1 }) }] },
    image: () => image,
    config: { logDirs: ['/data/1', '/data/2'], metricsPerPartition: perPartition },
    lifecycle: { phase: 'running' },
    limits: new Limits({ clock }),
    access: state.access ?? { denials: 0 },
    logManager: { directories: [], failed: [{ path: '/data/2' }], damagedFiles: 1, damagedLogs: 1 },
    replicas: { partitions: () => replicas, get: (_topic: string, partition: number) => replicas[partition], corruptBatches: 1 },
    timers: { setTimer: () => ({ cancel: () => undefined }) },
    topicConfigs: { of: () => ({ minInsyncReplicas: 2 }) },
    traffic:
      state.traffic ??
      trafficOf({
        orders: { messagesIn: 10, replicationBytesOut: 8, reassignmentBytesIn: 6 },
        bills: { messagesIn: 5 },
      }),
  };
  const listener = { connectionCount: 3, connectionsCreated: 30, bytes: { incoming: 4, outgoing: 5 }, guard: null };
  return metricSources({
    services,
    core,
    replica,
    features,
    monitor: { survey: () => Promise.resolve(survey), latest: () => survey, surveyLocally: () => survey },
    disks: { directories: [] },
    cleaner: new LogCleaner({ broker: services } as unknown as LogCleanerOptions),
    health: { started: () => ({ isOk: isStarted }) },
    dispatcher: () => ({ openRequests: 1, waitingRequests: [{ request: 'JoinGroup', count: 2, ageMs: 1_500 }] }),
    listeners: () => [{ name: 'PLAINTEXT', listener }],
    certificates: () => [],
    web: () => null,
  } as unknown as MetricParts);
}

const survey = {
  members: { clusterId: 'c', brokers: [] },
  hasController: true,
  sickBrokers: [],
  unreachableBrokers: [],
  staleNodes: [],
  offlineControllers: [],
  reports: new Map(),
};

export function trafficOf(topics: Record<string, Partial<TopicTraffic>>): TrafficCounters {
  const traffic = new TrafficCounters();
  for (const [topic, counts] of Object.entries(topics)) Object.assign(traffic.of(topic), counts);
  return traffic;
}

/** A replica of `orders`. Two of its partition's three replicas are in sync, and a follower is four records behind. */
export function replicaOf(partition: number, isLeader: boolean): Partition {
  return {
    topicId: 'orders-id',
    topicName: 'orders',
    partition,
    storageFailure: null,
    role: { kind: isLeader ? 'leader' : 'follower' },
    leader: isLeader ? { committedIsr: new Set([1, 2]), settledReplicas: 3, effectiveMinIsr: 2 } : null,
    leaderId: 1,
    leaderEndOffset: 29,
    desired: { state: { replicas: [1, 2, 3], isr: [1, 2] } },
    size: { sizeBytes: 1_000, segmentCount: 2 },
    bounds: { reportedLogStartOffset: 5, logStartOffset: 5, logEndOffset: 25, firstUnstableOffset: 25, visibleEndOffset: 25 },
  } as unknown as Partition;
}

const registration = { leader: 1, replicas: [1, 2, 3], addingReplicas: [], removingReplicas: [3] };
const topicOf = (partitions: number[]) => ({ partitions: new Map(partitions.map((index) => [index, registration])) });
const image = {
  appliedIndex: 99,
  brokers: new Map([1, 2, 3].map((id) => [id, { fenced: false }])),
  topicsById: new Map([
    ['orders-id', topicOf([0, 1])],
    ['bills-id', topicOf([0])],
  ]),
  partition: () => registration,
};

const core = {
  metadata: { image },
  controllerDriver: { isActive: false },
  counts: { newActiveControllers: 1, timedOutHeartbeats: 0, metadataErrors: 0, uncleanLeaderElections: 0 },
  quorum: {
    status: { role: 'follower', leaderId: 2, term: 6, vote: null, commitIndex: 99, lastIndex: 99 },
    recordRates: { appendedPerSecond: 0, fetchedPerSecond: 1.5 },
  },
  transport: { messagesOut: 7, messagesIn: 8 },
};

const replica = {
  isrShrinks: 4,
  isrExpands: 3,
  failedIsrUpdates: 0,
  throttles: { leader: { byteRate: 2_000 }, follower: { byteRate: 1_000 } },
  coordinators: {
    markers: { withoutLeader: 2 },
    staleCommits: { ignored: 3, rejected: 1 },
    endedTransactions: { committed: 8, aborted: 5, timedOut: 4 },
    loadTimes: { groups: { stats: () => null }, transactions: { stats: () => ({ longestMs: 30, meanMs: 20 }) } },
  },
};

const groupShard = {
  counts: () => ({
    groupsByState: new Map([['Stable', 4]]),
    consumerGroupsByState: new Map([['Stable', 1]]),
    streamsGroupsByState: new Map([['Stable', 2]]),
  }),
  groupsWithMembers: () => [],
  recentGroups: () => [{ groupId: 'g"1', state: 'Empty', members: new Map(), subscribedTopics: null }],
  recentOffsetsByTopic: () => new Map([['orders', new Map([[0, { committed: { offset: 20 } }]])]]),
};

const groups = {
  shards: () => [groupShard],
  rebalances: { stats: () => ({ count: 7, perSecond: 0.5 }) },
  streamsRebalances: { stats: () => ({ count: 3, perSecond: 0.25 }) },
};

const features = {
  metrics: () => [
    shareMetrics({
      lags: [{ group: 'workers', topic: 'jobs', partition: 0, position: 7, lag: null }],
      sessionCount: 2,
      sessionPartitionCount: 6,
      sessionEvictions: 1,
      acknowledgedRecords: [0, 40, 3, 2, 1],
      partitions: [
        {
          group: 'workers',
          topic: 'jobs',
          partition: 0,
          inFlightRecords: 12,
          inFlightRanges: 3,
          timedOutRecords: 4,
          deadLetters: { written: 2, waiting: 1 },
        },
      ],
    }),
    {
      streamed: mirrorFamilies([
        {
          mirror: 'old',
          copiedBytes: 70,
          sync: { lastSyncAgeMs: 2_000, problems: [] },
          topics: new Map([
            [
              'jobs',
              [
                {
                  partition: 0,
                  logEndOffset: 4,
                  copiedEndOffset: 4,
                  sourceEndOffset: 7,
                  timestamp: 0,
                  lastContactAgeMs: 500,
                  lagMs: 1_500,
                  sourceIdleMs: 0,
                  isFinished: false,
                  problem: 'stopped',
                },
              ],
            ],
          ]),
        },
      ]),
    },
    { streamed: scheduleFamilies([{ topic: 'later', partition: 0, waitingRecords: 5, lateMs: 1_500 }]) },
  ],
};
