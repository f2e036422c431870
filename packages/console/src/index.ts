/**
 * The web console that every broker serves on its admin port.
 *
 * `contract.ts` defines the HTTP API's types, which the pages (`pages/`) and the server share. `host.ts` is the console's
 * interface to its broker, and `stats/` holds the statistics that brokers exchange for it.
 */
export { Console, type ConsoleOptions } from './console.ts';
export type {
  BrokerChart,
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
export { Scanner } from './messages/scan.ts';
export type { ScannedPart, ScanRequest } from './messages/scan-request.ts';
export type * from './contract.ts';
