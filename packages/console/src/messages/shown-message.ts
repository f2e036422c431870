/**
 * Converts a record for display. Valid UTF-8 becomes text, other bytes become base64, and long fields are truncated.
 */
import type { ConsumedRecord } from '@jackdaw/client';
import type { Bytes, Message } from '../contract.ts';

const maxValueBytes = 64 * 1024;
const maxHeaderBytes = 4 * 1024;
const maxHeaders = 100;

export function shownMessage({
  partition,
  offset,
  timestamp,
  key,
  value,
  headers,
  status,
}: Pick<ConsumedRecord, Exclude<keyof Message, 'status' | 'omittedHeaders'>> & Pick<Message, 'status'>): Message {
  return {
    partition,
    offset,
    timestamp,
    ...(status !== undefined && { status }),
    key: shownBytes(key, maxHeaderBytes),
    value: shownBytes(value, maxValueBytes),
    headers: headers
      .slice(0, maxHeaders)
      .map((header) => ({ key: header.key.slice(0, maxHeaderBytes), value: shownBytes(header.value, maxHeaderBytes) })),
    ...(headers.length > maxHeaders && { omittedHeaders: headers.length - maxHeaders }),
  };
}

function shownBytes(bytes: Uint8Array | null, maxBytes: number): Bytes | null {
  if (bytes === null) return null;
  const size = bytes.length;
  if (size <= maxBytes) return { ...encoded(bytes, false), size };
  return { ...encoded(bytes.subarray(0, maxBytes), true), size, isCut: true };
}

function encoded(bytes: Uint8Array, isCut: boolean): { text: string } | { base64: string } {
  try {
    // Truncation may split a multi-byte character. Streaming mode drops it instead of failing.
    return { text: new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut }) };
  } catch {
    return { base64: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64') };
  }
}
