/**
 * BrokerHeartbeat (api key 63): keeps a broker's session alive, and requests fencing or shutdown. Versions 0-2, flexible from
 * 0.
 *
 * Not served on the Kafka port: brokers send it to the controller over gRPC, in this encoding. v1 adds failed log directories
 * (KIP-858), and v2 cordoned ones. The balancer's inputs are custom tagged fields (`ownTag`).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  float64,
  int8,
  int16,
  int32,
  int64,
  message,
  nullable,
  ownTag,
  string,
  since,
  tagged,
  uuid,
  withDefault,
} from '../schema.ts';

/** The bits of `recoveryFlags`. */
export const brokerRecoveryFlags = {
  /** Always set. Only a 0.8.0 controller reads it: without it, that controller elects a leader without comparing logs. */
  reportsLogs: 1,
  /** The broker has recently restarted, so its logs may be damaged without its knowledge. */
  justRestarted: 2,
  /** The broker started with a corrupt, missing or empty log or directory. */
  mayLackRecords: 4,
  /** The log of a replica that may be in an ELR was missing at startup. Its position has `isRecreated` set. */
  hasRecreatedLogs: 8,
} as const;

/** How strong a leader's evidence against a lagging replica is. */
export const lagLevels = {
  none: 0,
  /** The replica is behind, but load or distance may explain it. This counts only if the replica reports a slow disk. */
  behind: 1,
  /** Producers keep waiting for the replica, while another follower is fast. */
  late: 2,
  /** The replica makes no progress at all. */
  stalled: 3,
} as const;

export const brokerHeartbeatRequest = message(
  { name: 'BrokerHeartbeatRequest', key: 63, versions: [0, 2], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: withDefault(int64, -1),
    currentMetadataOffset: int64,
    wantFence: boolean,
    wantShutDown: boolean,
    offlineLogDirs: tagged(0, since(1, array(uuid))),
    cordonedLogDirs: tagged(1, since(2, nullable(array(uuid)), null)),
    /** The total capacity of all disks that hold log directories, or -1 if unknown. */
    diskTotalBytes: tagged(ownTag, withDefault(int64, -1)),
    diskFreeBytes: tagged(ownTag + 1, withDefault(int64, -1)),
    /** The recent p99 Produce latency, or -1 if there are too few requests. */
    produceP99Ms: tagged(ownTag + 2, withDefault(float64, -1)),
    /** The sizes of the broker's partitions. Sent only if the previous response requested them. */
    partitionSizes: tagged(
      ownTag + 3,
      withDefault(nullable(array({ topicId: uuid, partitions: array({ partition: int32, sizeBytes: int64 }) })), null),
    ),
    recoveryFlags: tagged(ownTag + 4, withDefault(int8, 0)),
    /** The log positions that the previous response requested, for partitions that have no leader. */
    logPositions: tagged(
      ownTag + 5,
      array({
        topicId: uuid,
        partition: int32,
        leaderEpoch: int32,
        startOffset: int64,
        /** -1 if the log cannot be read. */
        endOffset: int64,
        /** If the log was cut at damage: the end of the records that the broker could salvage. */
        salvageEndOffset: int64,
        dueOffset: int64,
        /** The log was missing at startup, so it may lack records that this replica acknowledged. */
        isRecreated: boolean,
        /** The log's last leader epochs, oldest first. */
        epochs: array({ epoch: int32, endOffset: int64 }),
      }),
    ),
    // The tags `ownTag + 6` and `ownTag + 7` are retired.
    /** The brokers that this one has not been able to connect to since either of them started. */
    unreachedBrokers: tagged(ownTag + 8, array(int32)),
    /** The replicas that hold up the partitions which this broker leads, including its own. `level` is one of `lagLevels`. */
    laggingReplicas: tagged(ownTag + 9, array({ brokerId: int32, level: int8, lagMs: int32 })),
    /** The path of the log directory with the slowest fsyncs, and their recent duration. */
    slowestLogDir: tagged(ownTag + 10, string),
    fsyncMs: tagged(ownTag + 11, int32),
    /** How long the broker has been unable to store metadata that the quorum has committed. */
    metadataStallMs: tagged(ownTag + 12, int32),
    /** The path of a log directory that has rejected writes for lack of space and is still full, or an empty string. */
    fullLogDir: tagged(ownTag + 13, string),
    /** Whether a log directory would soon be full if it got writes. */
    isLowOnSpace: tagged(ownTag + 14, withDefault(boolean, false)),
    /** The partitions whose records have stayed uncommitted, with the log end offset now and at the previous check. */
    uncommittedTails: tagged(
      ownTag + 15,
      array({
        topicId: uuid,
        partition: int32,
        leaderEpoch: int32,
        endOffset: int64,
        earlierEndOffset: int64,
        /** From the leader: the in-sync followers that would need more than 5 s to catch up. */
        farBehindIds: tagged(0, array(int32)),
      }),
    ),
    /** The partitions with recent or waiting writes, which a failover handles first. */
    busyPartitions: tagged(ownTag + 16, array({ topicId: uuid, partitions: array(int32) })),
  },
);
export type BrokerHeartbeatRequest = Body<typeof brokerHeartbeatRequest>;
export type BrokerHeartbeatRequestDraft = Draft<typeof brokerHeartbeatRequest>;

export const brokerHeartbeatResponse = message(
  { name: 'BrokerHeartbeatResponse', key: 63, versions: [0, 2], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    isCaughtUp: withDefault(boolean, false),
    isFenced: withDefault(boolean, true),
    shouldShutDown: boolean,
    /** Asks the broker to include its partition sizes in the next heartbeat. */
    wantsPartitionSizes: tagged(ownTag, withDefault(boolean, false)),
    /** The partitions whose log positions the next heartbeat should carry. */
    wantsLogPositions: tagged(ownTag + 1, array({ topicId: uuid, partition: int32 })),
    /** The brokers that are not known to have connected to this one since it registered. */
    unreachedBy: tagged(ownTag + 2, array(int32)),
    /** A broker whose disk hangs cannot learn this from the metadata. */
    isSidelined: tagged(ownTag + 3, withDefault(boolean, false)),
  },
);
export type BrokerHeartbeatResponse = Body<typeof brokerHeartbeatResponse>;
export type BrokerHeartbeatResponseDraft = Draft<typeof brokerHeartbeatResponse>;

export const brokerHeartbeatApi = api({ name: 'BrokerHeartbeat', key: 63 }, [brokerHeartbeatRequest, brokerHeartbeatResponse], {
  isBrokerOnly: true,
});
