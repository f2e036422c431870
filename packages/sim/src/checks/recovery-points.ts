/**
 * Reads the recovery point checkpoint on a node's first disk, caching it until the file is replaced.
 */
import type { PartitionLog } from '@jackdaw/log';
import { dataDirectory, type SimNode } from '../node/sim-node.ts';

const path = `${dataDirectory}/recovery-point-offset-checkpoint`;

export class RecoveryPoints {
  readonly #node: SimNode;
  /** The file's buffer when it was last read. A replaced file has a different buffer. */
  #file: ArrayBufferLike | null = null;
  /** The checkpointed offsets, keyed by `<topic> <partition>`. */
  #points: ReadonlyMap<string, number> = new Map();

  constructor(node: SimNode) {
    this.#node = node;
  }

  /** Rereads the checkpoint if the file has been replaced since the last read. Returns true if the file was reread. */
  refresh(): boolean {
    const content = this.#node.disk.contentOf(path);
    if (content === null || content.buffer === this.#file) return false;
    this.#file = content.buffer;
    this.#points = pointsIn(Buffer.from(content).toString());
    return true;
  }

  /** Returns the base offset of the segment at which recovery would start, or null if the log has no checkpoint entry. */
  startOf(log: PartitionLog): number | null {
    const point = this.of(log);
    return point === undefined ? null : segmentOf(log, point);
  }

  of(log: PartitionLog): number | undefined {
    return log.directory.startsWith(`${dataDirectory}/`) ? this.#points.get(nameOf(log)) : undefined;
  }
}

/**
 * Parses a checkpoint file, which consists of a version line, an entry count, and one `<topic> <partition> <offset>` line per
 * entry.
 */
function pointsIn(checkpoint: string): Map<string, number> {
  const lines = checkpoint.split('\n').slice(2);
  return new Map(lines.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ') + 1))]));
}

/** Returns the base offset of the segment that contains `offset`. Recovery scans that whole segment. */
export function segmentOf({ segmentBaseOffsets }: PartitionLog, offset: number): number {
  return segmentBaseOffsets.findLast((baseOffset) => baseOffset <= offset) ?? 0;
}

/** Returns the name that identifies the log in a checkpoint file: `<topic> <partition>`. */
export function nameOf({ name }: PartitionLog): string {
  return name.replace(/-(\d+)$/, ' $1');
}
