/**
 * StreamsGroupHeartbeat (api key 88): lets a Kafka Streams thread join a streams group with its topology, heartbeat, report its
 * tasks and leave (KIP-1071). Versions 0-1, flexible from 0.
 *
 * v1 can request a topology description (KIP-1331), and adds the status MISSING_CLIENT_TAGS. Fields that are unchanged since the
 * last heartbeat are null or -1.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, int8, message, nullable, since, string, struct } from '../schema.ts';
import { until, withDefault } from '../schema.ts';
import { endpoint, keyValues, taskIds, taskOffsets, topologyFields } from './streams-structs.ts';

/** The conditions that a successful heartbeat can report. */
export const StreamsStatus = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const;

/** The three task lists of a message are either all null or all present. */
const changedTasks = withDefault(nullable(taskIds), null);

export const streamsGroupHeartbeatRequest = message(
  { name: 'StreamsGroupHeartbeatRequest', key: 88, versions: [0, 1], flexibleFrom: 0 },
  {
    groupId: string,
    memberId: string,
    /** 0 to join, -1 to leave, and -2 for a static member that leaves temporarily. */
    memberEpoch: int32,
    /** The epoch of the last `partitionsByUserEndpoint` that the member received. */
    endpointInformationEpoch: int32,
    instanceId: withDefault(nullable(string), null),
    rackId: withDefault(nullable(string), null),
    rebalanceTimeoutMs: withDefault(int32, -1),
    /** Sent only when joining. */
    topology: withDefault(nullable(struct(topologyFields)), null),
    activeTasks: changedTasks,
    standbyTasks: changedTasks,
    warmupTasks: changedTasks,
    /** The same for all threads of an application instance. */
    processId: withDefault(nullable(string), null),
    userEndpoint: withDefault(nullable(endpoint), null),
    clientTags: withDefault(nullable(keyValues), null),
    taskOffsets: withDefault(nullable(taskOffsets), null),
    taskEndOffsets: withDefault(nullable(taskOffsets), null),
    shutdownApplication: withDefault(boolean, false),
  },
);
export type StreamsGroupHeartbeatRequest = Body<typeof streamsGroupHeartbeatRequest>;
export type StreamsGroupHeartbeatRequestDraft = Draft<typeof streamsGroupHeartbeatRequest>;

const topicPartitions = array({ topic: string, partitions: array(int32) });

export const streamsGroupHeartbeatResponse = message(
  { name: 'StreamsGroupHeartbeatResponse', key: 88, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    memberId: string,
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    acceptableRecoveryLagLegacy: until(0, int32),
    taskOffsetIntervalMs: int32,
    acceptableRecoveryLag: since(1, int64, -1),
    status: nullable(array({ statusCode: int8, statusDetail: string })),
    activeTasks: changedTasks,
    standbyTasks: changedTasks,
    warmupTasks: changedTasks,
    topologyDescriptionRequired: since(1, boolean, false),
    endpointInformationEpoch: int32,
    /** An endpoint may have several entries. Null if the member's `endpointInformationEpoch` is current. */
    partitionsByUserEndpoint: withDefault(
      nullable(array({ userEndpoint: endpoint, activePartitions: topicPartitions, standbyPartitions: topicPartitions })),
      null,
    ),
  },
);
export type StreamsGroupHeartbeatResponse = Body<typeof streamsGroupHeartbeatResponse>;
export type StreamsGroupHeartbeatResponseDraft = Draft<typeof streamsGroupHeartbeatResponse>;

export const streamsGroupHeartbeatApi = api({ name: 'StreamsGroupHeartbeat', key: 88 }, [
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
]);
