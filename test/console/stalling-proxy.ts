/** A TCP proxy that makes a broker look like a paused process: connections stay open, and data waits until it resumes. */
import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { pipeline } from 'node:stream';

export class StallingProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isStalled = false;

  constructor(targetPort: number) {
    this.#server = createServer({ noDelay: true }, (near) => {
      const far = connect({ host: '127.0.0.1', port: targetPort, noDelay: true });
      for (const socket of [near, far]) {
        this.#sockets.add(socket.on('close', () => this.#sockets.delete(socket)));
        if (this.#isStalled) socket.cork();
      }
      pipeline(near, far, near, () => far.destroy());
    });
  }

  /** Returns the proxy's URL. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  stall(): void {
    this.#isStalled = true;
    for (const socket of this.#sockets) socket.cork();
  }

  resume(): void {
    this.#isStalled = false;
    for (const socket of this.#sockets) socket.uncork();
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}
