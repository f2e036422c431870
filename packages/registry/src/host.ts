/**
 * The interface through which the registry accesses its broker: the `_schemas` topic, its leader, and authorization. The broker
 * package implements it.
 */
import type { EventLoop, Limits, Timers } from '@jackdaw/base';
import type { RegistryRecord } from '@jackdaw/schemas';
import type { SchemaWork, WorkResult } from './schema-work.ts';

export interface RegistryHost extends EventLoop {
  readonly timers: Timers;
  /**
   * Reads committed records of `_schemas`, starting at an offset. The leader first waits until everything that was in its log
   * at the time of the call is committed, and `isEnd` is set once that point is reached.
   *
   * Returns null if the topic ends before `from` or was recreated, in which case the caller must reread it from the start.
   * Returns no records if the topic does not exist. Rejects if the leader is unreachable.
   */
  read(from: number): Promise<ReadRecords | null>;
  /** Whether this broker or another one leads `_schemas`. Null if it has no leader. */
  leadership(): 'here' | 'elsewhere' | null;
  /**
   * Appends one batch and resolves when it is committed. Returns null without writing if the log end offset is not `at` or this
   * broker is not the leader.
   */
  append(records: readonly RegistryRecord[], at: number): Promise<void> | null;
  /**
   * Creates the topic if necessary. Resolves once it has a leader and the check for another registry writing to it has
   * finished, or after a timeout of a few seconds.
   */
  prepareWrite(): Promise<void>;
  /** Forwards a request to the registry on the topic's leader, on behalf of the same caller. */
  forward(request: RegistryRequest, caller: Caller): Promise<RegistryResponse>;
  /**
   * Returns the reason why the registry is read-only, such as another registry writing to the topic, or null if it is writable.
   */
  whyReadOnly(): string | null;
  /** Returns the lowest id that a new schema may get. */
  firstId(): number;
  /** Returns the context that a topic's config names, such as `.sales`, or null if it names none. */
  contextOfTopic(topic: string): string | null;
  readonly limits: Limits;
  /** Runs expensive work on a worker thread. If omitted, the work runs on the event loop. */
  work?(work: SchemaWork, caller: Caller | null): Promise<WorkResult>;
  onError(error: unknown): void;
}

/** A run of offsets whose records were lost or compacted. */
export interface RecordGap {
  readonly missingRecords: number;
}

export interface ReadRecords {
  /** Can be iterated only once. */
  readonly records: Iterable<RegistryRecord | RecordGap>;
  /** The offset after the last record. */
  readonly next: number;
  readonly isEnd: boolean;
}

/**
 * A registry permission. `configure` covers configs and modes. `import` allows choosing schema ids, which affects
 * all subjects.
 */
export type RegistryPermission = 'read' | 'write' | 'delete' | 'configure' | 'import';

export interface Caller {
  /** The user who is charged for memory and for the worker thread's time. Absent for the broker itself. */
  readonly owner?: string;
  /** Checks a permission on a qualified subject, on a context prefix such as `:.sales:`, or globally if `subject` is null. */
  may(right: RegistryPermission, subject: string | null): boolean;
  /** Called once for a request that fails for lack of this permission. Filtering a list does not count as a denial. */
  onDenied?(right: RegistryPermission, subject: string | null): void;
  /** Called for a write that has changed the registry, or has failed for another reason than a missing permission. */
  onWrite?(write: AuditedWrite): void;
}

export interface AuditedWrite {
  readonly right: RegistryPermission;
  /** Null for the global settings. */
  readonly subject: string | null;
  readonly changes: readonly { readonly name: string; readonly old?: string | null; readonly new: string | null }[];
  readonly outcome: 'success' | 'failed' | 'unknown';
  readonly error?: string;
}

export interface RegistryRequest {
  readonly method: string;
  /** The path and query string. */
  readonly url: string;
  /** The parsed JSON body, or undefined if there is none. */
  readonly body: unknown;
}

export interface RegistryResponse {
  readonly status: number;
  /** JSON, or the plain text of a schema. */
  readonly text: string;
}
