/**
 * Rejects cross-site requests and DNS rebinding attacks made through a user's browser.
 */
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { ApiError } from './problem.ts';

/** The URL and host names through which clients reach an application. */
export interface OwnNames {
  /** The external URL behind a proxy, or null if there is none. */
  readonly publicUrl: URL | null;
  /** The host names accepted in the Host header, in addition to IP addresses and `localhost`. */
  readonly hostNames: () => readonly string[];
}

/** Describes an application for error messages. */
export interface NamedApplication {
  /** The application's name in error messages, such as "the console". */
  readonly name: string;
  /** The hint that explains how to configure an additional host name. */
  readonly remedy: string;
}

/**
 * Accepts only known host names and IP addresses. An attacker could point their own name at this broker (DNS rebinding), and
 * the browser would then treat their page as same-origin.
 */
export function expectOwnHost(
  request: IncomingMessage,
  { hostNames, publicUrl }: OwnNames,
  { name, remedy }: NamedApplication,
): void {
  const host = nameIn(request.headers.host ?? '');
  if (host === 'localhost' || host.endsWith('.localhost') || isIP(host) !== 0) return;
  const names = [publicUrl?.hostname ?? '', ...hostNames()].map((one) => one.toLowerCase());
  if (host !== '' && names.includes(host)) return;
  throw new ApiError(421, 'BAD_REQUEST', `${name} does not accept the host name "${host.slice(0, 100)}"; ${remedy}`);
}

/**
 * Whether the host name can exist only in private networks, which means that an outside attacker cannot make it resolve to this
 * broker.
 */
export function isPrivateName({ headers }: IncomingMessage): boolean {
  const host = nameIn(headers.host ?? '');
  return host !== '' && (!host.includes('.') || privateNames.test(host));
}

/** Suffixes reserved by RFC 6761, 6762, 8375 and ICANN, and for Kubernetes services. */
const privateNames = /\.(test|local|internal|home\.arpa|svc)\.?$/;

export function expectOwnPage(request: IncomingMessage, { publicUrl }: Pick<OwnNames, 'publicUrl'>): void {
  const { origin, host } = request.headers;
  const site = request.headers['sec-fetch-site'];
  const isForeign = site === 'cross-site' || site === 'same-site';
  const isOwn = origin === undefined || origin === publicUrl?.origin || hostIn(origin) === host?.toLowerCase();
  if (isForeign || !isOwn) throw new ApiError(403, 'BAD_REQUEST', 'cross-origin requests to this API are not allowed');
}

/** Strips the port and brackets from a Host header: `[::1]:9644` becomes `::1`. */
function nameIn(host: string): string {
  const match = /^(?:\[([^\]]*)\]|([^:]*))(?::\d+)?$/.exec(host.toLowerCase());
  return match?.[1] ?? match?.[2] ?? '';
}

function hostIn(origin: string): string {
  return URL.canParse(origin) ? new URL(origin).host : '';
}
