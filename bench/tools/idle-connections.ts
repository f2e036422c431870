/**
 * Holds many mostly idle client connections. Each has negotiated API versions, and can optionally send one request per second.
 */
import { Connection, resolveOptions, apis } from '@jackdaw/client';

const openAtOnce = 100;

export class IdleConnections {
  readonly #open: Connection[] = [];
  #requestTimer: NodeJS.Timeout | undefined;
  #turn = 0;

  /** Opens `count` additional connections. */
  async open(address: { host: string; port: number }, count: number): Promise<void> {
    const options = resolveOptions({ bootstrapServers: `${address.host}:${address.port}`, requestTimeoutMs: 60_000 });
    for (let opened = 0; opened < count; opened += openAtOnce) {
      const some = Array.from({ length: Math.min(openAtOnce, count - opened) }, () => Connection.open(address, options));
      this.#open.push(...(await Promise.all(some)));
    }
  }

  get count(): number {
    return this.#open.length;
  }

  /** Makes each connection send one ApiVersions request per second, evenly staggered. */
  startPeriodicRequests(): void {
    const ticksPerSecond = 50;
    this.#requestTimer = setInterval(() => {
      for (let i = 0; i < this.#open.length / ticksPerSecond; i++) {
        const connection = this.#open[this.#turn++ % this.#open.length];
        connection?.call(apis.apiVersions, { clientSoftwareName: 'bench', clientSoftwareVersion: '1' }).catch(() => undefined);
      }
    }, 1_000 / ticksPerSecond);
  }

  close(): void {
    clearInterval(this.#requestTimer);
    for (const connection of this.#open) connection.close();
    this.#open.length = 0;
  }
}
