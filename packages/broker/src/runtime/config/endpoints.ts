/**
 * Parses `listeners`, `advertised.listeners`, `listener.security.protocol.map` and `controller.quorum.voters`. Only the syntax
 * is checked here; `network-config.ts` checks them against each other.
 */

export interface Endpoint {
  /** The listener name, normalized to uppercase as in Kafka. */
  readonly name: string;
  /** Empty means all interfaces. An IPv6 address is stored without brackets. */
  readonly host: string;
  readonly port: number;
}

export interface VoterConfig {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL';

export function isSecurityProtocol(text: string): text is SecurityProtocol {
  return ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'].includes(text);
}

export type Parsed<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: string };

const wildcardHosts: ReadonlySet<string> = new Set(['', '0.0.0.0', '::', '0:0:0:0:0:0:0:0', '[::]']);

/** Whether a listener on this host binds all interfaces. */
export function isWildcardHost(host: string): boolean {
  return wildcardHosts.has(host);
}

export function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127\.\d+\.\d+\.\d+$/.test(host);
}

export function parseEndpoints(texts: readonly string[]): Parsed<Endpoint[]> {
  const endpoints: Endpoint[] = [];
  for (const text of texts) {
    const match = /^([A-Za-z0-9_.-]+):\/\/(.*)$/.exec(text);
    if (match === null) return { ok: false, error: `"${text}" is not of the form NAME://host:port` };
    const address = parseAddress(match[2] ?? '', { minPort: 0 });
    if (!address.ok) return { ok: false, error: `"${text}": ${address.error}` };
    const name = (match[1] ?? '').toUpperCase();
    if (endpoints.some((endpoint) => endpoint.name === name)) {
      return { ok: false, error: `duplicate listener ${name}; each listener needs a unique name` };
    }
    endpoints.push({ name, ...address.value });
  }
  return { ok: true, value: endpoints };
}

export function parseVoters(texts: readonly string[]): Parsed<VoterConfig[]> {
  const voters: VoterConfig[] = [];
  for (const text of texts) {
    const match = /^(\d{1,10})@(.*)$/.exec(text);
    if (match === null) return { ok: false, error: `"${text}" is not of the form id@host:port` };
    const address = parseAddress(match[2] ?? '', { minPort: 1 });
    if (!address.ok) return { ok: false, error: `"${text}": ${address.error}` };
    const id = Number(match[1]);
    if (id > 2 ** 31 - 1) return { ok: false, error: `"${text}": the id must be at most 2147483647` };
    // Compose files for a single Kafka node often name it by a wildcard address, which Java connects to locally.
    if (texts.length === 1 && isWildcardHost(address.value.host))
      return { ok: true, value: [{ id, host: 'localhost', port: address.value.port }] };
    if (isWildcardHost(address.value.host)) {
      return {
        ok: false,
        error: `"${text}": other brokers cannot connect to "${address.value.host}"; specify a host name or address`,
      };
    }
    if (voters.some((voter) => voter.id === id)) return { ok: false, error: `duplicate id ${id}` };
    const { host, port } = address.value;
    if (voters.some((voter) => voter.host === host && voter.port === port)) {
      return { ok: false, error: `duplicate address ${host}:${port}` };
    }
    voters.push({ id, host, port });
  }
  return { ok: true, value: voters };
}

/** Parses `NAME:PROTOCOL,…` into a map with uppercase names and protocols. */
export function parseProtocolMap(text: string): Parsed<Map<string, string>> {
  const map = new Map<string, string>();
  for (const item of text.split(',').map((part) => part.trim())) {
    if (item === '') continue;
    const match = /^([A-Za-z0-9_.-]+):([A-Za-z_]+)$/.exec(item);
    if (match === null) return { ok: false, error: `"${item}" is not of the form NAME:PROTOCOL` };
    map.set((match[1] ?? '').toUpperCase(), (match[2] ?? '').toUpperCase());
  }
  return { ok: true, value: map };
}

export function parseAddress(text: string, limits: { readonly minPort: number }): Parsed<{ host: string; port: number }> {
  const match = /^(?:\[([0-9A-Fa-f:.%]+)\]|([A-Za-z0-9._-]*)):(\d{1,5})$/.exec(text);
  if (match === null) {
    const hint = /:.*:/.test(text) && !text.startsWith('[') ? ' (an IPv6 address goes in brackets: [::1]:9092)' : '';
    return { ok: false, error: `"${text}" is not of the form host:port${hint}` };
  }
  const port = Number(match[3]);
  if (port < limits.minPort || port > 65_535) {
    return { ok: false, error: `the port ${port} is not between ${limits.minPort} and 65535` };
  }
  return { ok: true, value: { host: match[1] ?? match[2] ?? '', port } };
}

/** Formats an address as `host:port`, with brackets around an IPv6 host. */
export function addressText(address: { readonly host: string; readonly port: number }): string {
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`;
}
