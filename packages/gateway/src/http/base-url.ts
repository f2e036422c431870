/**
 * Returns the base URL for links in responses: the configured URL, or the one that the request was sent to.
 */
import { TLSSocket } from 'node:tls';
import type { Call } from './call.ts';

export function baseUrlOf({ host: { publicUrl }, request }: Pick<Call, 'host' | 'request'>): string {
  if (publicUrl !== null) return publicUrl;
  const { socket, headers } = request;
  const { localAddress = 'localhost', localPort = 0 } = socket;
  const authority = headers.host ?? `${localAddress.includes(':') ? `[${localAddress}]` : localAddress}:${localPort}`;
  return `${socket instanceof TLSSocket ? 'https' : 'http'}://${authority}`;
}
