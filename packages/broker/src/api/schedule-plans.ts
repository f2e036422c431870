/**
 * Validates records for a schedule topic before they are appended: each needs a valid due time and target, and the producer
 * must be authorized to write to that target. The result is stored in the log ahead of the records, so that their headers need
 * not be parsed again.
 */
import { clientHost, type ScheduledTopic } from '@jackdaw/metadata';
import { batchCrc, ErrorCode, isTransactionalBatch, maxRecordErrors, RecordCursor, type RecordError } from '@jackdaw/protocol';
import { encodeWritten, headerCountProblem, plannedBytes, planRecord, scanHeaders, type PlannedRecord } from '@jackdaw/schedule';
import type { Connection } from '../net/connection.ts';
import type { Partition } from '../replica/partition.ts';
import { targetProblem } from '../schedule/delivery-targets.ts';
import { to, type AccessGuard } from '../security/access-guard.ts';
import { principalText } from '../security/principal.ts';
import type { BrokerServices } from './broker-services.ts';

type Broker = Pick<BrokerServices, 'clock' | 'image' | 'topicConfigs' | 'schedules'>;

/** The producing client. The fields are absent if the producer is another broker, which cannot schedule records. */
export interface SchedulingClient {
  readonly access?: AccessGuard;
  readonly connection: Partial<Pick<Connection, 'principal' | 'remoteAddress'>>;
}

interface ScheduledBatch {
  readonly replica: Partition;
  readonly settings: ScheduledTopic;
  readonly client: SchedulingClient;
  /** The batch's validated records, uncompressed. */
  readonly records: Uint8Array;
}

/** Ids and targets are stored uncompressed ahead of the batch, so their total length is limited. */
const maxPlannedTextLength = 4 * 1024 * 1024;

export interface ScheduleRejection {
  readonly error: number;
  readonly message: string;
  readonly recordErrors: readonly RecordError[];
}

/** Returns the control batch to append ahead of `batch`, or the reason to reject the batch. */
export function planSchedules(
  broker: Broker,
  batch: Uint8Array,
  { replica, settings, client, records }: ScheduledBatch,
): Uint8Array | ScheduleRejection {
  const topic = replica.topicName;
  const { access } = client;
  const { principal, remoteAddress } = client.connection;
  if (access === undefined || principal === undefined || remoteAddress === undefined) {
    return {
      error: ErrorCode.INVALID_REQUEST,
      message: `${topic} is a schedule topic, and only clients can write to it`,
      recordErrors: [],
    };
  }
  const nowMs = broker.clock.wallMs();
  const planned: PlannedRecord[] = [];
  const errors: RecordError[] = [];
  const targets = new Map<string, string | null>([['', null]]);
  let mayWriteDeadLetters = settings.deadLetterTopic === '';
  let textLength = 0;
  const cursor = new RecordCursor(records);
  for (let batchIndex = 0; !cursor.isAtEnd() && errors.length < maxRecordErrors; batchIndex++) {
    cursor.advance();
    const plan =
      headerCountProblem(cursor) ?? planRecord({ value: cursor.value(), headers: scanHeaders(cursor).headers }, settings, nowMs);
    const target = typeof plan === 'string' ? '' : plan.target;
    const isDeadLetter = typeof plan !== 'string' && plan.target === '' && plan.dueMs >= 0;
    if (isDeadLetter && !mayWriteDeadLetters) {
      if (!access.allows(to('WRITE', 'TOPIC'), settings.deadLetterTopic)) {
        const message =
          `the record has no retries left, and ${principalText(principal)} is not authorized to write to the dead-letter ` +
          'topic';
        return { error: ErrorCode.TOPIC_AUTHORIZATION_FAILED, message, recordErrors: [{ batchIndex, message }] };
      }
      mayWriteDeadLetters = true;
    }
    if (!targets.has(target)) {
      const problem = targetProblem(target, broker);
      // Report the authorization error first, so that an unauthorized client learns nothing about the topic.
      if (!access.allows(to('WRITE', 'TOPIC'), target)) {
        const message = `${principalText(principal)} is not authorized to write to the record's target topic ${target}`;
        return { error: ErrorCode.TOPIC_AUTHORIZATION_FAILED, message, recordErrors: [{ batchIndex, message }] };
      }
      targets.set(target, problem === null ? null : `the record cannot be delivered to the topic ${target}: ${problem}`);
    }
    const message = typeof plan === 'string' ? plan : (targets.get(target) ?? null);
    if (message !== null) errors.push({ batchIndex, message });
    if (typeof plan === 'string') continue;
    textLength += (plan.id?.length ?? 0) + (target === planned.at(-1)?.target ? 0 : target.length);
    if (textLength > maxPlannedTextLength) {
      const tooLong = `deliver-id and deliver-to total more than ${maxPlannedTextLength} characters; send smaller batches`;
      return { error: ErrorCode.MESSAGE_TOO_LARGE, message: tooLong, recordErrors: [] };
    }
    planned.push(plan);
  }
  const [first] = errors;
  if (first !== undefined) return { error: ErrorCode.INVALID_RECORD, message: first.message, recordErrors: errors };
  const writer = { principal: principalText(principal), host: clientHost(remoteAddress).text };
  const message = broker.schedules.tryReserve(replica, writer, plannedBytes(planned, isTransactionalBatch(batch, 0)));
  if (message !== null) return { error: ErrorCode.POLICY_VIOLATION, message, recordErrors: [] };
  return encodeWritten({ crc: batchCrc(batch, 0), writer, records: planned }, nowMs);
}
