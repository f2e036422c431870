/**
 * Pure functions that render record bytes as JSON, text or hex.
 */
import type { Bytes, Message, MessageQuery } from '../../src/contract.ts';
import { visibleLine } from '../format.ts';
import { parseJsonTree, type Json } from '../json-text.ts';
import { quoted } from '../state/command.ts';

/** Parses the value as JSON, or returns undefined if it is not JSON. A bare scalar without a schema is treated as text. */
export function jsonOf(value: Bytes | null): Json | undefined {
  const text = value?.data?.json ?? value?.text;
  const isData = value?.data !== undefined;
  if (text === undefined || value?.isCut === true || (!isData && !/^\s*[[{]/.test(text))) return undefined;
  return parseJsonTree(text);
}

const previewLength = 300;
const previewBytes = 24;

/** Returns a one-line preview for the message list. An ellipsis marks one that is incomplete. */
export function preview(value: Bytes | null, maxLength = previewLength, maxBytes = previewBytes): string {
  if (value === null) return 'null';
  const mark = (isCut: boolean): string => (isCut || value.isCut === true ? '…' : '');
  const text = value.data?.json ?? value.text;
  if (text !== undefined) return visibleLine(text.slice(0, maxLength)) + mark(text.length > maxLength);
  return hexOf(rawBytes(value).subarray(0, maxBytes)) + mark(value.size > maxBytes);
}

export function rawBytes({ text, base64 = '' }: Bytes): Uint8Array {
  if (text !== undefined) return new TextEncoder().encode(text);
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

const bytesInLine = 16;
const maxLines = 512;

/** Formats offsets, bytes and ASCII in the style of `hexdump -C`. */
export function hexDump(value: Bytes): string {
  const all = rawBytes(value);
  const lines: string[] = [];
  for (let at = 0; at < all.length && lines.length < maxLines; at += bytesInLine) {
    const part = all.subarray(at, at + bytesInLine);
    const ascii = Array.from(part, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hexOf(part).padEnd(bytesInLine * 3)} ${ascii}`);
  }
  if (all.length > maxLines * bytesInLine) lines.push(`… ${all.length - maxLines * bytesInLine} more bytes`);
  return lines.join('\n');
}

function hexOf(part: Uint8Array): string {
  return Array.from(part, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

export function keyOfMessage({ partition, offset }: Pick<Message, 'partition' | 'offset'>): string {
  return `${partition}:${offset}`;
}

export interface ConsumeOptions {
  readonly topic: string;
  readonly query: MessageQuery;
  /** The messages shown on the page, which the command should print. If null, the command consumes only new messages. */
  readonly messages: readonly Pick<Message, 'partition' | 'offset'>[] | null;
}

/** Builds the `jackdaw consume` arguments that print the same messages. */
export function consumeArguments({ topic, query, messages }: ConsumeOptions): string {
  const { partition, contains = '', match = '', isolation } = query;
  const args = ['consume', ...(topic.startsWith('-') ? [`--topic=${topic}`] : [topic])];
  if (messages !== null) args.push(`--range=${rangesOf(messages)}`);
  else if (partition !== undefined) args.push(`--partition=${partition}`);
  // The `--flag=value` form allows a value that starts with a hyphen.
  if (contains !== '') args.push(`--contains=${contains}`);
  if (match !== '') args.push(`--match=${match}`);
  if (isolation === 'read_uncommitted') args.push('--isolation-level=read_uncommitted');
  return args.map(quoted).join(' ');
}

/**
 * Formats offset ranges such as `0:17-42,2:5`. One range per partition suffices, because any record between two displayed
 * messages is either displayed too or does not match the filter.
 */
function rangesOf(messages: readonly Pick<Message, 'partition' | 'offset'>[]): string {
  const ranges = new Map<number, { first: number; last: number }>();
  for (const { partition, offset } of messages) {
    const range = ranges.get(partition) ?? { first: offset, last: offset };
    ranges.set(partition, { first: Math.min(range.first, offset), last: Math.max(range.last, offset) });
  }
  const texts = [...ranges]
    .toSorted(([a], [b]) => a - b)
    .map(([partition, { first, last }]) => `${partition}:${first}${last === first ? '' : `-${last}`}`);
  return texts.join(',');
}
