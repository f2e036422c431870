/**
 * Corrects the old values that a rule read before its request was forwarded. This broker's metadata may have lagged, or another
 * request may have reached the controller first.
 */
import type { AuditChange } from '@jackdaw/protocol';
import type { MetadataCursor } from '../../core/quorum/metadata-state.ts';
import type { AuditItem, AuditRule } from './audit-rule.ts';

type Value = AuditChange['new'];

/** Bounds the search through other requests' records. Beyond it, the old values are unknown. */
const maxOtherRecords = 2_000;

/** Returns a function that corrects an item, using the records that have been applied since `cursor`. */
export function oldValueCorrector(
  rule: AuditRule,
  items: readonly AuditItem[],
  cursor: MetadataCursor,
): (item: AuditItem) => AuditItem {
  const writes = writesSince(
    rule,
    cursor,
    items.reduce((sum, { changes }) => sum + changes.length, maxOtherRecords),
  );
  return (item) => ({
    ...item,
    changes: item.changes.map((change) => ({
      ...change,
      old: writes === null ? undefined : oldValueOf(change, writes.get(idOf(item.key, change)) ?? []),
    })),
  });
}

/** Returns each setting's values in log order, or null if they are unknown. */
function writesSince(rule: AuditRule, cursor: MetadataCursor, maxRecords: number): Map<string, Value[]> | null {
  const writes = new Map<string, Value[]>();
  let count = 0;
  for (let entry = cursor.next; entry !== null; entry = entry.next) {
    if (entry === 'snapshot') return null;
    count += entry.records.length;
    if (count > maxRecords) return null;
    for (const { key, changes } of entry.records.flatMap((record) => rule.writesOf?.(record) ?? [])) {
      for (const change of changes) {
        const values = writes.get(idOf(key, change)) ?? [];
        values.push(change.new);
        writes.set(idOf(key, change), values);
      }
    }
  }
  return writes;
}

/** Records have no author, so among several writes, only its value identifies the request's own. */
function oldValueOf(change: AuditChange, written: readonly Value[]): AuditChange['old'] {
  if (written.length <= 1) return change.old;
  const own = written.indexOf(change.new);
  if (own < 0 || own !== written.lastIndexOf(change.new)) return undefined;
  return own === 0 ? change.old : written[own - 1];
}

function idOf(key: string, { name }: AuditChange): string {
  return `${key} ${name.replace(/ \((?:append|subtract)\)$/, '')}`;
}
