/** DescribeHealth, which is Jackdaw-specific: one node's identity, the state of its disks, and what its clients experience. */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, int16, int32, int64, message, nullable, string, tagged } from '../schema.ts';

const key = 20_051;

export const describeHealthRequest = message(
  { name: 'DescribeHealthRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Asks the broker to connect to the other nodes' replication addresses, and to fill in `peers` and `sharedAddresses`. */
    wantsAddressCheck: boolean,
    /** Asks the broker to fill in `openDirectories`. */
    wantsDirectoryCheck: tagged(0, boolean),
  },
);

export const describeHealthResponse = message(
  { name: 'DescribeHealthResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    clusterId: string,
    nodeId: int32,
    /** The index of the last metadata entry that the node has applied. */
    appliedIndex: int64,
    /** False if the user may not describe the cluster. All later fields are then empty. */
    isAuthorized: boolean,
    wallClockMs: int64,
    /** A clause with the limit that has made the broker reject a connection in the last seconds, or empty. */
    connectionLimit: string,
    /** The sizes are −1 if they are unknown. */
    directories: array({ path: string, isFailed: boolean, isFull: boolean, totalBytes: int64, freeBytes: int64 }),
    /** The log directory with the slowest fsyncs in the last seconds, and their median time. */
    slowestLogDir: string,
    fsyncMs: int32,
    loopBusyPercent: int16,
    /** The brokers that store this leader's writes later than the other replicas do. */
    laggingReplicas: array({ brokerId: int32, lagMs: int32 }),
    /** The kinds of request that have been failing or slow for a sustained time, and a log cleaner that is falling behind. */
    symptoms: array({
      /** `write`, `read`, `commit`, `coordinator` or `compaction`. A newer release may add more. */
      operation: string,
      /** The latest error, or NONE if the requests succeed but are slow. */
      errorCode: int16,
      /** True if no client could have brought about the error. */
      isBrokerFault: boolean,
      sinceMs: int64,
      /** The typical duration of the slow requests. */
      durationMs: int32,
      /** A clause with the cause, if the broker knows it. It names no user's topic. */
      cause: string,
      /** A few of the affected topics, of those that the user may describe. */
      topics: array(string),
    }),
    peers: array({
      nodeId: int32,
      address: string,
      /** The node that responded at that address, or −1 if none did. */
      responderId: int32,
      isOtherCluster: boolean,
      /** The responder's `connectionLimit`. The client cannot ask a broker that rejects its connection. */
      connectionLimit: string,
    }),
    /** The client addresses that a running broker with a higher id advertises too. */
    sharedAddresses: array({ nodeId: int32, listener: string, address: string }),
    /** The damage that the node has found on its disks in the last hour, by outcome. */
    damage: tagged(
      0,
      array({
        /** `lost`, `unknown` or `repaired`. A newer release may add more. */
        outcome: string,
        /** The time of the latest damage. */
        foundMs: int64,
        /** The number of damaged partitions and other files. */
        count: int32,
        /** A few of them: files by their paths, and the partitions of the topics that the user may describe. */
        names: array(string),
      }),
    ),
    /**
     * The estimated time that the broker would need to hand over its `acks=1` records, or −1 if its followers have stalled, and
     * its `jackdaw.handover.timeout.ms`.
     */
    handoverMs: tagged(1, int32),
    handoverTimeoutMs: tagged(2, int32),
    /**
     * The CPU limit that has throttled the node in the last seconds, the share of the kernel's periods in which it did, and how
     * much longer an fsync seems to take for that reason. All are 0 without throttling.
     */
    cpuLimitMillicores: tagged(3, int32),
    cpuThrottledPercent: tagged(4, int16),
    cpuDelayMs: tagged(5, int32),
    /** The log lines that the node has dropped since it started, and the time of the latest. */
    droppedLogLines: tagged(6, int64),
    lastLogDropMs: tagged(7, int64),
    /** The data, metadata and store directories that other users of the broker's machine can enter. */
    openDirectories: tagged(12, array(string)),
    /** The directories that are no longer in `log.dirs`, but hold the last replicas of offline partitions. */
    missingDisks: tagged(
      40,
      array({
        path: string,
        partitionCount: int32,
        /** A few of them, of the topics that the user may describe. */
        partitions: array({ topicName: string, partition: int32 }),
      }),
    ),
    /** The settings without which the cluster refuses a broker, unless its config file turns them off. */
    requiredSettings: tagged(20, array(string)),
    /** The settings that guard data or access, and differ between the brokers' config files or from the cluster's value. */
    configMismatches: tagged(
      21,
      array({
        name: string,
        /** Null if each broker goes by its own file. */
        clusterValue: nullable(string),
        isRemembered: boolean,
        /** A value is null if the files do not set it. Unless the setting is remembered, it is otherwise empty. */
        groups: array({
          value: nullable(string),
          /** The line that the value comes from, as `name=value`, if another line used to override it. */
          leftoverLine: nullable(string),
          brokerIds: array(int32),
        }),
      }),
    ),
    /** The object that shows the store to be ahead of the cluster's metadata, or empty. */
    foreignStoreObject: tagged(30, string),
    /** Some of the led partitions whose tier lacks records. `topic` is null if the user may not describe it. */
    tierGaps: tagged(31, array({ topic: nullable(string), partition: int32, startOffset: int64, endOffset: int64 })),
    /** Whether the cluster has tiered topics. */
    hasTier: tagged(32, boolean),
    /** The reasons why this broker cannot read tiered records, other than gaps and a store that is ahead. */
    tierFaults: tagged(
      33,
      array({
        /** `not_configured`, `wrong_store`, `lost_manifest` or `outage`. A newer release may add more. */
        cause: string,
        /** A clause that names no user's topic. */
        reason: string,
      }),
    ),
    /** Some of the stored configs that brokers ignore, because their values are invalid. */
    ignoredConfigs: tagged(
      8,
      array({
        /** `broker`, `topic` or `group`. */
        resourceType: string,
        /** Empty for the default of all brokers. Null if the user may not describe the topic or the group. */
        resourceName: nullable(string),
        name: string,
        reason: string,
      }),
    ),
  },
);
export type DescribeHealthResponse = Body<typeof describeHealthResponse>;

export const describeHealthApi = api({ name: 'DescribeHealth', key }, [describeHealthRequest, describeHealthResponse]);
