/**
 * Derives the URLs of a development cluster's console, admin server and schema registry from its ports and `--set` overrides.
 */
import type { DevState } from './state-format.ts';

export interface AdminAddress {
  /** The URL of the admin server, which serves metrics and health checks. */
  readonly admin: string;
  /** The console's URL, or null if the console is disabled. */
  readonly console: string | null;
}

/** Returns the URL of the first broker's schema registry, or null if it has none. */
export function registryAddress({ brokers: [broker], sets }: DevState): string | null {
  const valueOf = (key: string): string | undefined =>
    sets
      .findLast((set) => set.startsWith(`${key}=`))
      ?.slice(key.length + 1)
      .replaceAll('{id}', String(broker?.id));
  const port = Number(valueOf('schema.registry.port') ?? broker?.registryPort ?? -1);
  const protocol = valueOf('schema.registry.security.protocol')?.toUpperCase() === 'SSL' ? 'https' : 'http';
  return port > 0 ? `${protocol}://127.0.0.1:${port}` : null;
}

/** Returns the first broker's admin and console URLs, or null if its admin port is disabled. */
export function adminAddress({ brokers, sets }: DevState): AdminAddress | null {
  const [broker] = brokers;
  const valueOf = (key: string): string | undefined =>
    sets
      .findLast((set) => set.startsWith(`${key}=`))
      ?.slice(key.length + 1)
      .replaceAll('{id}', String(broker?.id));
  if (broker === undefined || valueOf('admin.port')?.startsWith('-') === true) return null;
  const protocol = valueOf('admin.security.protocol')?.toUpperCase() === 'SSL' ? 'https' : 'http';
  const host = valueOf('admin.host') ?? '';
  // A server bound to a specific address is reachable only there. Wildcard and localhost binds are reachable at 127.0.0.1.
  const isOne = !['', '0.0.0.0', '::', 'localhost'].includes(host);
  const shown = isOne ? (host.includes(':') ? `[${host}]` : host) : '127.0.0.1';
  const admin = `${protocol}://${shown}:${broker.adminPort}/`;
  return { admin, console: valueOf('jackdaw.console') === 'off' ? null : (valueOf('jackdaw.console.url') ?? admin) };
}
