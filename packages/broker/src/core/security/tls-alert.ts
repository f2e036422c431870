/**
 * Sends a TLS alert to a client whose certificate is rejected.
 *
 * Node verifies certificates after the handshake, when it can only close the connection. A client treats that as a network
 * error and retries until it times out. An alert makes it fail immediately, and Kafka clients report it as an authentication
 * failure.
 */
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

const alertRecord = 0x15;
const handshakeRecord = 0x16;
const fatal = 2;
/** TLS alert codes (RFC 5246, section 7.2). */
const alerts = { badCertificate: 42, expired: 45, unknownAuthority: 48 } as const;

/**
 * Call this as soon as `secured` reports its handshake, and close the connection afterwards.
 *
 * In TLS 1.2, the server's last handshake message has not been sent yet, so a plaintext alert can still be written to the
 * underlying socket. In TLS 1.3 the alert must be encrypted, which only OpenSSL can do, so it is fed an invalid record to make
 * it send one.
 */
export function sendCertificateAlert(socket: Socket, secured: TLSSocket): void {
  if (secured.getProtocol() === 'TLSv1.2') {
    socket.write(Buffer.from([alertRecord, 3, 3, 0, 2, fatal, alertFor(String(secured.authorizationError))]));
    return;
  }
  const { _handle: handle } = secured as unknown as { readonly _handle?: { receive?(record: Buffer): void } };
  // The invalid record also raises an error on this socket.
  secured.on('error', () => undefined);
  handle?.receive?.(Buffer.from([handshakeRecord, 3, 3, 0, 1, 0]));
}

function alertFor(problem: string): number {
  if (problem === 'CERT_HAS_EXPIRED') return alerts.expired;
  return /SELF_SIGNED|ISSUER|VERIFY_LEAF/.test(problem) ? alerts.unknownAuthority : alerts.badCertificate;
}
