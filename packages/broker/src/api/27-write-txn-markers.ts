/**
 * WriteTxnMarkers v1–2, for administrators: `kafka-transactions.sh abort` uses it to end a hanging transaction. Coordinators
 * send their markers over the inter-broker channel instead.
 */
import { apis } from '@jackdaw/protocol';
import { writeMarkers } from '../core/transactions/write-markers.ts';
import { defineHandler } from './dispatch/handler.ts';
import { writesMarkers } from './shared/transaction-access.ts';

export const writeTxnMarkersHandler = defineHandler({
  api: apis.writeTxnMarkers,
  access: () => writesMarkers,
  handle: (broker, request) => writeMarkers(broker, request),
  errorResponse: ({ markers }, { errorCode }) => ({
    markers: markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    })),
  }),
});
