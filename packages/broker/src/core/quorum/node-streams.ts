/**
 * Tracks the streams that other nodes have opened to this one, and picks the one that leads to the intended process.
 *
 * A node normally has one stream. Two processes with the same id have one each, and are distinguished by the directory id that
 * most Raft messages carry (raft/src/duplicates.ts).
 */
import type { NodeId } from '@jackdaw/base';
import type { RpcStream } from '../../runtime/rpc/rpc-network.ts';
import type { RaftFrame } from '../../runtime/rpc/raft-codec.ts';

export interface NodeStream {
  readonly stream: RpcStream<RaftFrame>;
  /** The address that the node reported for itself, or '' if it has none. */
  readonly address: string;
  /** Null until a message has carried the directory id. */
  directoryId: string | null;
  /** The process's incarnation id, or '' until it is reported. */
  incarnationId: string;
  /** True if the last message on the stream was from a leader. Those carry no directory id but still need a reply. */
  isLeading: boolean;
  /** The number of duplicate checks in progress for this stream. No messages pass in either direction while it is above 0. */
  holds: number;
}

/** The limit on streams per node, including any that broke unnoticed. Beyond it, the oldest is dropped. */
const maxStreams = 8;

export class NodeStreams {
  /** Each node's streams, oldest first. */
  readonly #streams = new Map<NodeId, NodeStream[]>();

  add(nodeId: NodeId, stream: RpcStream<RaftFrame>, address: string): NodeStream {
    const added: NodeStream = { stream, address, directoryId: null, incarnationId: '', isLeading: false, holds: 0 };
    this.#streams.set(nodeId, [...this.of(nodeId).slice(1 - maxStreams), added]);
    return added;
  }

  /** Removes a stream. Returns true if it was the node's last one. */
  remove(nodeId: NodeId, ended: NodeStream): boolean {
    const before = this.of(nodeId);
    const left = before.filter((one) => one !== ended);
    if (left.length > 0) this.#streams.set(nodeId, left);
    else this.#streams.delete(nodeId);
    return left.length === 0 && before.length > 0;
  }

  of(nodeId: NodeId): readonly NodeStream[] {
    return this.#streams.get(nodeId) ?? [];
  }

  /** Returns the newest stream with this or an unknown directory id. Without a directory id, it prefers the leader's stream. */
  streamTo(nodeId: NodeId, directoryId: string | undefined): NodeStream | undefined {
    const open = this.of(nodeId).filter(({ holds }) => holds === 0);
    if (directoryId === undefined) return open.findLast(({ isLeading }) => isLeading) ?? open.at(-1);
    return open.findLast((one) => one.directoryId === directoryId) ?? open.findLast((one) => one.directoryId === null);
  }

  endAll(): void {
    for (const streams of this.#streams.values()) for (const { stream } of streams) stream.end();
    this.#streams.clear();
  }
}
