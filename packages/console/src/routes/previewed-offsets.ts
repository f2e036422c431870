/**
 * Parses the offsets that a client sends back from a dry run, so that the change is exactly what its user saw.
 */
import { badRequest, wholeOf, type Fields } from '@jackdaw/http';

/** Parses an object such as `{"0": 17, "1": 42}` into offsets by partition. */
export function offsetsByPartition(offsets: Fields): Map<number, number> {
  const partitions = Object.keys(offsets);
  if (partitions.length === 0) throw badRequest('offsets is empty; map each partition to an offset, as in {"0": 17}');
  const wrong = partitions.find((partition) => !/^(0|[1-9]\d{0,8})$/.test(partition));
  if (wrong !== undefined) throw badRequest(`offsets: "${wrong.slice(0, 60)}" is not a partition number`);
  return new Map(partitions.map((key) => [Number(key), wholeOf(offsets, key, { min: 0, max: Number.MAX_SAFE_INTEGER })]));
}

/** Throws if the body has `offsets` and one of the fields that it replaces. */
export function expectOffsetsAlone(fields: Fields, replaced: readonly string[]): void {
  const other = replaced.find((name) => fields[name] !== undefined);
  if (other !== undefined) throw badRequest(`offsets cannot be combined with ${other}; remove one of them`);
}
