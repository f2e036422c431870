/**
 * Reads which files LevelDB's manifest refers to, so that they can be checked before LevelDB opens them.
 *
 * Format (LevelDB's version_edit.cc): each record is a sequence of fields, and each field is a tag followed by varints and
 * length-prefixed strings.
 */
import { varintAt } from './varint.ts';

export interface Manifest {
  /** The oldest write-ahead log that is still needed; 0 in a new database. */
  readonly logNumber: number;
  /** The sizes of the live tables, by file number. A crash may leave other tables, which may be torn. */
  readonly tables: ReadonlyMap<number, number>;
}

const logNumberTag = 2;
const deletedTableTag = 6;
const newTableTag = 7;

/** How many varints, and then how many strings, follow each tag. */
const layouts = new Map<number, readonly [varints: number, strings: number]>([
  [1, [0, 1]], // comparator
  [logNumberTag, [1, 0]],
  [3, [1, 0]], // next file number
  [4, [1, 0]], // last sequence number
  [5, [1, 1]], // compaction pointer
  [deletedTableTag, [2, 0]], // level, file number
  [newTableTag, [3, 2]], // level, file number, size, first and last key
  [9, [1, 0]], // previous log number
]);

/** Returns null if a record cannot be parsed; LevelDB refuses such a manifest itself. */
export function parseManifest(records: readonly Uint8Array[]): Manifest | null {
  let logNumber = 0;
  const tables = new Map<number, number>();
  for (const record of records) {
    for (let at = 0; at < record.length;) {
      const field = fieldAt(record, at);
      if (field === null) return null;
      const [first = 0, fileNumber = 0, size = 0] = field.values;
      if (field.tag === logNumberTag) logNumber = first;
      // Deletions come first in a record, so a table that moves to another level stays.
      else if (field.tag === deletedTableTag) tables.delete(fileNumber);
      else if (field.tag === newTableTag) tables.set(fileNumber, size);
      at = field.next;
    }
  }
  return { logNumber, tables };
}

function fieldAt(record: Uint8Array, start: number): { tag: number; values: number[]; next: number } | null {
  const tag = record[start] ?? 0;
  const layout = layouts.get(tag);
  if (layout === undefined) return null;
  const [varints, strings] = layout;
  const values: number[] = [];
  let next = start + 1;
  for (let i = 0; i < varints + strings; i++) {
    const varint = varintAt(record, next);
    if (varint === undefined) return null;
    values.push(varint.value);
    next = varint.next + (i < varints ? 0 : varint.value);
  }
  return { tag, values, next };
}
