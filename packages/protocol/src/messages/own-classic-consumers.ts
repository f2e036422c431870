/**
 * ListClassicConsumers: after a group coordinator has failed, a broker asks its successors which consumers they have taken over.
 * This is a Jackdaw-specific inter-broker API, with a key far above Kafka's.
 */
import type { Body } from '../schema.ts';
import { array, int16, int32, message, nullable, string } from '../schema.ts';

export const listClassicConsumersKey = 20_017;

export const listClassicConsumersRequest = message(
  { name: 'ListClassicConsumersRequest', key: listClassicConsumersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Partitions of `__consumer_offsets`. */
    partitions: array(int32),
  },
);
export type ListClassicConsumersRequest = Body<typeof listClassicConsumersRequest>;

export const listClassicConsumersResponse = message(
  { name: 'ListClassicConsumersResponse', key: listClassicConsumersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    errorCode: int16,
    /** For each group, the client ids of its members and the topics that they subscribe to, which are null if unknown. */
    groups: array({ clientIds: array(string), topics: nullable(array(string)) }),
  },
);
export type ListClassicConsumersResponse = Body<typeof listClassicConsumersResponse>;
