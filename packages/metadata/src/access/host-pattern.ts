/**
 * ACL host patterns: the wildcard `*`, a single address, or a CIDR range (KIP-1276).
 *
 * Addresses are compared as bytes, so `::1` equals Java's `0:0:0:0:0:0:0:1`, and an IPv4 client on an IPv6 socket matches its
 * IPv4 address.
 */
import type { ValidationError } from '@jackdaw/base';

export const anyHost = '*';

/** A client's address, parsed once per connection. */
export interface ClientHost {
  /** The address in Kafka's format. IPv6 addresses have all eight groups. */
  readonly text: string;
  /** 4 or 16 bytes, or null if the text is not an IP address. */
  readonly bytes: Uint8Array | null;
}

export interface HostPattern {
  /** Null for a CIDR range. */
  readonly text: string | null;
  readonly range: { readonly bytes: Uint8Array; readonly bits: number } | null;
}

export function clientHost(address: string): ClientHost {
  const bytes = parseAddress(address);
  return { text: bytes === null ? address : addressText(bytes), bytes };
}

export function hostPattern(pattern: string): HostPattern {
  const slash = pattern.indexOf('/');
  if (slash < 0) return { text: clientHost(pattern).text, range: null };
  const bytes = parseAddress(pattern.slice(0, slash));
  const bits = prefixLength(pattern.slice(slash + 1));
  // An invalid range matches nothing. Such patterns are rejected when the ACL is created.
  return { text: null, range: bytes === null || bits === null || bits > 8 * bytes.length ? null : { bytes, bits } };
}

export function matchesHost({ text, range }: HostPattern, host: ClientHost): boolean {
  if (text !== null) return text === anyHost || text === host.text;
  return range !== null && host.bytes !== null && isInRange(host.bytes, range);
}

/** Returns the validation error for a new ACL's host, or null. */
export function invalidHostPattern(pattern: string): ValidationError | null {
  if (pattern === '') return 'Host pattern cannot be null or empty';
  const slash = pattern.indexOf('/');
  if (slash < 0) return null;
  const wrong = (reason: string): string => `Invalid CIDR notation '${pattern}': ${reason}`;
  const bytes = parseAddress(pattern.slice(0, slash));
  if (bytes === null) return wrong(`${pattern.slice(0, slash)} is not a valid IP address`);
  const bits = prefixLength(pattern.slice(slash + 1));
  const most = 8 * bytes.length;
  return bits === null || bits > most ? wrong(`the prefix length must be a number from 0 to ${most}`) : null;
}

function isInRange(address: Uint8Array, { bytes, bits }: { bytes: Uint8Array; bits: number }): boolean {
  if (address.length !== bytes.length) return false;
  const whole = bits >> 3;
  for (let i = 0; i < whole; i++) if (address[i] !== bytes[i]) return false;
  const left = bits & 7;
  if (left === 0) return true;
  const mask = 0xff & (0xff << (8 - left));
  return (((address[whole] as number) ^ (bytes[whole] as number)) & mask) === 0;
}

function prefixLength(text: string): number | null {
  return /^\d{1,3}$/.test(text) ? Number(text) : null;
}

/** Returns 4 bytes for IPv4, including mapped addresses (`::ffff:10.0.0.1`), 16 for IPv6, or null if the text is invalid. */
export function parseAddress(text: string): Uint8Array | null {
  if (!text.includes(':')) return parseIpv4(text);
  const zone = text.indexOf('%');
  const bytes = parseIpv6(zone < 0 ? text : text.slice(0, zone));
  const isMapped = bytes !== null && bytes.every((byte, i) => i >= 12 || byte === (i < 10 ? 0 : 0xff));
  return isMapped ? bytes.slice(12) : bytes;
}

function parseIpv4(text: string): Uint8Array | null {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) <= 0xff)) return null;
  return Uint8Array.from(parts, Number);
}

function parseIpv6(text: string): Uint8Array | null {
  const halves = text.split('::');
  if (halves.length > 2) return null;
  const [head, tail] = [groupsOf(halves[0] ?? ''), groupsOf(halves[1] ?? '')];
  if (head === null || tail === null) return null;
  const missing = 8 - head.length - tail.length;
  if (halves.length === 1 ? missing !== 0 : missing < 1) return null;
  const groups = [...head, ...Array.from({ length: missing }, () => 0), ...tail];
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}

/** Parses 16-bit IPv6 groups. The last two may be written as an IPv4 address. */
function groupsOf(text: string): number[] | null {
  if (text === '') return [];
  const groups: number[] = [];
  const parts = text.split(':');
  for (const [i, part] of parts.entries()) {
    if (/^[0-9a-f]{1,4}$/i.test(part)) {
      groups.push(Number.parseInt(part, 16));
      continue;
    }
    const ipv4 = i === parts.length - 1 ? parseIpv4(part) : null;
    if (ipv4 === null) return null;
    const [a, b, c, d] = ipv4 as unknown as [number, number, number, number];
    groups.push((a << 8) | b, (c << 8) | d);
  }
  return groups;
}

function addressText(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.');
  const groups = Array.from({ length: 8 }, (_, i) => ((bytes[2 * i] as number) << 8) | (bytes[2 * i + 1] as number));
  return groups.map((group) => group.toString(16)).join(':');
}
