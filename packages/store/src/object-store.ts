/**
 * The interface of an object store: the part of S3 that other clouds and a plain directory can provide too.
 *
 * Writes are atomic and durable when they resolve, and reads see every completed write. A store retries only a write that the
 * server has throttled, a request on a stale connection, and one whose temporary credentials were rejected. Its callers retry
 * other failures.
 *
 * A key is a path such as `topics/0/manifest`, without empty, `.` or `..` segments. No key may be a folder of another key.
 * An ETag is opaque. S3 derives it from the content, so writing the same bytes again may not change it, and fences no one.
 */

export interface ObjectStore {
  /** The location for messages, without credentials: `s3://bucket/prefix`, `az://…`, `gs://…` or `file:///path`. */
  readonly url: string;
  /** Aborted by `close`. Every later call fails, so a caller must stop retrying. */
  readonly closeSignal: AbortSignal;
  put(key: string, body: ObjectBody, options?: PutOptions): Promise<{ etag: string }>;
  get(key: string, options?: GetOptions): Promise<{ body: Buffer; etag: string }>;
  /**
   * Returns an object's metadata, or null if the object does not exist. On S3 a missing bucket also gives null, which only `get`
   * can tell apart.
   */
  head(key: string, options?: CallOptions): Promise<ObjectInfo | null>;
  /** Lists one page of the keys that start with `prefix`, in the order of their UTF-8 bytes. */
  list(prefix: string, options?: ListOptions): Promise<ObjectPage>;
  /** Succeeds if the object does not exist. */
  delete(key: string, options?: CallOptions): Promise<void>;
  /** Releases the store's connections, and aborts the calls in progress. */
  close(): void;
}

/**
 * The content of a new object. `chunks` may be called more than once, and must yield the same `sizeBytes` bytes each time. The
 * store has finished with a chunk when it asks for the next one. If `chunks` throws, `put` rejects with that error.
 */
export type ObjectBody = Buffer | { readonly sizeBytes: number; readonly chunks: () => AsyncIterable<Buffer> };

export interface ObjectInfo {
  readonly key: string;
  readonly sizeBytes: number;
  readonly etag: string;
  /** The time of the last write, by the store's clock. It may be rounded to seconds. */
  readonly modifiedMs: number;
}

export interface CallOptions {
  /** Aborts the call, which then rejects as `unavailable`. */
  readonly signal?: AbortSignal;
}

export interface PutOptions extends CallOptions {
  /** Writes only if the object exists and has this ETag. On MinIO, the write may win a race with the object's deletion. */
  readonly ifMatch?: string;
  /** Writes only if the object does not exist. */
  readonly ifAbsent?: boolean;
}

export interface GetOptions extends CallOptions {
  /** The range must start inside the object. If it extends past the end, the result is shorter than `length`. */
  readonly range?: { readonly start: number; readonly length: number };
  /** A larger result is rejected as `invalid`. The default is the length of the range, or else 64 MiB. */
  readonly maxBytes?: number;
  /** A buffer that the store may use for the result, if it is large enough. Do not reuse it after a failure. */
  readonly into?: Buffer | undefined;
}

export interface ListOptions extends CallOptions {
  /**
   * Lists only the keys and prefixes that sort after this value. To get the next page, pass the greatest key or prefix of the
   * previous page.
   */
  readonly startAfter?: string;
  /** Groups the keys that have another `/` after the prefix into `prefixes`, like folders. */
  readonly delimiter?: '/';
  /** The limit on objects and prefixes together. The default and the maximum are 1,000. */
  readonly maxKeys?: number;
}

export interface ObjectPage {
  readonly objects: ObjectInfo[];
  /** Each ends with the delimiter. */
  readonly prefixes: string[];
  /** True if there may be more. A truncated page is never empty, but may have fewer than `maxKeys` entries. */
  readonly isTruncated: boolean;
}

/**
 * - `notFound`: the store works, and the object does not exist.
 * - `preconditionFailed`: `ifMatch` or `ifAbsent` did not hold, so this call wrote nothing.
 * - `denied`: the credentials are wrong or lack a permission.
 * - `unavailable`: the call failed, timed out or was aborted. A write may have happened, or may still happen.
 * - `invalid`: the call or the store's configuration is wrong, such as the bucket's name.
 */
export type StoreErrorKind = 'notFound' | 'preconditionFailed' | 'denied' | 'unavailable' | 'invalid';

export class StoreError extends Error {
  override readonly name = 'StoreError';
  readonly kind: StoreErrorKind;

  constructor(kind: StoreErrorKind, message: string, options?: ErrorOptions) {
    super(message, options);
    this.kind = kind;
  }
}
