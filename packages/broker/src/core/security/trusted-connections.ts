/**
 * Closes the open TLS connections whose peer is no longer trusted after a CA was removed from the trust store.
 *
 * A certificate is otherwise verified only in the handshake, so a revoked broker would keep its links and receive new records.
 */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { DetailedPeerCertificate, Server, TLSSocket } from 'node:tls';

/** The longest chain that is followed. A self-signed certificate is its own issuer, so a chain may never end. */
const maxChainLength = 10;

export class TrustedConnections {
  readonly #sockets = new Set<TLSSocket>();
  #trusted: readonly X509Certificate[] | null;
  /** Counts the trust store changes that removed a certificate. */
  #removals = 0;

  /** Null stands for the default CAs. */
  constructor(trusted: readonly X509Certificate[] | null) {
    this.#trusted = trusted;
  }

  /**
   * Call this before a handshake, and pass the secured socket to the returned function. That tracks the connection, and checks it
   * again if a CA was removed during the handshake.
   */
  beginHandshake(): (socket: TLSSocket) => void {
    const removals = this.#removals;
    return (socket) => {
      if (socket.destroyed) return;
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
      if (removals !== this.#removals) void this.#closeUntrusted([socket]);
    };
  }

  /** Tracks all connections that the server accepts. */
  watch(server: Server): void {
    const handshakes = new Map<string, (socket: TLSSocket) => void>();
    server.prependListener('connection', (socket: Socket) => {
      const key = connectionKey(socket);
      handshakes.set(key, this.beginHandshake());
      socket.once('close', () => handshakes.delete(key));
    });
    server.on('secureConnection', (socket) => (handshakes.get(connectionKey(socket)) ?? this.beginHandshake())(socket));
  }

  onTrustStore(trusted: readonly X509Certificate[] | null): void {
    const before = this.#trusted;
    this.#trusted = trusted;
    const kept = new Set(trusted?.map(({ fingerprint256 }) => fingerprint256));
    if (before === null ? trusted === null : before.every(({ fingerprint256 }) => kept.has(fingerprint256))) return;
    this.#removals++;
    void this.#closeUntrusted([...this.#sockets]);
  }

  /** Checks one connection per event-loop turn, because there may be thousands. */
  async #closeUntrusted(sockets: readonly TLSSocket[]): Promise<void> {
    for (const socket of sockets) {
      await setImmediate();
      if (!socket.destroyed && !isTrusted(socket, this.#trusted ?? [])) socket.destroy();
    }
  }
}

export function connectionKey(socket: Socket): string {
  return `${socket.remoteAddress} ${socket.remotePort} ${socket.localPort}`;
}

/**
 * Whether the peer's certificate chains to the trust store, or it presented none. An incomplete chain counts as untrusted, and
 * the peer is then verified again when it reconnects.
 */
function isTrusted(socket: TLSSocket, trusted: readonly X509Certificate[]): boolean {
  let peer: Partial<DetailedPeerCertificate> | undefined = socket.getPeerCertificate(true) ?? undefined;
  if (peer?.raw === undefined) return true;
  let previous: X509Certificate | null = null;
  for (let length = 0; peer?.raw !== undefined && length < maxChainLength; length++, peer = peer.issuerCertificate) {
    const certificate = new X509Certificate(peer.raw);
    // Verify each signature in the chain. Node links certificates by their names alone, and the peer could send forged ones.
    if (previous !== null && !isIssuedBy(previous, certificate)) return false;
    if (trusted.some((one) => one.raw.equals(certificate.raw) || isIssuedBy(certificate, one))) return true;
    previous = certificate;
  }
  return false;
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return issuer.ca && certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}
