/**
 * Handles WriteTxnMarkers on a partition leader: appends the marker that ends a producer's transaction, and responds once it is
 * replicated.
 *
 * The requests come from transaction coordinators, and from administrators who abort a hanging transaction. Markers for
 * `__consumer_offsets` are written by the group coordinator, which applies the transaction's offsets at that point. A repeated
 * marker has no effect, and the log rejects one from an older coordinator (C5).
 */
import type { EndOfTransaction } from '@jackdaw/coordinator';
import { encodeEndTxnMarker, ErrorCode, type WriteTxnMarkersRequest, type WriteTxnMarkersResponseDraft } from '@jackdaw/protocol';
import { findLeaderPartition, findTopic, type LeaderPartition } from '../replica/topic-lookup.ts';
import { startInSlices } from '../time/start-in-slices.ts';
import type { TransactionalBroker } from './transactional-broker.ts';
import { offsetsTopic } from '../groups/group-service.ts';

type Marker = WriteTxnMarkersRequest['markers'][number];

interface PartitionResult {
  readonly partitionIndex: number;
  errorCode: number;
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
  await startInSlices({ work: 'transaction markers', loop: broker }, writes, async ({ marker, topic, result }) => {
    result.errorCode = await writeMarker(broker, marker, { topic, partition: result.partitionIndex });
  });
  return { markers: results.map(({ marker, topics }) => ({ producerId: marker.producerId, topics })) };
}

function writeMarker(
  broker: TransactionalBroker,
  marker: Marker,
  { topic, partition }: { readonly topic: string; readonly partition: number },
): Promise<number> | number {
  const found = findTopic(broker.image(), { name: topic, id: '' });
  if (typeof found === 'number') return found;
  const leaderPartition = findLeaderPartition(broker, found, partition);
  if (typeof leaderPartition === 'number') return leaderPartition;
  if (topic === offsetsTopic) return broker.groups.endTransaction(partition, endOf(marker));
  // A mirrored topic cannot contain the transaction's records, and a marker would shift its offsets.
  if (broker.topicConfigs.of(topic).mirrored !== null) return ErrorCode.NONE;
  const appendError = leaderPartition.leader.checkAppend(-1);
  if (appendError !== ErrorCode.NONE) return appendError;
  const { transactionVersion, ...end } = endOf(marker);
  const batch = encodeEndTxnMarker({ ...end, timestamp: broker.clock.wallMs() });
  const result = leaderPartition.replica.append(leaderPartition.leader, batch, { origin: 'coordinator', transactionVersion });
  return result.kind === 'error' ? result.error : whenReplicated(broker, leaderPartition, result.lastOffset + 1);
}

function endOf({ transactionResult: isCommit, ...marker }: Marker): EndOfTransaction {
  const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
  return { producerId, producerEpoch, coordinatorEpoch, transactionVersion, isCommit };
}

function whenReplicated(broker: TransactionalBroker, { leader }: LeaderPartition, endOffset: number): Promise<number> {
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
