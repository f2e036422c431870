/**
 * Translates TLS protocol and cipher suite names from Java's form, which Kafka configs use, to OpenSSL's.
 */
import { getCiphers, type SecureVersion } from 'node:tls';

/**
 * Converts a list of protocols to a minimum and maximum version. Versions before TLS 1.2 are ignored; returns null if none
 * remains.
 */
export function protocolRange(names: readonly string[]): { minVersion: SecureVersion; maxVersion: SecureVersion } | null {
  const has12 = names.includes('TLSv1.2');
  const has13 = names.includes('TLSv1.3');
  if (!has12 && !has13) return null;
  return { minVersion: has12 ? 'TLSv1.2' : 'TLSv1.3', maxVersion: has13 ? 'TLSv1.3' : 'TLSv1.2' };
}

/**
 * Converts a name such as `TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384` to `ECDHE-RSA-AES256-GCM-SHA384`. Returns null if OpenSSL
 * does not support the suite.
 */
export function openSslCipher(name: string): string | null {
  const known = new Set(getCiphers().map((cipher) => cipher.toUpperCase()));
  const upper = name.toUpperCase();
  if (known.has(upper)) return upper;
  const match = /^(?:TLS|SSL)_(.+)_WITH_(.+)$/.exec(upper);
  if (match === null) return null;
  const [, exchange = '', cipher = ''] = match;
  const own = cipher
    .replace(/^AES_(\d+)_CBC_/, 'AES$1-')
    .replace(/^AES_(\d+)_/, 'AES$1-')
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20-POLY1305')
    .replaceAll('_', '-');
  const translated = exchange === 'RSA' ? own : `${exchange.replaceAll('_', '-')}-${own}`;
  return known.has(translated) ? translated : null;
}
