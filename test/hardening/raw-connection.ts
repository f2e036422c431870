/**
 * A low-level Kafka connection for tests. It sends arbitrary bytes, and receives whole response frames or the connection's end.
 *
 * It never retries or interprets responses, so a test controls exactly what is sent. Every wait has a timeout.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import {
  apiDefinitions,
  decodeBody,
  encodeRequestFrame,
  Reader,
  readResponseHeader,
  type MessageSchema,
  type RequestHeader,
} from '@jackdaw/protocol';

/** The default timeout for a response or a close. It is generous because the machine may be busy. */
export const defaultTimeoutMs = 20_000;

export interface RawRequest<B, D, R> {
  readonly request: MessageSchema<B, D>;
  readonly response: MessageSchema<R>;
  readonly version: number;
  readonly body: D;
  readonly clientId?: string | null;
  readonly timeoutMs?: number;
}

export class RawConnection {
  readonly #socket: Socket;
  #received: Buffer[] = [];
  #receivedBytes = 0;
  #totalBytes = 0;
  #isEnded = false;
  #correlationId = 1_000;
  #wake: (() => void) | null = null;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => {
      this.#received.push(chunk);
      this.#receivedBytes += chunk.length;
      this.#totalBytes += chunk.length;
      this.#wake?.();
    });
    // Treat a reset like any other close. A 'close' event follows it.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.#isEnded = true;
      this.#wake?.();
    });
  }

  /** Opens a connection. `from` is the local address, which the OS chooses by default. */
  static async open(port: number, host = '127.0.0.1', from?: string): Promise<RawConnection> {
    const socket = connect({ port, host, ...(from !== undefined && { localAddress: from }) });
    await once(socket, 'connect');
    return new RawConnection(socket);
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** The total number of bytes received. */
  get totalBytes(): number {
    return this.#totalBytes;
  }

  send(...chunks: readonly Uint8Array[]): void {
    for (const chunk of chunks) this.#socket.write(chunk);
  }

  /** Half-closes the connection: it sends no more, but keeps reading. */
  finish(): void {
    this.#socket.end();
  }

  /** Stops reading, so that the broker's send buffer fills up. */
  stall(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Returns the next response frame without its length prefix, or null if the connection closes first. */
  async nextFrame(timeoutMs = defaultTimeoutMs): Promise<Buffer | null> {
    const deadline = performance.now() + timeoutMs;
    for (;;) {
      const frame = this.#takeFrame();
      if (frame !== null) return frame;
      if (this.#isEnded) return null;
      await this.#waitUntil(deadline, `a response within ${timeoutMs} ms`);
    }
  }

  /** Waits until the connection closes, discarding any responses. */
  async whenEnded(timeoutMs = defaultTimeoutMs): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    while (!this.#isEnded) {
      this.#received = [];
      this.#receivedBytes = 0;
      await this.#waitUntil(deadline, `the end of the connection within ${timeoutMs} ms`);
    }
  }

  /** Sends a well-formed request and returns its decoded response. */
  async request<B, D, R>(options: RawRequest<B, D, R>): Promise<R> {
    const header = this.#header(options);
    this.send(...encodeRequestFrame({ schema: options.request, header, body: options.body }));
    const frame = await this.nextFrame(options.timeoutMs);
    if (frame === null) throw new Error(`the connection ended instead of an answer to ${options.request.name}`);
    return this.decode(frame, { ...options, correlationId: header.correlationId });
  }

  /** Decodes a response. Throws unless it has the given correlation id. */
  decode<R>(
    frame: Buffer,
    { response, version, correlationId }: { response: MessageSchema<R>; version: number; correlationId: number },
  ): R {
    const reader = new Reader(frame);
    const receivedId = readResponseHeader(reader, response.key ?? -1, version);
    if (receivedId !== correlationId) throw new Error(`the response is to request ${receivedId}, not ${correlationId}`);
    return decodeBody(response, version, reader);
  }

  close(): void {
    this.#socket.destroy();
  }

  #header({
    request,
    version,
    clientId = 'hardening',
  }: Pick<RawRequest<never, never, never>, 'version' | 'clientId'> & {
    request: { readonly key: number | null };
  }): RequestHeader {
    return { apiKey: request.key ?? -1, apiVersion: version, correlationId: ++this.#correlationId, clientId };
  }

  #takeFrame(): Buffer | null {
    if (this.#receivedBytes < 4) return null;
    // Joining the chunks of an incomplete frame each time would take quadratic time.
    const [first] = this.#received as [Buffer];
    if (first.length >= 4 && this.#receivedBytes < 4 + first.readInt32BE(0)) return null;
    const all = this.#received.length === 1 ? first : Buffer.concat(this.#received);
    this.#received = [all];
    const end = 4 + all.readInt32BE(0);
    if (all.length < end) return null;
    this.#received = end < all.length ? [all.subarray(end)] : [];
    this.#receivedBytes = all.length - end;
    return all.subarray(4, end);
  }

  async #waitUntil(deadline: number, what: string): Promise<void> {
    const leftMs = deadline - performance.now();
    if (leftMs <= 0) throw new Error(`waited in vain for ${what}`);
    let timer: NodeJS.Timeout | undefined;
    await new Promise<void>((resolve) => {
      this.#wake = resolve;
      timer = setTimeout(resolve, leftMs);
    });
    clearTimeout(timer);
    this.#wake = null;
  }
}

/** Concatenates arbitrary header and body bytes into a length-prefixed frame. */
export function frameOf(...parts: readonly Uint8Array[]): Buffer {
  const size = parts.reduce((sum, part) => sum + part.length, 0);
  const length = Buffer.alloc(4);
  length.writeInt32BE(size);
  return Buffer.concat([length, ...parts]);
}

/** Encodes a request header with a null client id, in version 1, or version 2 if `isFlexible`. */
export function headerBytes(header: { apiKey: number; apiVersion: number; correlationId: number }, isFlexible = false): Buffer {
  const bytes = Buffer.alloc(isFlexible ? 11 : 10);
  bytes.writeInt16BE(header.apiKey, 0);
  bytes.writeInt16BE(header.apiVersion, 2);
  bytes.writeInt32BE(header.correlationId, 4);
  bytes.writeInt16BE(-1, 8);
  return bytes;
}

/** Returns the supported version range of an API. Throws for an unknown API key. */
export function versionsOf(apiKey: number): readonly [first: number, last: number] {
  const definition = apiDefinitions.get(apiKey);
  if (definition === undefined) throw new RangeError(`no API ${apiKey}`);
  return [definition.minVersion, definition.maxVersion];
}
