/**
 * Encodes an event stream's position in all partitions as one string. For example, `4f0c51aa.12.0.7` holds the next offsets of
 * partitions 0, 1 and 2. It is each event's id, so any broker can resume the stream.
 *
 * It starts with part of the topic id, because the offsets are meaningless once the topic has been recreated.
 */
import { maxOf } from '@jackdaw/base';
import type { TopicState } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';

const idLength = 8;
const pattern = /^[A-Za-z0-9]{8}(\.\d{0,16})*$/;

/** The next offset by partition. A missing partition was added later and is read from its start. */
export type Offsets = ReadonlyMap<number, number>;

export function positionText(topic: TopicState, offsets: Offsets): string {
  return positionParts(topic, offsets).join('.');
}

/** Returns a function that encodes the position for any offset of one partition, while the other offsets stay as they are. */
export function positionEncoder(topic: TopicState, offsets: Offsets, partition: number): (offset: number) => string {
  const parts = positionParts(topic, offsets, partition);
  const before = `${parts.slice(0, partition + 1).join('.')}.`;
  const after = parts
    .with(partition + 1, '')
    .slice(partition + 1)
    .join('.');
  return (offset) => `${before}${offset}${after}`;
}

/** Returns the topic's id and an entry for each partition, at least up to `minLastPartition`. */
function positionParts({ id }: TopicState, offsets: Offsets, minLastPartition = -1): (string | number)[] {
  const count = Math.max(minLastPartition, maxOf(offsets.keys(), -1)) + 1;
  return [shortId(id), ...Array.from({ length: count }, (_, partition) => offsets.get(partition) ?? '')];
}

/**
 * Decodes a position. If it belongs to an earlier topic of the same name, the result is empty and reading starts from the
 * beginning.
 */
export function offsetsIn(text: string, { id }: TopicState): Offsets {
  const [topic, ...parts] = text.split('.');
  const offsets = parts.map((part) => Number(part));
  if (!pattern.test(text) || offsets.some((offset) => !Number.isSafeInteger(offset))) {
    throw new RestError(restCodes.badRequest, `${JSON.stringify(text.slice(0, 60))} is not a valid event id`);
  }
  if (topic !== shortId(id)) return new Map();
  return new Map(offsets.flatMap((offset, partition) => (parts[partition] === '' ? [] : [[partition, offset] as const])));
}

function shortId(id: string): string {
  return id
    .replaceAll(/[^A-Za-z0-9]/g, '')
    .padEnd(idLength, '0')
    .slice(-idLength);
}
