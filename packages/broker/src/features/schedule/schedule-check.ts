/**
 * Validates records for a schedule topic before they are appended: each needs a valid due time and target, and the producer
 * must be authorized to write to that target. The result is stored in the log ahead of the records, so that their headers need
 * not be parsed again.
 */
import { expectDefined, limitTable } from '@jackdaw/base';
import { partitionForKey } from '@jackdaw/client';
import { supportsIdPartitioning, clientHost, type ScheduledTopic } from '@jackdaw/metadata';
import {
  batchCrc,
  broadcastHeader,
  ErrorCode,
  isTransactionalBatch,
  keyedId,
  maxRecordErrors,
  RecordCursor,
  uncompressedRecords,
  type RecordError,
  type RecordHeader,
} from '@jackdaw/protocol';
import {
  DueTimeCache,
  encodeWritten,
  exactIdKey,
  headerCountProblem,
  maxScheduleHeaderBytes,
  plannedBytes,
  planRecord,
  repeatingSizeProblem,
  replacementCharacter,
  scanHeaders,
  toDeadLetters,
  type PlannedRecord,
  type Writer,
} from '@jackdaw/schedule';
import { rejected, type CheckResult, type ValidatedBatch } from '../../core/append/append-check.ts';
import { to } from '../../core/security/access-guard.ts';
import { principalText } from '../../core/security/principal.ts';
import { jobIdScopeIn } from '../delivery/id-scope.ts';
import { isOutOfSequence } from '../delivery/out-of-sequence.ts';
import { firstCronOccurrence } from './cron-calendar.ts';
import { targetProblem } from './delivery-targets.ts';
import type { SchedulingBroker } from './scheduling-broker.ts';

interface PlanningContext {
  readonly broker: Pick<SchedulingBroker, 'clock' | 'limits' | 'image' | 'topicConfigs' | 'groupsToStore'>;
  readonly settings: ScheduledTopic;
  /** Whether an undelivered record in the partition has this id, or null while the leader loads the partition. */
  readonly hasRecordWith: (id: string) => boolean | null;
  /** Reserves memory for the pending records. Returns null, or the reason to reject them. */
  readonly tryReserve: (batch: Pick<ValidatedBatch, 'replica' | 'progress'>, writer: Writer, bytes: number) => string | null;
}

/** The work done for a batch so far. It depends on what the headers contain, not only on the number of records. */
interface PlanningWork {
  /** The size of the header values that the broker interprets. Ids and targets are stored again, uncompressed. */
  headerBytes: number;
  /** The times and durations that needed the general parsers. */
  slowParses: number;
  /** The distinct cron expressions and time zones. */
  crons: number;
  /** The distinct targets, each of which was looked up and authorized. */
  targets: number;
}

/** A record that is outside its id's partition. */
interface Misplacement {
  /** The id as the leader indexes it. */
  readonly id: string;
  readonly isCancellation: boolean;
  readonly message: string;
}

/** The worst-case cost of each unit of work, expressed as the number of bytes that take as long to validate. */
const costBytes = { record: 256, headerByte: 2, slowParse: 2048, cron: 65_536, target: 2048 };
const maxCrons = limitTable.cronExpressionsPerBatch.value;

/** Returns the control batch to append ahead of the records, or the reason to reject them. */
export function planSchedules(batch: ValidatedBatch, context: PlanningContext): CheckResult {
  const spent: PlanningWork = { headerBytes: 0, slowParses: 0, crons: 0, targets: 0 };
  const result = planBatch(batch, context, spent);
  batch.work.addCost(
    batch.valid.recordsCount * costBytes.record +
      spent.headerBytes * costBytes.headerByte +
      spent.slowParses * costBytes.slowParse +
      spent.crons * costBytes.cron +
      spent.targets * costBytes.target,
  );
  return result;
}

/** Adds its work to `spent`, even if it rejects the batch. */
function planBatch(
  { topicName, config, records: received, origin, work, replica, valid, progress }: ValidatedBatch,
  { broker, settings, hasRecordWith, tryReserve }: PlanningContext,
  spent: PlanningWork,
): CheckResult {
  if (origin.kind !== 'client') {
    return rejected(ErrorCode.INVALID_REQUEST, `${topicName} is a schedule topic, and only clients can write to it`);
  }
  const { access } = origin;
  const { principal, remoteAddress } = origin.connection;
  const records = uncompressedRecords(received, work, { maxDecompressedBytes: config.maxDecompressedMessageBytes });
  const batch = valid.batches;
  const nowMs = broker.clock.wallMs();
  const planned: PlannedRecord[] = [];
  const errors: RecordError[] = [];
  const targets = new Map<string, string | null>([['', null]]);
  let mayWriteDeadLetters = settings.deadLetterTopic === '';
  const maxHeaderBytes = broker.limits.valueOf('scheduleHeaderBytes');
  const dueTimes = new DueTimeCache(nowMs, firstCronOccurrence);
  const idScope = jobIdScopeIn(broker.image(), topicName);
  // A queue's library places its jobs itself, and an ordered queue partitions them by key.
  const checksPartitions = idScope === 'none' && supportsIdPartitioning(broker.image()) && !isOutOfSequence({ replica, valid });
  const partitionCount = checksPartitions ? (broker.image().topicByName(topicName)?.partitions.size ?? 1) : 1;
  const cursor = new RecordCursor(records);
  for (let batchIndex = 0; !cursor.isAtEnd() && errors.length < maxRecordErrors; batchIndex++) {
    cursor.advance();
    const { headers } = scanHeaders(cursor);
    const plan = headerCountProblem(cursor) ?? planRecord({ value: cursor.value(), headers }, settings, nowMs, dueTimes);
    // An oversized value is never decoded.
    for (const { value } of headers) spent.headerBytes += Math.min(value?.length ?? 0, maxScheduleHeaderBytes);
    spent.slowParses = dueTimes.slowParseCount;
    spent.crons = dueTimes.cronCount;
    if (spent.crons > maxCrons) {
      const message = `the batch has more than ${maxCrons} different cron expressions and time zones; send smaller batches`;
      return rejected(ErrorCode.MESSAGE_TOO_LARGE, message);
    }
    const target = typeof plan === 'string' ? '' : plan.target;
    const isDeadLetter = typeof plan !== 'string' && plan.target === toDeadLetters && plan.dueMs >= 0;
    if (isDeadLetter && !mayWriteDeadLetters) {
      if (!access.allows(to('WRITE', 'TOPIC'), settings.deadLetterTopic)) {
        const message =
          `the record has no retries left, and ${principalText(principal)} is not authorized to write to the dead-letter ` +
          'topic';
        return rejected(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message, [{ batchIndex, message }]);
      }
      mayWriteDeadLetters = true;
    }
    if (!targets.has(target)) {
      spent.targets++;
      const problem = targetProblem(target, broker);
      // Report the authorization error first, so that an unauthorized client learns nothing about the topic.
      if (!access.allows(to('WRITE', 'TOPIC'), target)) {
        const message = `${principalText(principal)} is not authorized to write to the record's target topic ${target}`;
        return rejected(ErrorCode.TOPIC_AUTHORIZATION_FAILED, message, [{ batchIndex, message }]);
      }
      targets.set(target, problem === null ? null : `the record cannot be delivered to the topic ${target}: ${problem}`);
    }
    const misplacement = typeof plan === 'string' ? null : findMisplacement(plan, headers, replica, partitionCount);
    // The record to cancel may be older than the rule for partitions, or than the current number of partitions.
    const cancelsHere = misplacement?.isCancellation === true && hasRecordWith(misplacement.id);
    if (cancelsHere === null) return rejected(ErrorCode.LEADER_NOT_AVAILABLE, `the leader of ${replica.name} is loading`);
    const message =
      typeof plan === 'string'
        ? plan
        : (targets.get(target) ??
          (cancelsHere ? null : misplacement?.message) ??
          (plan.repeat === undefined ? null : repeatingSizeProblem(cursor)));
    if (message !== null) errors.push({ batchIndex, message });
    if (typeof plan === 'string') continue;
    // A binary id is stored as UTF-8 text, in which each invalid byte becomes a three-byte replacement character. Count the
    // extra.
    if (plan.id?.includes(replacementCharacter) === true) spent.headerBytes += 2 * plan.id.length;
    if (spent.headerBytes > maxHeaderBytes) break;
    planned.push(idScope === 'key' ? withKeyedId(plan, cursor.key()) : plan);
  }
  if (!broker.limits.admits('scheduleHeaderBytes', spent.headerBytes)) {
    const limit = broker.limits.explain('scheduleHeaderBytes', spent.headerBytes);
    return rejected(ErrorCode.MESSAGE_TOO_LARGE, `Send smaller batches. ${limit}`);
  }
  const [first] = errors;
  if (first !== undefined) return rejected(ErrorCode.INVALID_RECORD, first.message, errors);
  const groups = principal.groups === undefined ? [] : broker.groupsToStore(principal.groups);
  const host = clientHost(remoteAddress).text;
  const writer = { principal: principalText(principal), host, ...(groups.length > 0 && { groups }) };
  const message = tryReserve({ replica, progress }, writer, plannedBytes(planned, isTransactionalBatch(batch, 0)));
  if (message !== null) return rejected(ErrorCode.POLICY_VIOLATION, message);
  return { kind: 'accepted', controlBatch: encodeWritten({ crc: batchCrc(batch, 0), writer, records: planned }, nowMs) };
}

/** A partition knows only its own ids, so all records with one id must meet in one partition. */
function findMisplacement(
  { id, dueMs }: PlannedRecord,
  headers: readonly RecordHeader[],
  { topicName, partition }: ValidatedBatch['replica'],
  partitionCount: number,
): Misplacement | null {
  const isCancellation = dueMs < 0;
  if (id === null || partitionCount === 1) return null;
  if (isCancellation && headers.some(({ key }) => key === broadcastHeader.key)) return null;
  const bytes = expectDefined(headers.find(({ key }) => key === 'deliver-id')?.value, 'a planned id comes from a header');
  const expected = partitionForKey(bytes, partitionCount);
  if (expected === partition) return null;
  const message =
    `the record's deliver-id belongs in partition ${expected} of ${topicName}, not in partition ${partition}. Send it to ` +
    `partition (murmur2(id) & 0x7fffffff) % ${partitionCount}, or use the id as the key with the Java client's partitioner, ` +
    'which is partitioner=murmur2_random in librdkafka' +
    (isCancellation ? `. If you send the cancellation to every partition, add the header ${broadcastHeader.key}` : '');
  return { id: exactIdKey(bytes) ?? id, isCancellation, message };
}

/** A repeating job's id counts for all keys, and so does a cancellation without a key. */
function withKeyedId(plan: PlannedRecord, key: Uint8Array | null): PlannedRecord {
  if (plan.id === null || plan.repeat !== undefined || (plan.dueMs < 0 && key === null)) return plan;
  return { ...plan, id: keyedId(plan.id, key) };
}
