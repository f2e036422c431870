/**
 * Generates the mock topics' records: JSON, text, binary values and tombstones, some with hostile text.
 */
import type { Bytes, Message } from '@jackdaw/console';
import { hostile } from './hostile.ts';

export const endOffset = 10_000;

export function messageAt(partition: number, offset: number): Message {
  const key = offset % 9 === 0 ? null : text(offset % 11 === 0 ? hostile(offset) : `customer-${(offset * 7) % 500}`);
  return {
    partition,
    offset,
    timestamp: Date.now() - (endOffset - offset) * 250,
    key,
    value: valueOf(partition, offset),
    headers:
      offset % 4 === 0
        ? [
            { key: 'trace', value: text(`4bf92f${offset}`) },
            { key: hostile(offset), value: text(hostile(offset + 1)) },
          ]
        : [],
  };
}

function valueOf(partition: number, offset: number): Bytes | null {
  if (offset % 23 === 0) return null;
  if (offset % 17 === 0) return { base64: Buffer.from([0, 0, 0, 0, 7, 2, offset % 256, 200, 201]).toString('base64'), size: 9 };
  if (offset % 13 === 0) return text(`plain ${hostile(offset)}`);
  const order = {
    order: { id: offset, country: ['DE', 'FR', 'PL', 'IN'][offset % 4], total: (offset % 9000) / 100 },
    partition,
    items: [{ sku: `A-${offset % 99}`, count: 1 + (offset % 3) }],
    note: hostile(offset),
    paid: offset % 2 === 0,
  };
  // This integer is too large for a JavaScript number.
  return text(JSON.stringify(order).replace('{', '{"trace":12345678901234567890,'));
}

export function text(value: string): Bytes {
  return { text: value, size: Buffer.byteLength(value) };
}

export function contains({ key, value, headers }: Message, searchText: string): boolean {
  const parts = [key, value, ...headers.flatMap((header) => [text(header.key), header.value])];
  return parts.some((part) => part?.text?.toLowerCase().includes(searchText.toLowerCase()) === true);
}
