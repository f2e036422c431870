/**
 * The position of an event stream in all partitions of a topic, as one text: `4f0c51aa.12.0.7` has the next offsets of partitions
 * 0, 1 and 2. It is the id of each event, so that any broker can continue the stream.
 *
 * It begins with a part of the topic's id, because the offsets mean nothing after the topic was deleted and created again.
 */
import type { TopicState } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';

/** Each event carries it, and a browser sends it back in a header. */
export const maxFollowed = 1_000;
const idLength = 8;
const pattern = /^[A-Za-z0-9]{8}(\.\d{0,16})*$/;

/** By partition. One that is missing was added later, and is read from its start. */
export type Offsets = ReadonlyMap<number, number>;

export function positionText({ id }: TopicState, offsets: Offsets): string {
  const count = Math.max(-1, ...offsets.keys()) + 1;
  const parts = Array.from({ length: count }, (_, partition) => offsets.get(partition) ?? '');
  return [shortId(id), ...parts].join('.');
}

/** Empty when the text is from an earlier topic with this name: then this one is read from the start. */
export function offsetsIn(text: string, { id }: TopicState): Offsets {
  const [topic, ...parts] = text.split('.');
  const offsets = parts.map((part) => Number(part));
  if (!pattern.test(text) || offsets.some((offset) => !Number.isSafeInteger(offset))) {
    throw new RestError(restCodes.badRequest, `${JSON.stringify(text.slice(0, 60))} is not the id of an event`);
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
