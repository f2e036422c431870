/**
 * Events from a node's logs and quorum. Those are opened first, so the components that are built on them subscribe later.
 */
import type { EventEmitter } from 'node:events';
import type { LogDirectory, PartitionLog } from '@jackdaw/log';
import type { SoftState } from '@jackdaw/raft';

export type NodeEvents = EventEmitter<{
  /** A log's records are now durable up to `log.durableOffset`. */
  durable: [log: PartitionLog];
  /** A log has met a corrupt batch, at `log.damagedFrom`, while it rebuilt an index or its producer state. */
  corrupt: [log: PartitionLog];
  /** A group commit of the logs completed. */
  synced: [durationMs: number];
  directoryFailed: [directory: LogDirectory, cause: Error];
  softState: [state: SoftState];
  /** One of this node's quorum proposals committed. */
  committed: [durationMs: number];
  /** The local active controller elected a new partition leader, `durationMs` after the old one was lost. */
  partitionFailover: [durationMs: number];
  /** This node learned of a new quorum leader, `durationMs` after it lost the last one. */
  controllerFailover: [durationMs: number];
  /** A majority of the voters refuse connections. Emitted repeatedly. */
  quorumGone: [];
  /** A voter reports that another process, at `address`, has this node's id. Emitted repeatedly. */
  idTaken: [address: string];
  /** The node hit an unrecoverable error and must stop. */
  fatal: [error: Error];
}>;
