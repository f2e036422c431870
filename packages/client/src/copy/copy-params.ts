/** The inputs of a topic copy. */
import type { Cluster } from '../cluster.ts';
import type { ConsumedRecord } from '../records.ts';
import type { SchemaFrame } from '../schema-frame.ts';

export interface ClusterTopic {
  readonly cluster: Cluster;
  readonly topic: string;
}

export interface CopyParams {
  /** The source's client needs the compression codecs. */
  readonly source: ClusterTopic;
  readonly target: ClusterTopic;
  /** Null selects all partitions. */
  readonly partitions: readonly number[] | null;
  /** Null selects all records. */
  readonly filter: CopyFilter | null;
  /** Null copies schema ids unchanged. */
  readonly findSchema: FindSchema | null;
  /** Configs for a new target, which override the source's. */
  readonly configs: ReadonlyMap<string, string>;
  /** Allows a new copy to start in a target that has records. */
  readonly isAppending: boolean;
  /** Stops the copy after its current step. */
  readonly signal: AbortSignal;
  readonly events: CopyEvents;
}

export interface CopyFilter {
  /** Identifies the filter. A run continues an earlier one only if both have the same id. */
  readonly id: string;
  /**
   * `startedMs` is the time of the copy's first run, so that a relative time selects the same records in every run. In a
   * compacted topic, a filter on the values must select every tombstone, or the target would keep the keys that were deleted.
   */
  readonly open: (startedMs: number, isCompacted: boolean) => Promise<CopySelector>;
}

export interface CopySelector {
  /** No selected record is older than this. */
  readonly sinceTimestamp: number | undefined;
  /** Returns, for each record, whether to copy it. */
  readonly select: (records: readonly ConsumedRecord[]) => Promise<readonly boolean[]>;
}

/** Returns the schema that a key or value names, or null if the source's registry has none. */
export type FindSchema = (frame: SchemaFrame) => Promise<SourceSchema | null>;

export interface SourceSchema {
  /** Whether the data was serialized with this schema. Plain data can start with the bytes of a schema id. */
  readonly matches: (frame: SchemaFrame) => boolean;
  /** Returns the schema's id in the target's registry, or its GUID if the record names it by GUID. */
  readonly register: () => Promise<number | string>;
}

export interface LeftOutConfig {
  readonly name: string;
  readonly value: string;
  readonly reason: string;
}

export interface CreatedTarget {
  readonly partitions: number;
  readonly configs: ReadonlyMap<string, string>;
  readonly leftOut: readonly LeftOutConfig[];
}

export interface CopyProgress {
  /** The number of records that this run has written. */
  readonly records: number;
  /** The number of source offsets that this run has passed, and that it has to pass in total. */
  readonly doneOffsets: number;
  readonly totalOffsets: number;
}

export interface CopyEvents {
  readonly onCreated: (target: CreatedTarget) => void;
  readonly onContinued: (startedMs: number) => void;
  readonly onProgress: (progress: CopyProgress) => void;
  readonly onWarning: (text: string) => void;
}
