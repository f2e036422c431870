/**
 * Handles WriteTxnMarkers on a partition leader: appends the marker that ends a producer's transaction, and responds once it is
 * replicated.
 *
 * The requests come from transaction coordinators, and from administrators who abort a hanging transaction. Markers for
 * `__consumer_offsets` are written by the group coordinator, which applies the transaction's offsets at that point. A repeated
 * marker has no effect, and the log rejects one from an older coordinator (C5).
 */
import type { EndOfTransaction } from '@jackdaw/coordinator';
import {
  encodeEndTxnMarker,
  ErrorCode,
  isError,
  type WriteTxnMarkersRequest,
  type WriteTxnMarkersResponseDraft,
} from '@jackdaw/protocol';
import type { PartitionLeader } from '@jackdaw/replication';
import { findLeaderPartition, findTopic } from '../replica/topic-lookup.ts';
import { startInSlices } from '../../runtime/time/start-in-slices.ts';
import type { TransactionalBroker } from './transactional-broker.ts';
import { offsetsTopic } from '../groups/group-service.ts';

type Marker = WriteTxnMarkersRequest['markers'][number];

interface PartitionResult {
  readonly partitionIndex: number;
  errorCode: ErrorCode;
}

/** The markers that one request has appended to one partition. There can be thousands, so they wait for replication together. */
interface AppendedMarkers {
  endOffset: number;
  readonly results: PartitionResult[];
}

interface AppendedMarker {
  readonly leader: PartitionLeader;
  readonly endOffset: number;
}

export async function writeMarkers(
  broker: TransactionalBroker,
  { markers }: WriteTxnMarkersRequest,
): Promise<WriteTxnMarkersResponseDraft> {
  const results = markers.map((marker) => ({
    marker,
    topics: marker.topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: Array.from(new Set(partitionIndexes), (partitionIndex): PartitionResult => ({
        partitionIndex,
        errorCode: ErrorCode.NONE,
      })),
    })),
  }));
  const writes = results.flatMap(({ marker, topics }) =>
    topics.flatMap(({ name, partitions }) => partitions.map((result) => ({ marker, topic: name, result }))),
  );
  const appended = new Map<PartitionLeader, AppendedMarkers>();
  const slicing = { work: 'transaction markers', loop: broker };
  await startInSlices(slicing, writes, async ({ marker, topic, result }) => {
    const outcome = writeMarker(broker, marker, topic, result.partitionIndex);
    if (isError(outcome)) result.errorCode = outcome;
    else if (outcome instanceof Promise) result.errorCode = await outcome;
    else {
      const ofPartition = appended.get(outcome.leader) ?? { endOffset: 0, results: [] };
      ofPartition.endOffset = outcome.endOffset;
      ofPartition.results.push(result);
      appended.set(outcome.leader, ofPartition);
    }
  });
  await startInSlices(slicing, [...appended], async ([leader, ofPartition]) => {
    const errorCode = await whenReplicated(broker, leader, ofPartition.endOffset);
    for (const result of ofPartition.results) result.errorCode = errorCode;
  });
  return { markers: results.map(({ marker, topics }) => ({ producerId: marker.producerId, topics })) };
}

/** Returns the marker that has yet to be replicated, or the final error code. */
function writeMarker(
  broker: TransactionalBroker,
  marker: Marker,
  topic: string,
  partition: number,
): AppendedMarker | Promise<ErrorCode> | ErrorCode {
  const found = findTopic(broker.image(), { name: topic, id: '' });
  if (isError(found)) return found;
  const leaderPartition = findLeaderPartition(broker, found, partition);
  if (isError(leaderPartition)) return leaderPartition;
  if (topic === offsetsTopic) return broker.groups.endTransaction(partition, endOf(marker));
  // Report success without writing to a mirrored topic. It cannot contain the transaction's records, and a marker would shift its
  // offsets away from the source's.
  if (broker.topicConfigs.of(topic).mirrored !== null) return ErrorCode.NONE;
  const appendError = leaderPartition.leader.checkAppend(-1);
  if (appendError !== ErrorCode.NONE) return appendError;
  const { transactionVersion, ...end } = endOf(marker);
  const batch = encodeEndTxnMarker({ timestamp: broker.clock.wallMs(), ...end });
  const result = leaderPartition.replica.append(leaderPartition.leader, batch, { origin: 'coordinator', transactionVersion });
  return result.kind === 'error' ? result.error : { leader: leaderPartition.leader, endOffset: result.lastOffset + 1 };
}

function endOf({ transactionResult: isCommit, ...marker }: Marker): EndOfTransaction {
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
  return { producerId, producerEpoch, coordinatorEpoch, transactionVersion, isCommit };
}

function whenReplicated(broker: TransactionalBroker, leader: PartitionLeader, endOffset: number): Promise<ErrorCode> {
  return new Promise((resolve) => {
    const timeoutMs = broker.config.view.number('request.timeout.ms');
    const timer = broker.timers.setTimer(timeoutMs, () => {
      waiter?.cancel();
      resolve(ErrorCode.REQUEST_TIMED_OUT);
    });
    const waiter = leader.whenReplicated(endOffset, (errorCode) => {
      timer.cancel();
      resolve(errorCode);
    });
  });
}
