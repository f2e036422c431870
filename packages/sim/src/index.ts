/**
 * The simulator's public API: the client history, its checker, and the brokers' random defaults.
 */
export { drawTopicDefaults, keepingRecords } from './cluster/topic-defaults.ts';
export { checkHistory, describeVerdict, type Counts, type Verdict } from './history/checker.ts';
export { historyLines, type History, type HistoryEvent, type Key } from './history/history.ts';
export type { Violation, ViolationKind } from './history/violation.ts';
