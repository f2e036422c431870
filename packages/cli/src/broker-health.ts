/**
 * Queries the admin servers on a host (`/health/ready`) to find out why its brokers are not serving clients.
 *
 * A broker that is waiting for its peers closes every client connection, which looks like a listener that expects TLS. Its
 * admin server is already up, on port 9644 or one of the following ports. Unreachable admin servers are ignored.
 */
const firstAdminPort = 9644;
const adminPorts = 10;
const timeoutMs = 1_000;

export interface BrokerHealth {
  readonly adminPort: number;
  readonly reasons: readonly string[];
}

/** Returns the brokers that are not ready, with their reasons. `given` is an extra admin port from the environment. */
export async function unreadyBrokers(host: string, given: number | undefined): Promise<BrokerHealth[]> {
  const ports = new Set(Array.from({ length: adminPorts }, (_unused, i) => firstAdminPort + i));
  if (given !== undefined) ports.add(given);
  const found = await Promise.all([...ports].map((port) => fetchHealth(host, port)));
  return found.filter((health) => health !== undefined);
}

async function fetchHealth(host: string, adminPort: number): Promise<BrokerHealth | undefined> {
  try {
    const address = host.includes(':') ? `[${host}]` : host;
    const response = await fetch(`http://${address}:${adminPort}/health/ready`, {
      redirect: 'error',
      signal: AbortSignal.timeout(timeoutMs),
    });
    const body: unknown = response.status === 503 ? await response.json() : undefined;
    const reasons: unknown = typeof body === 'object' && body !== null ? Reflect.get(body, 'reasons') : undefined;
    if (!Array.isArray(reasons)) return undefined;
    return { adminPort, reasons: reasons.filter((reason) => typeof reason === 'string') };
  } catch {
    // Nothing listens on this port, or the listener is not a broker.
    return undefined;
  }
}
