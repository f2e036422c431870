/**
 * A connection to one broker. It negotiates API versions when it opens, and then pipelines requests.
 *
 * A broker responds in request order, so a request that times out would delay all later ones. A timeout therefore closes the
 * connection, and its owner opens a new one.
 */
import { asError, type Timer } from '@jackdaw/base';
import { ErrorCode, type ApiVersionsResponse } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import { ResponseDiscardedError } from './call-gate.ts';
import { expectSupportedLevel } from './cluster-level.ts';
import { ConnectionError, TimeoutError, UnsupportedError } from './errors.ts';
import { FrameDecoder } from './framing.ts';
import { formatAddress, type ResolvedOptions } from './options.ts';
import type { Address } from './platform.ts';
import type { BrokerSocket } from './platform.ts';
import { authenticate } from './sasl.ts';
import { openSocket } from './socket.ts';
import { softwareVersion } from './software-version.ts';
import {
  apiKeyOf,
  apiNameOf,
  correlationIdOf,
  decodeResponse,
  encodeRequest,
  newestVersionOf,
  type AnyApi,
  type Api,
} from './wire.ts';

/** The fraction of a SASL session's lifetime during which new requests are sent, leaving time for in-flight ones to finish. */
const usableSessionFraction = 0.8;
/** The maximum number of in-flight requests on one connection. */
export const maxPendingRequests = 10_000;

export interface CallOptions {
  /**
   * The response timeout. Defaults to the client's `requestTimeoutMs`. Once the response has begun to arrive, it limits only the
   * time without any data, so that a large response can cross a slow link.
   */
  readonly timeoutMs?: number;
  /** Caps the API version, even if both sides support a newer one. */
  readonly maxVersion?: number;
  /** The oldest API version that can express the request. With an older broker, the call fails with UnsupportedError. */
  readonly minVersion?: number;
  /**
   * Called with the response's size as soon as that is known. If it returns false, the response is neither buffered nor decoded,
   * and the call rejects with ResponseDiscardedError. The connection stays open.
   */
  readonly admit?: (bytes: number) => boolean;
  /** See `Cluster.probing`. */
  readonly isProbe?: boolean;
}

/** The range of versions that a broker supports for one API. */
export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

interface Pending {
  readonly resolve: (frame: Buffer) => void;
  readonly reject: (error: Error) => void;
  timer: Timer;
  /** The caller's callback that accepts or discards the response by its size. Cleared once it has been called. */
  admit: CallOptions['admit'];
}

interface OutgoingRequest<Draft> {
  readonly draft: Draft;
  readonly timeoutMs: number;
  readonly admit?: CallOptions['admit'];
  readonly isProbe?: boolean | undefined;
}

export class Connection {
  readonly address: string;
  readonly #socket: BrokerSocket;
  readonly #options: ResolvedOptions;
  readonly #pending = new Map<number, Pending>();
  readonly #frames: FrameDecoder;
  #nextCorrelationId = 1;
  /** The monotonic time at which the last part of an incomplete response arrived. */
  #partialFrameMs = 0;
  /** The monotonic time after which the SASL session is too close to expiry to use. Infinite if it never expires. */
  #reauthenticateAtMs = Number.POSITIVE_INFINITY;
  /** Keyed by API key. Empty until version negotiation completes. */
  #versions: ReadonlyMap<number, VersionRange> = new Map();
  /** True once the broker has responded to a request after version negotiation. */
  #hasServedRequest = false;
  #isRetired = false;
  #abandonTokenWait: (() => void) | undefined;
  /** The error that closed the connection. Set once. */
  #closedBy: Error | undefined;

  private constructor(socket: BrokerSocket, address: string, options: ResolvedOptions) {
    this.#socket = socket;
    this.address = address;
    this.#options = options;
    this.#frames = new FrameDecoder(address);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('error', (error: Error) =>
      this.#end(new ConnectionError(address, `${address}: ${error.message}${this.#securityHint()}`, { cause: error })),
    );
    socket.on('close', () => this.#end(new ConnectionError(address, `${address} closed the connection${this.#securityHint()}`)));
  }

  /**
   * Connects, negotiates versions and authenticates. Rejects with ConnectionError, KafkaError (SASL) or TimeoutError. Aborting
   * the signal rejects immediately, so that a hung broker cannot delay shutdown.
   */
  static async open(address: Address, options: ResolvedOptions, signal?: AbortSignal): Promise<Connection> {
    const socket = await openSocket(address, options, signal);
    const connection = new Connection(socket, formatAddress(address), options);
    const onAbort = (): void => connection.close();
    signal?.addEventListener('abort', onAbort, { once: true });
    try {
      const versions = await connection.#negotiate();
      connection.#expectBroker();
      if (options.rejectsOldClusters) expectSupportedLevel(connection.address, versions);
      await connection.#authenticate();
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    } finally {
      signal?.removeEventListener('abort', onAbort);
    }
  }

  get isClosed(): boolean {
    return this.#closedBy !== undefined;
  }

  /** True if the SASL session is about to expire (KIP-368). New requests should use a new connection. */
  get isSessionExpiring(): boolean {
    return this.#options.platform.clock.monotonicMs() > this.#reauthenticateAtMs;
  }

  /** Starts a new SASL session on this connection. No request may be sent until it resolves. A failure closes the connection. */
  async reauthenticate(): Promise<void> {
    try {
      await this.#authenticate();
    } catch {
      // The next request opens a new connection, which reports the error if it persists.
      this.close();
    }
  }

  /**
   * A secure listener gives no reason for closing a connection. Without TLS it does so at the first request, and without SASL at
   * the first one after ApiVersions. A broker at `max.connections` closes a new connection at once, also without a reason.
   */
  #securityHint(): string {
    const { tls, sasl, isPreauthenticated } = this.#options;
    if (this.#pending.size === 0 || isPreauthenticated) return '';
    if (this.#versions.size === 0) {
      const orTls = tls === undefined ? ', or the listener may require TLS, which this client does not use' : '';
      return `; the broker may be at its connection limit${orTls}`;
    }
    return sasl === undefined && !this.#hasServedRequest ? '; the listener may require SASL, which this client does not use' : '';
  }

  /** A controller's port, in Kafka and in Jackdaw, offers DescribeCluster but not Produce. */
  #expectBroker(): void {
    if (this.#versions.has(apiKeyOf(apis.produce)) || !this.#versions.has(apiKeyOf(apis.describeCluster))) return;
    throw new ConnectionError(this.address, `${this.address} is a controller port; use the address of a broker's Kafka listener`);
  }

  async #authenticate(): Promise<void> {
    const { sasl } = this.#options;
    if (sasl === undefined) return;
    const login = sasl.mechanism === 'OAUTHBEARER' ? { ...sasl, token: () => this.#waitForToken(sasl.token) } : sasl;
    const lifetimeMs = await authenticate(this, login);
    const nowMs = this.#options.platform.clock.monotonicMs();
    this.#reauthenticateAtMs = lifetimeMs > 0 ? nowMs + lifetimeMs * usableSessionFraction : Infinity;
  }

  /**
   * Gets a SASL token from the application's callback. That may never settle, so the wait ends after the request timeout or when
   * the connection closes.
   */
  #waitForToken(token: () => Promise<string>): Promise<string> {
    const { platform, requestTimeoutMs } = this.#options;
    const timer = platform.scheduler.setTimer(requestTimeoutMs, () => this.close());
    return new Promise<string>((resolve, reject) => {
      const message = `cannot log in to ${this.address}: the SASL token callback did not return in time`;
      this.#abandonTokenWait = () => reject(new ConnectionError(this.address, message));
      if (this.#closedBy === undefined) token().then(resolve, reject);
      else reject(this.#closedBy);
    }).finally(() => timer.cancel());
  }

  get pendingRequests(): number {
    return this.#pending.size;
  }

  /** The versions that the broker supports, by API key. */
  get versions(): ReadonlyMap<number, VersionRange> {
    return this.#versions;
  }

  /** Returns the highest version of the API that both sides support, if any. */
  versionFor(api: AnyApi, maxVersion = Infinity): number | undefined {
    const offered = this.#versions.get(apiKeyOf(api));
    if (offered === undefined) return undefined;
    const version = Math.min(offered.max, newestVersionOf(api), maxVersion);
    return version >= Math.max(offered.min, api.request.versions[0]) ? version : undefined;
  }

  /** Sends a request and waits for its response. */
  async call<Draft, Body>(api: Api<Draft, Body>, draft: Draft, options: CallOptions = {}): Promise<Body> {
    const version = this.#expectVersion(api, options);
    const { timeoutMs = this.#options.requestTimeoutMs, admit, isProbe } = options;
    const frame = await this.#exchange(api, version, { draft, timeoutMs, admit, isProbe });
    return decodeResponse(api, version, frame);
  }

  /**
   * Sends a request that has no response (Produce with acks=0). If the socket's buffer is full, returns a promise that resolves
   * once the request has left this process, so that a slow broker slows the sender down.
   */
  sendOnly<Draft>(api: Api<Draft, unknown>, draft: Draft, options: CallOptions = {}): Promise<void> | null {
    this.#write(api, this.#expectVersion(api, options), draft);
    if (this.#socket.writableNeedDrain !== true) return null;
    const { timeoutMs = this.#options.requestTimeoutMs } = options;
    const message = `${this.address} did not accept ${apiNameOf(api)} within ${timeoutMs} ms`;
    return new Promise((resolve, reject) => {
      const timer = this.#options.platform.scheduler.setTimer(timeoutMs, () => {
        this.#end(new ConnectionError(this.address, message));
        // A socket that is being closed would otherwise keep waiting to flush.
        this.#socket.destroy();
      });
      this.#socket.write(new Uint8Array(0), (error) => {
        timer.cancel();
        // Node reports no error for a write that `destroy` has cut short.
        if (!error && this.#socket.destroyed !== true) resolve();
        else reject(this.#closedBy ?? new ConnectionError(this.address, `${this.address}: ${error?.message}`, { cause: error }));
      });
    });
  }

  /** Closes the socket once all in-flight requests have completed. */
  closeWhenIdle(): void {
    this.#isRetired = true;
    if (this.#pending.size === 0) this.close();
  }

  /** Fails the in-flight requests, and closes the socket after flushing it. */
  close(): void {
    if (this.#closedBy === undefined) this.#socket.end(() => this.#socket.destroy());
    this.#end(new ConnectionError(this.address, `the connection to ${this.address} was closed`));
  }

  /** Fails the in-flight requests with this error, and destroys the socket. A silent broker would never let it flush. */
  abort(error: Error): void {
    this.#end(error);
  }

  #expectVersion(api: AnyApi, { minVersion = 0, maxVersion }: CallOptions): number {
    const version = this.versionFor(api, maxVersion);
    if (version !== undefined && version >= minVersion) return version;
    const offered = this.#versions.get(apiKeyOf(api));
    const range = offered === undefined ? 'does not support it' : `supports versions ${offered.min} to ${offered.max}`;
    throw new UnsupportedError(`${apiNameOf(api)}: the broker at ${this.address} ${range}`);
  }

  #write<Draft>(api: Api<Draft, unknown>, version: number, draft: Draft, isProbe?: boolean): number {
    if (this.#closedBy !== undefined) throw this.#closedBy;
    const correlationId = this.#nextCorrelationId;
    this.#nextCorrelationId = (correlationId + 1) & 0x7fff_ffff;
    const header = { apiKey: apiKeyOf(api), apiVersion: version, correlationId, clientId: this.#options.clientId, isProbe };
    const chunks = encodeRequest(api, header, draft);
    this.#socket.cork();
    for (const chunk of chunks) this.#socket.write(chunk);
    // Coalesce the requests of one event-loop turn into a single write. Fake timers can replace `queueMicrotask`.
    void Promise.resolve().then(() => this.#socket.uncork());
    return correlationId;
  }

  #exchange<Draft>(api: Api<Draft, unknown>, version: number, request: OutgoingRequest<Draft>): Promise<Buffer> {
    if (this.#pending.size >= maxPendingRequests) {
      return Promise.reject(
        new ConnectionError(this.address, `more than ${maxPendingRequests} requests are pending for ${this.address}`),
      );
    }
    return new Promise((resolve, reject) => {
      const correlationId = this.#write(api, version, request.draft, request.isProbe);
      const onTimeout = (): void => this.#onTimeout(api, correlationId, request.timeoutMs);
      const timer = this.#options.platform.scheduler.setTimer(request.timeoutMs, onTimeout);
      this.#pending.set(correlationId, { resolve, reject, timer, admit: request.admit });
    });
  }

  #onTimeout(api: AnyApi, correlationId: number, timeoutMs: number): void {
    const { clock, scheduler } = this.#options.platform;
    const [oldest] = this.#pending;
    const leftMs = this.#partialFrameMs + timeoutMs - clock.monotonicMs();
    if (oldest?.[0] === correlationId && this.#frames.hasPartialFrame && leftMs > 0) {
      oldest[1].timer = scheduler.setTimer(Math.ceil(leftMs), () => this.#onTimeout(api, correlationId, timeoutMs));
      return;
    }
    const name = apiNameOf(api);
    this.#end(
      new ConnectionError(this.address, `${this.address} did not respond to ${name} within ${timeoutMs} ms`, {
        cause: new TimeoutError(name),
      }),
    );
  }

  #onData(chunk: Buffer): void {
    try {
      for (const frame of this.#frames.push(chunk)) this.#onFrame(frame);
      if (this.#frames.hasPartialFrame) this.#onPartialFrame();
    } catch (error) {
      this.#end(asError(error));
    }
  }

  #onPartialFrame(): void {
    this.#partialFrameMs = this.#options.platform.clock.monotonicMs();
    const length = this.#frames.partialFrameLength;
    // Responses arrive in request order.
    const [oldest] = this.#pending;
    if (length === undefined || oldest === undefined || isAdmitted(oldest[1], length)) return;
    this.#frames.discardPartialFrame();
    this.#settle(oldest[0], oldest[1], null);
  }

  #onFrame(frame: Buffer): void {
    const correlationId = correlationIdOf(frame);
    const pending = this.#pending.get(correlationId);
    if (pending === undefined) {
      throw new ConnectionError(
        this.address,
        `${this.address} sent a response with an unexpected correlation id ${correlationId}`,
      );
    }
    this.#settle(correlationId, pending, isAdmitted(pending, frame.length) ? frame : null);
  }

  /** `frame` is null if the response was discarded. */
  #settle(correlationId: number, pending: Pending, frame: Buffer | null): void {
    this.#pending.delete(correlationId);
    this.#hasServedRequest = this.#versions.size > 0;
    pending.timer.cancel();
    if (frame === null) pending.reject(new ResponseDiscardedError(`a response from ${this.address} was discarded`));
    else pending.resolve(frame);
    if (this.#isRetired && this.#pending.size === 0) this.close();
  }

  #end(error: Error): void {
    if (this.#closedBy !== undefined) return;
    this.#closedBy = error;
    if (!this.#socket.writableEnded) this.#socket.destroy();
    for (const pending of this.#pending.values()) {
      pending.timer.cancel();
      pending.reject(error);
    }
    this.#pending.clear();
    this.#abandonTokenWait?.();
  }

  /**
   * Sends ApiVersions at our highest version. A broker that does not support that version responds in v0 with
   * UNSUPPORTED_VERSION and its own range (KIP-511), and the request is repeated within that range.
   */
  async #negotiate(): Promise<ApiVersionsResponse> {
    const draft = { clientSoftwareName: 'jackdaw', clientSoftwareVersion: softwareVersion };
    let version = newestVersionOf(apis.apiVersions);
    for (let attempt = 0; attempt < 2; attempt++) {
      const frame = await this.#exchange(apis.apiVersions, version, { draft, timeoutMs: this.#options.connectTimeoutMs });
      const errorCode = frame.length >= 6 ? frame.readInt16BE(4) : ErrorCode.UNSUPPORTED_VERSION;
      const body = decodeResponse(apis.apiVersions, errorCode === ErrorCode.UNSUPPORTED_VERSION ? 0 : version, frame);
      this.#versions = new Map(body.apiKeys.map((key) => [key.apiKey, { min: key.minVersion, max: key.maxVersion }]));
      if (errorCode === 0) return body;
      version = Math.min(version, this.#versions.get(apiKeyOf(apis.apiVersions))?.max ?? 0);
    }
    throw new UnsupportedError(`${this.address} supports no compatible version of ApiVersions`);
  }
}

function isAdmitted(pending: Pending, bytes: number): boolean {
  const { admit } = pending;
  pending.admit = undefined;
  return admit?.(bytes) ?? true;
}
