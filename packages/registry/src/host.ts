/**
 * What the registry needs of the broker that serves it: the topic `_schemas`, its leader, and the rights of callers. The broker
 * implements this; nothing here knows how.
 */
import type { EventLoop } from '@jackdaw/base';
import type { RegistryRecord } from '@jackdaw/schemas';
import type { SchemaWork, WorkResult } from './schema-work.ts';

export interface RegistryHost extends EventLoop {
  /**
   * The committed records of `_schemas` from an offset on. The leader first waits until its log is committed as it was at the
   * time of the call; `isEnd` when that point is reached. Null: the topic is shorter than `from`, or was created again, and has
   * to be read from its start. Without the topic there are no records. Rejects when the leader cannot be reached.
   */
  read(from: number): Promise<ReadRecords | null>;
  /** Whether this broker leads `_schemas`; null: nobody does. */
  leadership(): 'here' | 'elsewhere' | null;
  /**
   * Appends one batch, and resolves when it is committed. Null, and nothing is written: the log does not end at `at`, or this
   * broker does not lead it.
   */
  append(records: readonly RegistryRecord[], at: number): Promise<void> | null;
  /**
   * Creates the topic if necessary. Resolves when the topic has a leader and it is known whether another registry writes to it,
   * or after some seconds without that.
   */
  prepareWrite(): Promise<void>;
  /** Hands a request on to `answerForwarded` at the leader, for the same caller. */
  forward(request: RegistryRequest, caller: Caller): Promise<RegistryAnswer>;
  /** The reason, as a sentence, if nothing can be registered here, for example because another registry writes to the topic. */
  whyReadOnly(): string | null;
  /** The limit of `RegistryState.sizeBytes`. If left out, there is none. */
  readonly maxSizeBytes?: number;
  /** Does long work in another thread. If left out, the work is done on the event loop. */
  work?(work: SchemaWork, caller: Caller): Promise<WorkResult>;
  onError(error: unknown): void;
}

export interface ReadRecords {
  /** To be walked once. */
  readonly records: Iterable<RegistryRecord>;
  /** The offset after the last of them. */
  readonly next: number;
  readonly isEnd: boolean;
}

/** `configure`: compatibility levels and modes. `import`: choosing schema ids, which applies to all subjects. */
export type Right = 'read' | 'write' | 'delete' | 'configure' | 'import';

export interface Caller {
  /** On a subject with its context; a context by its prefix (`:.sales:`); null: what applies to all. */
  may(right: Right, subject: string | null): boolean;
  /** Called once for a request that fails for lack of this right. Filtering a list is not a denial. */
  onDenied?(right: Right, subject: string | null): void;
}

export interface RegistryRequest {
  readonly method: string;
  /** Path and query. */
  readonly url: string;
  /** Parsed JSON; undefined without a body. */
  readonly body: unknown;
}

export interface RegistryAnswer {
  readonly status: number;
  /** JSON, or the plain text of a schema. */
  readonly text: string;
}
