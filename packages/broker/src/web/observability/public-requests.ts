/**
 * Recognizes the requests that reach the admin port through the console's public address, so that they get no metrics.
 *
 * This relies on the proxy's headers. `jackdaw.console.port` does not, and is the way to publish the console through any proxy.
 */
import type { IncomingMessage } from 'node:http';
import { isHttpLoginRequired } from '../../core/security/http-login.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';

export type RequestFilter = (request: Pick<IncomingMessage, 'headers'>) => boolean;

const proxyHeaders = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip'];

export function publicRequests({ view, listeners, admin }: Pick<BrokerConfig, 'view' | 'listeners' | 'admin'>): RequestFilter {
  const text = view.string('jackdaw.console.url');
  // A console without a login shows everyone more than the metrics do.
  if (text === null || view.boolean('jackdaw.console.public.metrics') || !isHttpLoginRequired(view, listeners))
    return () => false;
  const url = new URL(text);
  // The URL may be the admin port's own address, which scrapers use too.
  const mayBeDirect = Number(url.port) === admin?.port || isLoopbackHost(url.hostname);
  return ({ headers }) => {
    const hosts = [headers.host ?? '', ...String(headers['x-forwarded-host'] ?? '').split(',')]
      .map((host) => `${url.protocol}//${host.trim()}`)
      .flatMap((origin) => (URL.canParse(origin) ? [new URL(origin)] : []))
      .filter(({ hostname }) => hostname.replace(/\.$/, '') === url.hostname);
    // A proxy routes by the name alone. Without one, another port means that the client has connected to this machine directly.
    if (isProxied({ headers })) return hosts.length > 0;
    return !mayBeDirect && hosts.some(({ port }) => port === url.port);
  };
}

export function isProxied({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return proxyHeaders.some((name) => name in headers);
}
