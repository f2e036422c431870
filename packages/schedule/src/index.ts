/**
 * Records that a topic keeps until they are due, and then sends to another: one partition of a schedule topic as a state machine.
 * The only entrance of the package; the leader of the partition drives it with its log, and sends what it says.
 */
export { compose, sizeOf, type DeadLetterOrigin } from './compose.ts';
export {
  encodeDecision,
  encodeNotes,
  encodeWritten,
  notesBefore,
  readNote,
  type FailedNote,
  type PlannedRecord,
  type Refusal,
  type RoundNote,
  type RouteName,
  type ScheduleNote,
  type SettledNote,
  type Shipment,
  type Writer,
} from './notes.ts';
export { attemptOf, planRecord, type SchedulePlan, type ScheduleSettings } from './plan-record.ts';
export { SchedulePartition, type Route, type WaitingRecord, type Work } from './schedule-partition.ts';
export { plannedBytes } from './memory-estimate.ts';
export { copyRecord, headerCountProblem, scanHeaders, type StoredRecord } from './stored-record.ts';
