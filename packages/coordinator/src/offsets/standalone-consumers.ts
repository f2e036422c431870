/**
 * Remembers which connections commit offsets without being members of the group, as consumers that use `assign()` do.
 *
 * Such a consumer cannot be evicted, and its next commit would overwrite a reset. The group looks empty, so its open connection
 * is the only sign that it is running.
 */
import { LruMap } from '@jackdaw/base';
import type { ClientConnection, RequestContext } from '../types.ts';
import { isAdminTool } from './admin-tools.ts';
import type { OffsetKey } from './offset-store.ts';

export interface StandaloneConsumer {
  readonly clientId: string;
  readonly clientHost: string;
}

interface LastCommit extends StandaloneConsumer {
  /** Weak, so that the table does not keep the buffers of closed connections. */
  readonly connection: WeakRef<ClientConnection>;
  offset: number;
}

const maxTrackedOffsets = 50_000;
const maxIdLength = 256;
/** The ids of Jackdaw's client library and test cluster. Their consumers join the group, so any other commit is a reset. */
const libraryClientIds: ReadonlySet<string> = new Set(['jackdaw', 'jackdaw-testing']);

export class StandaloneConsumers {
  readonly #commits = new LruMap<string, LastCommit>(maxTrackedOffsets);

  /** Records a commit for a group that has no members. */
  onCommit(key: OffsetKey, offset: number, { clientId, clientHost, connection }: RequestContext): void {
    if (connection === undefined || isAdminTool(clientId) || libraryClientIds.has(clientId)) return;
    const last = this.#commits.get(keyOf(key));
    if (last?.connection.deref() === connection) last.offset = offset;
    else
      this.#commits.set(keyOf(key), {
        clientId: clientId.slice(0, maxIdLength),
        clientHost,
        connection: new WeakRef(connection),
        offset,
      });
  }

  /** Returns the client that has committed the partition's current offset, if it is still connected. */
  find(key: OffsetKey, currentOffset: number): StandaloneConsumer | null {
    const last = this.#commits.get(keyOf(key));
    return last?.offset === currentOffset && last.connection.deref()?.isClosed === false ? last : null;
  }
}

function keyOf({ groupId, topic, partition }: OffsetKey): string {
  return `${topic}:${partition}:${groupId.slice(0, maxIdLength)}`;
}
