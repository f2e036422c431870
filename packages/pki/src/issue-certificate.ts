/**
 * Issues X.509 v3 certificates (RFC 5280): a self-signed CA, and broker and client certificates signed by it.
 *
 * Keys use the P-256 curve, which all clients of the last ten years support. A handshake costs the broker about a tenth of the
 * time that RSA takes.
 */
import { Buffer } from 'node:buffer';
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  sign,
  type KeyObject,
} from 'node:crypto';
import { isIP } from 'node:net';
import { der, oid, partsOf, readValue, sequence, tagged, tags, type DerValue } from './der.ts';

export interface IssuedCertificate {
  /** The private key in PEM format (PKCS#8). */
  readonly key: string;
  /** The certificate in PEM format, without its chain. */
  readonly certificate: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  /** Host names and IP addresses for the subject alternative names. Client certificates have none. */
  readonly hosts?: readonly string[];
  readonly organization?: string;
  /** Brokers need `both`, because they connect to each other and so act as server and client. */
  readonly usage: 'authority' | 'client' | 'both';
  readonly notBefore: Date;
  readonly notAfter: Date;
}

const ecdsaWithSha256 = sequence(oid('1.2.840.10045.4.3.2'));
const clientAuth = '1.3.6.1.5.5.7.3.2';
const serverAuth = '1.3.6.1.5.5.7.3.1';

/** Issues a certificate signed by `authority`, or a self-signed one if that is omitted. */
export function issueCertificate(request: CertificateRequest, authority?: IssuedCertificate): IssuedCertificate {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const subject = nameOf(request);
  const issuer = authority === undefined ? subject : subjectBytes(authority.certificate);
  const signer = authority === undefined ? privateKey : createPrivateKey(authority.key);
  const toBeSigned = sequence(
    tagged(0, integer(Buffer.of(2))),
    integer(serialNumber()),
    ecdsaWithSha256,
    issuer,
    sequence(time(request.notBefore), time(request.notAfter)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    tagged(3, sequence(...extensions(request, publicKey, createPublicKey(signer)))),
  );
  const signature = sign('sha256', toBeSigned, signer);
  const certificate = sequence(toBeSigned, ecdsaWithSha256, bitString(signature));
  return { key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(), certificate: pemOf('CERTIFICATE', certificate) };
}

export function pemOf(label: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').match(/.{1,64}/g) ?? [];
  return [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n');
}

function extensions({ usage, hosts = [] }: CertificateRequest, own: KeyObject, issuer: KeyObject): Buffer[] {
  const isAuthority = usage === 'authority';
  const yes = der(tags.boolean, Buffer.of(0xff));
  // A CA has keyCertSign and cRLSign, others digitalSignature. The first byte is the number of unused bits.
  const keyUsage = der(tags.bitString, isAuthority ? Buffer.of(1, 0x06) : Buffer.of(7, 0x80));
  const purposes = usage === 'client' ? [clientAuth] : [serverAuth, clientAuth];
  return [
    extension('2.5.29.19', sequence(...(isAuthority ? [yes] : [])), { isCritical: true }),
    extension('2.5.29.15', keyUsage, { isCritical: true }),
    extension('2.5.29.14', der(tags.octetString, keyId(own))),
    extension('2.5.29.35', sequence(der(0x80, keyId(issuer)))),
    ...(isAuthority ? [] : [extension('2.5.29.37', sequence(...purposes.map(oid)))]),
    ...(hosts.length === 0 ? [] : [extension('2.5.29.17', sequence(...hosts.map(alternativeName)))]),
  ];
}

function extension(id: string, value: Buffer, { isCritical = false } = {}): Buffer {
  const critical = isCritical ? [der(tags.boolean, Buffer.of(0xff))] : [];
  return sequence(oid(id), ...critical, der(tags.octetString, value));
}

function alternativeName(host: string): Buffer {
  return isIP(host) === 0 ? der(0x82, Buffer.from(host, 'latin1')) : der(0x87, addressBytes(host));
}

/** Returns the 4 bytes of an IPv4 address or the 16 bytes of an IPv6 address. */
function addressBytes(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split('.').map(Number));
  const [head = '', tail] = new URL(`http://[${address.replace(/%.*/, '')}]/`).hostname.slice(1, -1).split('::');
  const groups = (text: string | undefined): string[] => (text === undefined || text === '' ? [] : text.split(':'));
  const zeros = 8 - groups(head).length - groups(tail).length;
  const all = [...groups(head), ...Array.from({ length: Math.max(0, zeros) }, () => '0'), ...groups(tail)];
  return Buffer.from(all.flatMap((group) => [Number.parseInt(group, 16) >> 8, Number.parseInt(group, 16) & 0xff]));
}

function nameOf({ commonName, organization }: CertificateRequest): Buffer {
  const part = (id: string, text: string): Buffer =>
    der(tags.set, sequence(oid(id), der(tags.utf8String, Buffer.from(text, 'utf8'))));
  return sequence(...(organization === undefined ? [] : [part('2.5.4.10', organization)]), part('2.5.4.3', commonName));
}

function subjectBytes(certificatePem: string): Buffer {
  const bytes = Buffer.from(certificatePem.replaceAll(/-----[^-]+-----|\s/g, ''), 'base64');
  const [toBeSigned] = partsOf(readValue(bytes));
  return (partsOf(toBeSigned)[5] as DerValue).whole;
}

/** Computes the key identifier, which is the SHA-1 hash of the public key (RFC 5280, 4.2.1.2). */
function keyId(key: KeyObject): Buffer {
  const [, bits] = partsOf(readValue(key.export({ type: 'spki', format: 'der' })));
  return createHash('sha1')
    .update((bits as DerValue).contents.subarray(1))
    .digest();
}

/** Generates a random, positive serial number. */
function serialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] as number) & 0x7f) | 0x40;
  return bytes;
}

function integer(bytes: Buffer): Buffer {
  return der(tags.integer, bytes);
}

function bitString(bytes: Buffer): Buffer {
  return der(tags.bitString, Buffer.of(0), bytes);
}

/** Encodes a date as UTCTime until 2049 and as GeneralizedTime from 2050, as RFC 5280 requires. */
function time(date: Date): Buffer {
  const digits = date.toISOString().replaceAll(/[-:T]|\.\d+/g, '');
  const isLate = date.getUTCFullYear() >= 2050;
  return der(isLate ? tags.generalizedTime : tags.utcTime, Buffer.from(isLate ? digits : digits.slice(2), 'latin1'));
}
