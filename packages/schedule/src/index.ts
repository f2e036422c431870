/**
 * Scheduled delivery: the state machine for one partition of a schedule or retry topic. The partition leader feeds it the log
 * and performs the deliveries that it requests.
 *
 * The broker's half is `packages/broker/src/features/schedule`.
 */
export { compose, sizeOf, type DeadLetterOrigin } from './compose.ts';
export {
  encodeDecision,
  encodeNotes,
  encodeWritten,
  notesBefore,
  readNote,
  toDeadLetters,
  type FailedNote,
  type PlannedRecord,
  type Rejection,
  type RoundNote,
  type RouteName,
  type ScheduleNote,
  type SettledNote,
  type Shipment,
  type Writer,
} from './notes.ts';
export { exactIdKey, replacementCharacter, showId } from './deliver-id.ts';
export { DueTimeCache } from './due-time-cache.ts';
export { deliveredIdOf } from './job-ids.ts';
export { maxAheadMs } from './due-time.ts';
export { encodeMove, encodeOccurrences, type CopySource, type EncodedCopy } from './repeat-copies.ts';
export type { RepeatingRecord, RepeatWork } from './repeating-records.ts';
export { dueOccurrences, everyInterval, type CronRepetition, type NextOccurrence, type Repetition } from './repetition.ts';
export { attemptOf, maxScheduleHeaderBytes, planRecord, type SchedulePlan, type ScheduleSettings } from './plan-record.ts';
export type { WaitingRecord } from './listing.ts';
export type { Route } from './route.ts';
export { SchedulePartition, type ScheduledQueue, type Work } from './schedule-partition.ts';
export { plannedBytes } from './memory-estimate.ts';
export { copyRecord, headerCountProblem, repeatingSizeProblem, scanHeaders, type StoredRecord } from './stored-record.ts';
