/**
 * A test client for the console's API. It sends requests as a page would, and reads event streams incrementally.
 */
import { request } from 'node:http';
import type { TestCluster } from '@jackdaw/testing';

export interface ApiResponse<Body> {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly text: string;
  readonly body: Body;
}

export interface ApiRequest {
  readonly method?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export class ApiClient {
  readonly port: number;
  cookie = '';

  constructor(port: number) {
    this.port = port;
  }

  static of(cluster: TestCluster, brokerId = 1): ApiClient {
    return new ApiClient(cluster.broker(brokerId).broker?.adminPort ?? 0);
  }

  /** Sends a request to any path on the admin port. */
  request<Body>(path: string, { method = 'GET', body, headers = {} }: ApiRequest = {}): Promise<ApiResponse<Body>> {
    const write = method === 'GET' || method === 'HEAD' ? {} : { 'x-jackdaw-console': '1' };
    const cookie = this.cookie === '' ? {} : { cookie: this.cookie };
    const sentText = typeof body === 'string' ? body : JSON.stringify(body);
    // Node sets neither Content-Length nor Transfer-Encoding for a DELETE body.
    const length = sentText === undefined ? {} : { 'content-length': String(Buffer.byteLength(sentText)) };
    return new Promise((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port: this.port,
        path,
        method,
        headers: { ...write, ...cookie, ...length, ...headers },
      };
      const sent = request(options, (response) => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', reject);
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          const isJson = String(response.headers['content-type']).startsWith('application/json') && text !== '';
          const responseBody = isJson ? (JSON.parse(text) as Body) : (undefined as Body);
          resolve({ status: response.statusCode ?? 0, headers: response.headers, text, body: responseBody });
        });
      });
      sent.on('error', reject);
      sent.end(sentText);
    });
  }

  /** Sends a GET request that must succeed, and returns its body. */
  async get<Body>(path: string): Promise<Body> {
    return expectOk(path, await this.request<Body>(`/api/v1${path}`));
  }

  async send<Body>(method: string, path: string, body?: unknown): Promise<Body> {
    return expectOk(path, await this.request<Body>(`/api/v1${path}`, { method, body }));
  }

  /** Sends a request that is expected to fail, and returns its status and error code, such as `403 READ_ONLY`. */
  async errorOf(method: string, path: string, body?: unknown): Promise<string> {
    const { status, body: responseBody } = await this.request<{ error?: { code: string } }>(`/api/v1${path}`, { method, body });
    return `${status} ${responseBody.error?.code}`;
  }

  async logIn(user: string, password: string): Promise<number> {
    const { status, headers } = await this.request('/api/v1/session', { method: 'POST', body: { user, password } });
    this.cookie = headers['set-cookie']?.[0]?.split(';', 1)[0] ?? '';
    return status;
  }

  /** Opens an event stream and collects its events until it is closed. */
  events(path: string): Promise<EventReader> {
    return new Promise((resolve, reject) => {
      const headers = this.cookie === '' ? {} : { cookie: this.cookie };
      const sent = request({ host: '127.0.0.1', port: this.port, path: `/api/v1${path}`, headers }, (response) => {
        const reader = new EventReader(() => sent.destroy());
        response.on('data', (chunk: Buffer) => reader.push(chunk.toString()));
        response.on('error', () => undefined);
        response.on('close', () => (reader.isOver = true));
        if (response.statusCode === 200) resolve(reader);
        else reject(new Error(`${path}: status ${response.statusCode}`));
      });
      sent.on('error', reject);
      sent.end();
    });
  }
}

export class EventReader {
  readonly events: { readonly event: string; readonly data: unknown }[] = [];
  readonly close: () => void;
  /** True once either side has closed the stream. */
  isOver = false;
  #text = '';

  constructor(close: () => void) {
    this.close = close;
  }

  push(text: string): void {
    const parts = (this.#text + text).split('\n\n');
    this.#text = parts.pop() ?? '';
    for (const part of parts) {
      const match = /^event: (\w+)\ndata: (.*)$/.exec(part);
      if (match !== null) this.events.push({ event: match[1] ?? '', data: JSON.parse(match[2] ?? 'null') as unknown });
    }
  }

  of<Data>(event: string): Data[] {
    return this.events.filter((one) => one.event === event).map(({ data }) => data as Data);
  }
}

function expectOk<Body>(path: string, { status, text, body }: ApiResponse<Body>): Body {
  if (status !== 200) throw new Error(`${path}: ${status} ${text}`);
  return body;
}
