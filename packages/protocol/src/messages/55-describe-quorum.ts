/**
 * DescribeQuorum (api key 55): describes the metadata quorum. Versions 0-2, flexible from 0.
 *
 * v1 adds the last fetch and last caught-up timestamps (KIP-836). v2 adds error messages, directory ids and the voters'
 * endpoints (KIP-853).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, message, nullable, since, string, uint16, uuid } from '../schema.ts';

export const describeQuorumRequest = message(
  { name: 'DescribeQuorumRequest', key: 55, versions: [0, 2], flexibleFrom: 0 },
  {
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
      }),
    }),
  },
);
export type DescribeQuorumRequest = Body<typeof describeQuorumRequest>;

const replicaState = {
  replicaId: int32,
  replicaDirectoryId: since(2, uuid),
  logEndOffset: int64,
  lastFetchTimestamp: since(1, int64, -1),
  lastCaughtUpTimestamp: since(1, int64, -1),
};

export const describeQuorumResponse = message(
  { name: 'DescribeQuorumResponse', key: 55, versions: [0, 2], flexibleFrom: 0 },
  {
    errorCode: int16,
    errorMessage: since(2, nullable(string)),
    topics: array({
      topicName: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: since(2, nullable(string)),
        leaderId: int32,
        leaderEpoch: int32,
        highWatermark: int64,
        currentVoters: array(replicaState),
        observers: array(replicaState),
      }),
    }),
    nodes: since(
      2,
      array({
        nodeId: int32,
        listeners: array({
          name: string,
          host: string,
          port: uint16,
        }),
      }),
    ),
  },
);
export type DescribeQuorumResponse = Body<typeof describeQuorumResponse>;
export type DescribeQuorumResponseDraft = Draft<typeof describeQuorumResponse>;

export const describeQuorumApi = api({ name: 'DescribeQuorum', key: 55 }, [describeQuorumRequest, describeQuorumResponse]);
