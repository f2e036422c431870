/**
 * TLS for the inter-broker gRPC of rpc/grpc-network.ts. Both ends authenticate, with a certificate or with a secret that only
 * brokers know.
 *
 * TLS is handled below HTTP/2, so that an unauthenticated peer never reaches gRPC, and new certificates apply from the next
 * connection. While a cluster migrates to TLS, a port may accept plaintext too (`isOptional`).
 */
import type { X509Certificate, X509CheckOptions } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect, type ConnectionOptions, type TLSSocket } from 'node:tls';

/** Performs the TLS handshake on an incoming connection. Exactly one of the callbacks is called, once. */
export interface LinkAcceptor {
  accept(
    socket: Socket,
    handshake: {
      readonly onSecure: (socket: TLSSocket) => void;
      readonly onFailed: (failure: { readonly reason: string }) => void;
    },
  ): void;
}

export interface LinkSecurity {
  /** Accepts incoming connections. */
  readonly acceptor: LinkAcceptor;
  /** Returns the options for an outgoing connection. It is called each time, so that new certificates take effect. */
  readonly client: () => ConnectionOptions;
  /**
   * Called before an outgoing handshake. Pass the secured socket to the returned function, so that the connection is closed if
   * the peer's CA is later removed from the trust store.
   */
  readonly beginHandshake?: () => (socket: TLSSocket) => void;
  /** The options to try next, in order, if the peer rejects the handshake. They are needed while a password is rotated. */
  readonly fallbacks?: readonly ConnectionOptions[];
  /** Whether certificates must match the peer's host name (`ssl.endpoint.identification.algorithm`). */
  readonly areNamesChecked: boolean;
  /** Whether plaintext connections are accepted, and used for peers that do not support TLS. */
  readonly isOptional: boolean;
  /** Whether the port is configured as SASL_PLAINTEXT, so that Kafka's tools connect to it without TLS. */
  readonly isSaslPlaintext?: boolean;
  readonly onRejected: (client: string, reason: string) => void;
  /** Called when an outgoing link fails because the peer responds without TLS. */
  readonly onPlaintextPeer?: (host: string) => void;
}

/** The ALPN protocol list, which allows only HTTP/2. */
export const linkProtocols = ['h2'];
const handshakeTimeoutMs = 5_000;
/** OpenSSL's codes for a response that is not TLS. */
const plaintextResponse = /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/;

export interface LinkTarget {
  readonly security: LinkSecurity;
  /** The host that was dialed, which the certificate must match. */
  readonly host: string;
}

export function splitAddress(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(address.slice(colon + 1)) };
}

/** Upgrades a socket to TLS, and rejects if verification fails. `again` opens a new connection for another attempt. */
export async function secureLink(first: Socket, target: LinkTarget, again: () => Promise<Socket>): Promise<Socket> {
  const { client, fallbacks = [], isOptional } = target.security;
  let [socket, options] = [first, client()];
  for (let attempt = 0; ; attempt++) {
    try {
      return await handshake(socket, options, target);
    } catch (error) {
      socket.destroy();
      const fallback = fallbacks[attempt];
      if (fallback !== undefined && isKeyRejected(error)) [socket, options] = [await again(), fallback];
      else if (isOptional && isPlaintextPeer(error)) return await again();
      else {
        if (plaintextResponse.test(codeOf(error))) target.security.onPlaintextPeer?.(target.host);
        throw error;
      }
    }
  }
}

function handshake(socket: Socket, options: ConnectionOptions, { security, host }: LinkTarget): Promise<TLSSocket> {
  const { areNamesChecked } = security;
  const onSecure = security.beginHandshake?.();
  return new Promise((resolve, reject) => {
    const secured = connect({
      ...options,
      socket,
      ALPNProtocols: linkProtocols,
      ...(isIP(host) === 0 ? { servername: host } : {}),
      checkServerIdentity: (_name, certificate) => (areNamesChecked ? checkServerIdentity(host, certificate) : undefined),
    });
    const timer = setTimeout(() => secured.destroy(new Error(`the TLS handshake with ${host} timed out`)), handshakeTimeoutMs);
    const onClose = (): void => reject(new Error(`${host} closed the connection during the TLS handshake`));
    // Keep this listener attached: an error may arrive before the next owner listens, and would crash the process.
    secured.on('error', reject);
    secured.once('close', onClose);
    secured.once('close', () => clearTimeout(timer));
    secured.once('secureConnect', () => {
      clearTimeout(timer);
      secured.off('close', onClose);
      onSecure?.(secured);
      resolve(secured);
    });
  });
}

/** Whether the peer may have rejected the pre-shared key. It sends an alert, which can be lost when the connection is reset. */
function isKeyRejected(error: unknown): boolean {
  return /ALERT|ECONNRESET|EPIPE/.test(codeOf(error));
}

/** Whether the handshake failed because the peer is a plaintext HTTP/2 server, whose first frame is not valid TLS. */
function isPlaintextPeer(error: unknown): boolean {
  const code = codeOf(error);
  return plaintextResponse.test(code) || /BAD_RECORD|UNEXPECTED_MESSAGE|ECONNRESET|EPIPE/.test(code) || code === '';
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : '';
}

/** Whether the certificate is valid for one of the hosts. */
export function isNamedFor(certificate: X509Certificate, hosts: readonly string[], options?: X509CheckOptions): boolean {
  return hosts.some(
    (host) => (isIP(host) === 0 ? certificate.checkHost(host, options) : certificate.checkIP(host)) !== undefined,
  );
}

/**
 * Whether the certificate has a DNS name or IP address among its subject alternative names. A user's certificate may have other
 * kinds, such as an email address or a URI. Splitting at commas is safe, because Node quotes names that contain one.
 */
export function namesAnyHost({ subjectAltName = '' }: X509Certificate): boolean {
  return subjectAltName.split(', ').some((name) => name.startsWith('DNS:') || name.startsWith('IP Address:'));
}
