/** Parses per-address connection limits. */
import { clientHost } from '../access/host-pattern.ts';

export const perAddressKeys = ['max.connections.per.ip', 'max.connections.per.ip.overrides'] as const;

/** Parses `max.connections.per.ip.overrides` into limits by address. Returns null if the text is invalid. */
export function perAddressLimits(text: string): ReadonlyMap<string, number> | null {
  const limits = new Map<string, number>();
  for (const part of text.split(',').map((one) => one.trim())) {
    if (part === '') continue;
    const [, address = '', limit = ''] = /^(.+):(\d+)$/.exec(part) ?? [];
    const host = clientHost(address.replace(/^\[(.*)\]$/, '$1'));
    if (host.bytes === null) return null;
    limits.set(host.text, Number(limit));
  }
  return limits;
}
