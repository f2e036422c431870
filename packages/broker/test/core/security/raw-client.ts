/** A low-level client for authentication tests. It can send any request at any time and exposes the raw responses. */
import { Buffer } from 'node:buffer';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions } from 'node:tls';
import { decodeBody, encodeRequestFrame, Reader, readResponseHeader, type MessageSchema } from '@jackdaw/protocol';

export interface RawRequest<D> {
  readonly schema: MessageSchema<unknown, D>;
  readonly version: number;
  readonly body: D;
  readonly clientId?: string;
}

export class RawClient {
  readonly #socket: Socket;
  #received = Buffer.alloc(0);
  #isClosed = false;
  #sent = 0;
  #wake: () => void = () => undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on('data', (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk]);
      this.#wake();
    });
    // A disconnect is an expected outcome here, and 'close' follows.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#isClosed = true;
      this.#wake();
    });
  }

  static async open(port: number, tls: ConnectionOptions | null = null): Promise<RawClient> {
    const socket = tls === null ? connect(port, '127.0.0.1') : connectTls({ port, host: '127.0.0.1', ...tls });
    await once(socket, tls === null ? 'connect' : 'secureConnect');
    return new RawClient(socket);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  sendBytes(bytes: Uint8Array): void {
    this.#socket.write(bytes);
  }

  send<D>({ schema, version, body, clientId = 'raw' }: RawRequest<D>): void {
    const header = { apiKey: schema.key ?? -1, apiVersion: version, correlationId: this.#sent++, clientId };
    for (const chunk of encodeRequestFrame({ schema, header, body })) this.#socket.write(chunk);
  }

  /** Returns the next response frame without its length prefix, or null if the connection has closed. */
  async nextFrame(): Promise<Buffer | null> {
    for (;;) {
      const end = this.#received.length < 4 ? Number.POSITIVE_INFINITY : 4 + this.#received.readInt32BE(0);
      if (this.#received.length >= end) {
        const frame = this.#received.subarray(4, end);
        this.#received = this.#received.subarray(end);
        return frame;
      }
      if (this.#isClosed) return null;
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }

  async next<B>(schema: MessageSchema<B>, version: number): Promise<B | null> {
    const frame = await this.nextFrame();
    if (frame === null) return null;
    const reader = new Reader(frame);
    readResponseHeader(reader, schema.key ?? -1, version);
    return decodeBody(schema, version, reader);
  }

  /** Returns all remaining bytes once the connection closes. */
  async rest(): Promise<Buffer> {
    while (!this.#isClosed) await new Promise<void>((resolve) => (this.#wake = resolve));
    return this.#received;
  }

  close(): void {
    this.#socket.destroy();
  }
}
