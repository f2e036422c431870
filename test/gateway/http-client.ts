/** A minimal test client for a broker's API port, with support for event streams. */
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { TestCluster } from '@jackdaw/testing';

export const jsonRecords = 'application/vnd.kafka.json.v2+json';
export const binaryRecords = 'application/vnd.kafka.binary.v2+json';
export const plainJson = 'application/json';

export interface Reply {
  readonly status: number;
  readonly text: string;
  /** The parsed body, if it is JSON. */
  readonly json: unknown;
  readonly headers: IncomingMessage['headers'];
}

export interface RequestOptions {
  readonly body?: string | Buffer;
  readonly type?: string;
  readonly accept?: string;
  readonly headers?: OutgoingHttpHeaders;
}

export interface ServerEvent {
  readonly id: string;
  readonly data: { readonly partition: number; readonly offset: number; readonly key: unknown; readonly value: unknown };
}

export class HttpClient {
  readonly #port: number;
  readonly #headers: OutgoingHttpHeaders;

  constructor(port: number, headers: OutgoingHttpHeaders = {}) {
    this.#port = port;
    this.#headers = headers;
  }

  static of(cluster: TestCluster, brokerId = 1, user?: string): HttpClient {
    const login = user === undefined ? {} : { authorization: `Basic ${Buffer.from(user).toString('base64')}` };
    return new HttpClient(cluster.broker(brokerId).broker?.registryPort ?? 0, login);
  }

  async request(method: string, path: string, options: RequestOptions = {}): Promise<Reply> {
    const response = await this.open(method, path, options);
    const chunks: Buffer[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) chunks.push(chunk);
    const text = Buffer.concat(chunks).toString();
    return { status: response.statusCode ?? 0, text, json: parsed(text), headers: response.headers };
  }

  /** Sends a request, and resolves as soon as the response headers arrive. */
  open(method: string, path: string, { body, type, accept, headers }: RequestOptions = {}): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const sent = request({
        host: '127.0.0.1',
        port: this.#port,
        method,
        path,
        agent: false,
        headers: {
          ...this.#headers,
          ...(type !== undefined && { 'content-type': type }),
          ...(accept !== undefined && { accept }),
          ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }),
          ...headers,
        },
      });
      sent.on('response', resolve).on('error', reject);
      sent.end(body);
    });
  }

  /** Sends a request that is expected to fail, and returns its status and error code, such as "404 40401". */
  async errorOf(method: string, path: string, options: RequestOptions = {}): Promise<string> {
    const { status, json } = await this.request(method, path, options);
    return `${status} ${(json as { error_code?: number } | undefined)?.error_code ?? ''}`;
  }

  /** Yields server-sent events until the connection closes for any reason. */
  async *events(path: string, headers: OutgoingHttpHeaders = {}): AsyncGenerator<ServerEvent, void> {
    const response = await this.open('GET', path, { headers });
    if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode}`);
    let text = '';
    try {
      for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
        text += chunk;
        const parts = text.split('\n\n');
        text = parts.pop() ?? '';
        for (const part of parts) {
          const [, id = '', data] = /^id: (.*)\ndata: (.*)$/.exec(part) ?? [];
          if (data !== undefined) yield { id, data: JSON.parse(data) as ServerEvent['data'] };
        }
      }
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ECONNRESET')) throw error;
    }
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return undefined;
  }
}
