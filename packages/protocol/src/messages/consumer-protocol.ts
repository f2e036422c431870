/**
 * The subscription and assignment payloads of the "consumer" group protocol.
 *
 * Clients embed them, after an int16 version, in the opaque bytes of JoinGroup and SyncGroup. An unknown newer version is read
 * as the latest known one, because new versions only append fields. v1 adds owned partitions (KIP-429), v2 the generation, and
 * v3 the rack (KIP-881). They are never flexible.
 */
import type { Body } from '../schema.ts';
import { array, bytes, int32, message, nullable, since, string, withDefault } from '../schema.ts';

export const consumerProtocolSubscription = message(
  { name: 'ConsumerProtocolSubscription', key: null, versions: [0, 3], flexibleFrom: null },
  {
    topics: array(string),
    userData: withDefault(nullable(bytes), null),
    ownedPartitions: since(
      1,
      array({
        topic: string,
        partitions: array(int32),
      }),
    ),
    generationId: since(2, int32, -1),
    rackId: since(3, nullable(string), null),
  },
);
export type ConsumerProtocolSubscription = Body<typeof consumerProtocolSubscription>;

export const consumerProtocolAssignment = message(
  { name: 'ConsumerProtocolAssignment', key: null, versions: [0, 3], flexibleFrom: null },
  {
    assignedPartitions: array({
      topic: string,
      partitions: array(int32),
    }),
    userData: withDefault(nullable(bytes), null),
  },
);
export type ConsumerProtocolAssignment = Body<typeof consumerProtocolAssignment>;
