/**
 * Opens HTTP requests, directly or through a proxy. A request that has a proxy never falls back to a direct connection.
 *
 * HTTPS goes through a CONNECT tunnel, inside which the destination is verified with the request's own TLS options. Plain HTTP is
 * sent to the proxy with an absolute URL, because proxies commonly allow tunnels only to port 443.
 */
import { Agent as HttpAgent, request as httpRequest, type AgentOptions, type ClientRequest } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest, type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect, type ConnectionOptions } from 'node:tls';
import { portOf, proxyFor, proxyIn, proxyKey, withoutBrackets, type HttpProxy } from './proxy-setting.ts';

export interface OutgoingRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly proxy: HttpProxy | undefined;
  /** The TLS options for the destination. They never apply to the proxy. */
  readonly tls?: ConnectionOptions | undefined;
  /** An agent from {@link newAgent} for the same destination and proxy, or false for a connection of the request's own. */
  readonly agent?: HttpAgent | false | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The time without traffic after which the request emits `timeout`. */
  readonly timeoutMs?: number | undefined;
}

const defaultTunnelTimeoutMs = 30_000;
/** Firewalls such as AWS WAF reject a request without a User-Agent, and Node.js adds none. */
const defaultHeaders = { 'user-agent': 'jackdaw' };

export function openRequest(url: URL, request: OutgoingRequest): ClientRequest {
  const { method, tls, agent, signal, timeoutMs: timeout } = request;
  const headers = { ...defaultHeaders, ...request.headers };
  const proxy = proxyFor(url, request.proxy);
  const options = { method, headers, agent, signal, timeout };
  if (proxy === null) return (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, { ...tls, ...options });
  if (url.protocol === 'https:') {
    const tunnels = agent || withTunnels(new HttpsAgent(), url, new URL(proxy), { signal, timeout });
    return httpsRequest(url, { ...tls, ...options, agent: tunnels });
  }
  // Forbid caching, because the proxy could otherwise serve an outdated object or key set.
  const forwarded = { ...headers, 'cache-control': 'no-cache, no-store', connection: 'close', host: url.host };
  const path = url.origin + url.pathname + url.search;
  const sent = requestToProxy(new URL(proxy), { ...options, path, headers: forwarded });
  // tinyproxy closes the connection after each response without announcing it, which would break the next request.
  sent.shouldKeepAlive = false;
  return sent;
}

/**
 * Creates a pool of connections to one destination. A tunnel counts towards `maxSockets` only once the proxy has accepted it.
 * `closed` aborts the tunnels that the proxy has not accepted yet.
 */
export function newAgent(url: URL, setting: HttpProxy | undefined, options: AgentOptions, closed: AbortSignal): HttpAgent {
  const proxy = proxyFor(url, setting);
  if (url.protocol === 'http:')
    return proxy !== null && /^https:/i.test(proxy) ? new HttpsAgent(options) : new HttpAgent(options);
  const agent = new HttpsAgent(options);
  return proxy === null ? agent : withTunnels(agent, url, new URL(proxy), { signal: closed });
}

/**
 * Returns the end of the message for a connection error. It names the proxy, or suggests the setting if the environment has a
 * proxy that is not used. Otherwise it is empty.
 */
export function routeNoteOf(url: URL, setting: HttpProxy | undefined, env = process.env): string {
  const proxy = proxyFor(url, setting);
  if (proxy !== null) return ` (through the proxy ${new URL(proxy).host})`;
  if (setting !== undefined || proxyFor(url, proxyIn(env)) === null) return '';
  return ` (${url.protocol === 'https:' ? 'HTTPS' : 'HTTP'}_PROXY is set, but is used only with ${proxyKey}=env)`;
}

/** Makes the agent open its connections to `url` through the proxy. */
function withTunnels(agent: HttpsAgent, url: URL, proxy: URL, limits: Pick<RequestOptions, 'signal' | 'timeout'>): HttpsAgent {
  const { signal, timeout = defaultTunnelTimeoutMs } = limits;
  const target = `${url.hostname}:${portOf(url)}`;
  const createConnection = (tls: ConnectionOptions, done: (error: Error | null, socket?: Duplex) => void): void => {
    const options = {
      method: 'CONNECT',
      path: target,
      headers: { ...defaultHeaders, host: target },
      agent: false,
      signal,
      timeout,
    };
    const tunnel = requestToProxy(proxy, options);
    tunnel.on('timeout', () => tunnel.destroy(new Error(`the proxy did not respond within ${timeout} ms`)));
    tunnel.on('error', done);
    tunnel.on('connect', ({ statusCode = 0 }, socket) => {
      socket.setTimeout(0);
      try {
        if (statusCode >= 200 && statusCode < 300) return done(null, connect({ ...tls, socket }));
        const remedy = statusCode === 407 || statusCode === 401 ? "; check the user name and password in the proxy's URL" : '';
        throw new Error(`the proxy rejected the connection to ${target} with status ${statusCode}${remedy}`);
      } catch (error) {
        // `connect` throws too, for TLS options that are invalid.
        socket.destroy();
        done(error as Error);
      }
    });
    tunnel.end();
  };
  return Object.assign(agent, { createConnection });
}

function requestToProxy(proxy: URL, options: Omit<RequestOptions, 'headers'> & Pick<OutgoingRequest, 'headers'>): ClientRequest {
  const login = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`)).toString('base64');
  const host = withoutBrackets(proxy.hostname);
  return (proxy.protocol === 'https:' ? httpsRequest : httpRequest)({
    ...options,
    host,
    port: portOf(proxy),
    // Node.js would otherwise verify the proxy's certificate against the Host header, which names the destination.
    servername: isIP(host) === 0 ? host : '',
    headers: { ...options.headers, ...(proxy.username !== '' && { 'proxy-authorization': `Basic ${login}` }) },
  });
}
