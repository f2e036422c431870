/**
 * AllocateProducerIds (api key 67): allocates a block of producer ids to a broker. Version 0, flexible from 0.
 *
 * Not served on the Kafka port: brokers send it to the controller over gRPC, in this encoding.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { int16, int32, int64, message, withDefault } from '../schema.ts';

export const allocateProducerIdsRequest = message(
  { name: 'AllocateProducerIdsRequest', key: 67, versions: [0, 0], flexibleFrom: 0 },
  {
    brokerId: int32,
    brokerEpoch: withDefault(int64, -1),
  },
);
export type AllocateProducerIdsRequest = Body<typeof allocateProducerIdsRequest>;

export const allocateProducerIdsResponse = message(
  { name: 'AllocateProducerIdsResponse', key: 67, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    producerIdStart: int64,
    producerIdLen: int32,
  },
);
export type AllocateProducerIdsResponse = Body<typeof allocateProducerIdsResponse>;
export type AllocateProducerIdsResponseDraft = Draft<typeof allocateProducerIdsResponse>;

export const allocateProducerIdsApi = api(
  { name: 'AllocateProducerIds', key: 67 },
  [allocateProducerIdsRequest, allocateProducerIdsResponse],
  { isBrokerOnly: true },
);
