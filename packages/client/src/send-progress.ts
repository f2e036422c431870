/**
 * Distinguishes a client that reads slowly from one that does not read at all.
 *
 * Linux buffers megabytes of data for a socket, and accepts more only once a third of the buffer is free. A slow client can
 * therefore read for a minute before Node sees a write make progress. The kernel's socket table shows the progress sooner.
 */
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import type { Clock } from '@jackdaw/base';

const socketTables = ['/proc/self/net/tcp', '/proc/self/net/tcp6'];
/** Matches an established connection with a non-empty send queue, capturing its local port, remote port and queue size. */
const sendingSocket = /:([\dA-F]{4}) [\dA-F]+:([\dA-F]{4}) 01 (?!0{8})([\dA-F]{8}):/g;
const maxTableAgeMs = 900;

export class SendProgress {
  readonly #clock: Clock;
  #table: { readonly readMs: number; readonly queues: Promise<Map<string, number>> } | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns a value that changes whenever the client has received more data. */
  async markOf(socket: Socket): Promise<string> {
    const readMs = this.#clock.monotonicMs();
    if (this.#table === null || readMs - this.#table.readMs > maxTableAgeMs) this.#table = { readMs, queues: readSendQueues() };
    const inKernel = (await this.#table.queues).get(`${socket.localPort}/${socket.remotePort}`);
    // Read Node's internal counters, because the socket's public ones change only when a whole write has completed.
    const { _handle: handle } = socket as {
      readonly _handle?: Partial<Record<'bytesWritten' | 'writeQueueSize', number>> | null;
    };
    return `${handle?.writeQueueSize}/${handle?.bytesWritten}/${inKernel}`;
  }
}

/**
 * Reads the unacknowledged bytes per "local port/remote port" from Linux's socket table. The result is empty on other
 * platforms. Connections with the same port pair are summed.
 */
async function readSendQueues(): Promise<Map<string, number>> {
  const queues = new Map<string, number>();
  for (const path of socketTables) {
    const table = await readFile(path, 'latin1').catch(() => '');
    for (const [, localPort = '', remotePort = '', bytes = ''] of table.matchAll(sendingSocket)) {
      const key = `${Number.parseInt(localPort, 16)}/${Number.parseInt(remotePort, 16)}`;
      queues.set(key, (queues.get(key) ?? 0) + Number.parseInt(bytes, 16));
    }
  }
  return queues;
}
