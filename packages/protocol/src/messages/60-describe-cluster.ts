/**
 * DescribeCluster (api key 60): returns the cluster id, controller and brokers. Versions 0-2, flexible from 0.
 *
 * v1 adds the endpoint type (1 for brokers, 2 for controllers; KIP-919). v2 can include fenced brokers (KIP-1073). Custom
 * tagged fields (`ownTag`) report each broker's machine and sideline, the responding broker's load and disks, and whether ACLs
 * hide topics, to Jackdaw's CLI.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import {
  array,
  boolean,
  int16,
  int32,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  since,
  string,
  tagged,
  withDefault,
} from '../schema.ts';

export const describeClusterRequest = message(
  { name: 'DescribeClusterRequest', key: 60, versions: [0, 2], flexibleFrom: 0 },
  {
    includeClusterAuthorizedOperations: boolean,
    endpointType: since(1, int8, 1),
    includeFencedBrokers: since(2, boolean),
    wantsMachines: tagged(ownTag, withDefault(boolean, false)),
    wantsLoad: tagged(ownTag + 1, withDefault(boolean, false)),
    wantsHiddenTopics: tagged(ownTag + 2, withDefault(boolean, false)),
    wantsSidelines: tagged(ownTag + 3, withDefault(boolean, false)),
    wantsDiskProbe: tagged(ownTag + 4, withDefault(boolean, false)),
  },
);
export type DescribeClusterRequest = Body<typeof describeClusterRequest>;

export const describeClusterResponse = message(
  { name: 'DescribeClusterResponse', key: 60, versions: [0, 2], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: withDefault(nullable(string), null),
    endpointType: since(1, int8, 1),
    clusterId: string,
    controllerId: withDefault(int32, -1),
    brokers: array({
      brokerId: int32,
      host: string,
      port: int32,
      rack: withDefault(nullable(string), null),
      isFenced: since(2, boolean),
      /**
       * The broker's machine. Null unless the client requested it and may describe the cluster, and the broker has registered
       * one.
       */
      machine: tagged(ownTag, withDefault(nullable(string), null)),
      instance: tagged(ownTag + 1, withDefault(int32, 1)),
      /** Empty unless the broker is sidelined. The detail is also empty if the client may not describe the cluster. */
      sidelineReason: tagged(ownTag + 2, string),
      sidelineDetail: tagged(ownTag + 3, string),
      sidelinedSinceMs: tagged(ownTag + 4, int64),
    }),
    clusterAuthorizedOperations: withDefault(int32, -2147483648),
    /** The event loop's busy and idle time since startup. −1 unless requested by a client that may describe the cluster. */
    loopBusyMs: tagged(ownTag, withDefault(int64, -1)),
    loopIdleMs: tagged(ownTag + 1, withDefault(int64, -1)),
    cores: tagged(ownTag + 2, withDefault(int32, -1)),
    /** Whether there is a topic that the client may not describe. False unless requested. */
    hasHiddenTopics: tagged(ownTag + 3, withDefault(boolean, false)),
    /** How long the worst disk has made no progress. The directory is empty if the client may not describe the cluster. */
    stalledMs: tagged(ownTag + 4, int64),
    stalledDirectory: tagged(ownTag + 5, string),
  },
);
export type DescribeClusterResponse = Body<typeof describeClusterResponse>;
export type DescribeClusterResponseDraft = Draft<typeof describeClusterResponse>;

export const describeClusterApi = api({ name: 'DescribeCluster', key: 60 }, [describeClusterRequest, describeClusterResponse]);

/** The log directory whose pending operations have made no progress for the longest time. */
export interface DiskStall {
  /** Empty if nothing is pending, or if the user may not see the path. */
  readonly stalledDirectory: string;
  readonly stalledMs: number;
}
