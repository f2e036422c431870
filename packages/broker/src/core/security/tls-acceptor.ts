/**
 * Performs the server side of the TLS handshake on connections already accepted by a client listener or the inter-broker port.
 *
 * Node's TLS server does the handshake without listening on a port. Client certificates are verified here, so that a rejection
 * can name the certificate's subject.
 */
import type { X509Certificate } from 'node:crypto';
import type { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { createServer, type SecureContext, type Server, type TLSSocket, type TlsOptions } from 'node:tls';
import { paceHandshakes } from './handshake-pacing.ts';
import type { TlsContexts } from './tls-contexts.ts';
import { tlsFailureText } from './tls-failures.ts';
import { sendCertificateAlert } from './tls-alert.ts';
import { connectionKey } from './trusted-connections.ts';

export type ClientAuth = 'none' | 'requested' | 'required';

export interface TlsAcceptorOptions {
  /** Null if TLS uses a pre-shared key from `others` instead of certificates. */
  readonly contexts: TlsContexts | null;
  readonly clientAuth: ClientAuth;
  readonly handshakeTimeoutMs: number;
  /** Additional TLS options, such as a pre-shared key or ALPN. */
  readonly others?: TlsOptions;
  /** Returns the reason to reject a trusted client certificate, or null. */
  readonly checkCertificate?: (certificate: X509Certificate) => string | null;
}

export interface HandshakeFailure {
  readonly reason: string;
  /** The rejected client certificate, if there was one. */
  readonly certificate: Buffer | null;
}

type ChooseContext = (error: Error | null, context?: SecureContext) => void;

interface Handshake {
  readonly onSecure: (socket: TLSSocket) => void;
  readonly onFailed: (failure: HandshakeFailure) => void;
}

export class TlsAcceptor {
  readonly #server: Server;
  readonly #clientAuth: ClientAuth;
  readonly #checkCertificate: TlsAcceptorOptions['checkCertificate'];
  /** Handshakes in progress, keyed by client address and port. The listener's connection limit bounds their number. */
  readonly #handshakes = new Map<string, Handshake & { readonly socket: Socket }>();

  constructor({ contexts, clientAuth, handshakeTimeoutMs, others = {}, checkCertificate }: TlsAcceptorOptions) {
    this.#checkCertificate = checkCertificate;
    this.#clientAuth = clientAuth;
    this.#server = createServer({
      ...contexts?.options,
      ...others,
      handshakeTimeout: handshakeTimeoutMs,
      requestCert: clientAuth !== 'none',
      rejectUnauthorized: false,
      ...(contexts !== null && { SNICallback: (name: string, choose: ChooseContext) => choose(null, contexts.contextFor(name)) }),
    });
    paceHandshakes(this.#server, handshakeTimeoutMs);
    contexts?.serve(this.#server, others);
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket));
    this.#server.on('tlsClientError', (error, socket) => {
      this.#settle(socket, { reason: tlsFailureText(error), certificate: null });
      dropSecured(socket);
    });
  }

  /** Calls exactly one of the two callbacks, once. The acceptor takes ownership of the socket, so callers must not destroy it. */
  accept(socket: Socket, handshake: Handshake): void {
    const key = connectionKey(socket);
    this.#handshakes.set(key, { ...handshake, socket });
    // The client may disconnect without sending any TLS data.
    socket.once('close', () => this.#fail(key, { reason: 'the client disconnected during the handshake', certificate: null }));
    this.#server.emit('connection', socket);
  }

  #onSecure(socket: TLSSocket): void {
    const presented = socket.getPeerX509Certificate();
    const certificate = presented?.raw ?? null;
    const problem = this.#problemOf(socket, presented);
    const key = connectionKey(socket);
    const handshake = this.#handshakes.get(key);
    if (problem !== null) {
      if (handshake !== undefined) sendCertificateAlert(handshake.socket, socket);
      this.#settle(socket, { reason: problem, certificate });
      dropSecured(socket);
      return;
    }
    this.#handshakes.delete(key);
    if (handshake === undefined) dropSecured(socket);
    else handshake.onSecure(socket);
  }

  /** Checks for a certificate first, because Node also reports a resumed session without a certificate as `authorized`. */
  #problemOf(socket: TLSSocket, certificate: X509Certificate | undefined): string | null {
    if (this.#clientAuth === 'none') return null;
    if (certificate === undefined)
      return this.#clientAuth === 'requested' ? null : 'the client presented no certificate (ssl.client.auth=required)';
    if (socket.authorized) return this.#checkCertificate?.(certificate) ?? null;
    return `the client's certificate was rejected: ${tlsFailureText(socket.authorizationError)}`;
  }

  #settle(socket: TLSSocket, failure: HandshakeFailure): void {
    this.#fail(connectionKey(socket), failure);
  }

  #fail(key: string, failure: HandshakeFailure): void {
    const handshake = this.#handshakes.get(key);
    this.#handshakes.delete(key);
    handshake?.onFailed(failure);
  }
}

/** Destroys the socket in a later turn, because OpenSSL is still using the connection during the handshake callback. */
export function dropSecured(socket: TLSSocket): void {
  setImmediate(() => socket.destroy());
}
