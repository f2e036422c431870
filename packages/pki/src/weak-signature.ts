/** Detects certificates that are signed with SHA-1 or an older digest. */
import type { X509Certificate } from 'node:crypto';
import { oidText, partsOf, readValue } from './der.ts';

const weakAlgorithms: ReadonlySet<string> = new Set([
  '1.2.840.113549.1.1.2', // md2WithRSAEncryption
  '1.2.840.113549.1.1.3', // md4WithRSAEncryption
  '1.2.840.113549.1.1.4', // md5WithRSAEncryption
  '1.2.840.113549.1.1.5', // sha1WithRSAEncryption
  '1.3.14.3.2.29', // sha1WithRSASignature
  '1.2.840.10040.4.3', // dsa-with-sha1
  '1.2.840.10045.4.1', // ecdsa-with-SHA1
]);
const rsaPss = '1.2.840.113549.1.1.10';
const pssHashTag = 0xa0;
const sha1 = '1.3.14.3.2.26';

/**
 * Whether the certificate's signature could be forged. A self-signed certificate is never weak: a peer trusts it because it is
 * in the trust store, and does not rely on its signature. Many public root CAs are signed with SHA-1.
 */
export function hasWeakSignature(certificate: X509Certificate): boolean {
  if (certificate.subject === certificate.issuer) return false;
  // `signatureAlgorithmOid` is not enough, because it omits the parameters.
  const [, signatureAlgorithm] = partsOf(readValue(certificate.raw));
  const [algorithm, params] = partsOf(signatureAlgorithm);
  if (oidText(algorithm) !== rsaPss) return weakAlgorithms.has(oidText(algorithm));
  // RSASSA-PSS names its digest in the parameters, and the default is SHA-1 (RFC 4055, 3.1).
  const hash = partsOf(params).find(({ tag }) => tag === pssHashTag);
  return hash === undefined || oidText(partsOf(partsOf(hash)[0])[0]) === sha1;
}
