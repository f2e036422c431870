/**
 * Converts a truststore to TLS options. Java treats every certificate in a truststore as a trust anchor, including intermediate
 * CAs and leaf certificates. OpenSSL requires the root unless partial chains are allowed.
 */
import type { X509Certificate } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';

/** Returns empty options if there is no truststore, so that the default root CAs are used. */
export function trustOptions(trusted: readonly X509Certificate[] | null): SecureContextOptions {
  if (trusted === null) return {};
  return { ca: trusted.map((certificate) => certificate.toString()), allowPartialTrustChain: true };
}
