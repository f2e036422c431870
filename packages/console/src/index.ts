/**
 * The web console that every broker serves on its admin port.
 *
 * `contract.ts` defines the HTTP API's types, which the pages (`pages/`) and the server share. `host.ts` is the console's
 * interface to its broker, and `stats/` holds the statistics that brokers exchange for it.
 */
export { Console, type ConsoleOptions } from './console.ts';
export type {
  BrokerStats,
  EventStats,
  GroupStats,
  HistoryStats,
  SeenStats,
  ShareGroupStats,
  SharePartitionStats,
  TopicStats,
} from './stats/stats.ts';
export { HistoryRing, historyStepMs, type Counters } from './stats/history.ts';
export type * from './host.ts';
export type { ClusterEvent, SeenEvents } from './timeline/cluster-event.ts';
export { Scanner, type ScannedPart, type ScanRequest } from './messages/scan.ts';
export type {
  AclRow,
  ApiProblem,
  BrokerRow,
  Bytes,
  ConfigEntry,
  ConfigPatch,
  DeadLetterList,
  ElectionResult,
  RedriveResult,
  ResendRequest,
  ResendResult,
  ConsoleEvent,
  GroupDetail,
  GroupRow,
  History,
  HistoryPoint,
  Login,
  Message,
  MessagePage,
  MessageQuery,
  MirroredTopicRow,
  MirrorRow,
  Mirrors,
  Moves,
  NewMessage,
  ProducedMessage,
  NewSchema,
  NewTopic,
  NewUser,
  OffsetChange,
  OffsetReset,
  Overview,
  Page,
  PartitionCell,
  PartitionMap,
  QuotaRow,
  Rates,
  Session,
  SchemaCheck,
  ShareDetail,
  SubjectDetail,
  SubjectRow,
  TailProgress,
  TimelineEvent,
  TimelineKind,
  TopicDetail,
  WaitingRecord,
  WaitingRecords,
  TopicRow,
  TransactionRow,
  TrimmedPartition,
  UserRow,
  Verdict,
} from './contract.ts';
