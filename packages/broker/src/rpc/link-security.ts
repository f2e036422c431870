/**
 * TLS for the inter-broker gRPC of rpc/grpc-network.ts. Both ends authenticate, with a certificate or with a secret that only
 * brokers know.
 *
 * TLS is handled below HTTP/2, so that an unauthenticated peer never reaches gRPC, and new certificates apply from the next
 * connection. While a cluster migrates to TLS, a port may accept plaintext too (`isOptional`).
 */
import type { X509Certificate } from 'node:crypto';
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
  /** Whether certificates must match the peer's host name (`ssl.endpoint.identification.algorithm`). */
  readonly areNamesChecked: boolean;
  /** Whether plaintext connections are accepted, and used for peers that do not support TLS. */
  readonly isOptional: boolean;
  readonly onRejected: (client: string, reason: string) => void;
}

/** The ALPN protocol list, which allows only HTTP/2. */
export const linkProtocols = ['h2'];
const handshakeTimeoutMs = 5_000;
/** The first byte of a TLS connection. Plaintext HTTP/2 starts with a letter. */
const handshakeRecord = 0x16;

export interface LinkTarget {
  readonly security: LinkSecurity;
  /** The host that was dialed, which the certificate must match. */
  readonly host: string;
}

/** Upgrades a socket to TLS, and rejects if verification fails. `again` opens a new connection for a plaintext-only peer. */
export async function secureLink(socket: Socket, { security, host }: LinkTarget, again: () => Promise<Socket>): Promise<Socket> {
  try {
    return await handshake(socket, { security, host });
  } catch (error) {
    socket.destroy();
    if (security.isOptional && isPlaintextPeer(error)) return await again();
    throw error;
  }
}

function handshake(socket: Socket, { security, host }: LinkTarget): Promise<TLSSocket> {
  const { client, areNamesChecked } = security;
  return new Promise((resolve, reject) => {
    const secured = connect({
      ...client(),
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
      resolve(secured);
    });
  });
}

/** Whether the handshake failed because the peer is a plaintext HTTP/2 server, whose first frame is not valid TLS. */
function isPlaintextPeer(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? String(error.code) : '';
  return /WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|BAD_RECORD|UNEXPECTED_MESSAGE|ECONNRESET|EPIPE/.test(code) || code === '';
}

/** Secures an incoming connection and passes it on. If plaintext is allowed too, the first byte decides which it is. */
export function acceptLink(socket: Socket, security: LinkSecurity, take: (socket: Socket) => void): void {
  const client = socket.remoteAddress ?? '-';
  socket.on('error', () => undefined);
  const secure = (): void =>
    security.acceptor.accept(socket, { onSecure: take, onFailed: ({ reason }) => security.onRejected(client, reason) });
  if (!security.isOptional) return secure();
  socket.once('data', (chunk: Uint8Array) => {
    socket.pause();
    socket.unshift(chunk);
    if (chunk[0] === handshakeRecord) secure();
    else take(socket);
  });
}

/** Whether the certificate is valid for one of the hosts. */
export function isNamedFor(certificate: X509Certificate, hosts: readonly string[]): boolean {
  return hosts.some((host) => (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined);
}
