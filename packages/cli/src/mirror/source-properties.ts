/**
 * Converts a mirror source's client properties into the form that the cluster stores. Brokers cannot read the CLI's files, so
 * keys and certificates are inlined as PEM text.
 */
import { readFileSync } from 'node:fs';
import { readKeyStore, type KeyStore } from '@jackdaw/pki';
import { decodeText } from '@jackdaw/client/security';
import { UsageError } from '../failure.ts';
import { mirrorSettings } from './connection-keys.ts';

/** Pairs each of librdkafka's PEM file properties with the property that holds the same content inline. */
const pemFiles = [
  ['ssl.certificate.location', 'ssl.keystore.certificate.chain'],
  ['ssl.key.location', 'ssl.keystore.key'],
] as const;

/** Returns only the properties that a mirror uses, with files inlined. Throws UsageError if a file cannot be read. */
export function keptProperties(properties: ReadonlyMap<string, string>): Map<string, string> {
  const kept = new Map([...properties].filter(([name, value]) => mirrorSettings.has(name) && value !== ''));
  for (const [location, text] of pemFiles) {
    const file = properties.get(location);
    if (file !== undefined && !kept.has(text)) kept.set(text, read(location, file, decodeText));
  }
  const trust = storeOf(properties, 'truststore');
  if (trust !== null) {
    kept.set('ssl.truststore.certificates', trust.trusted.map(String).join(''));
  }
  const [entry] = storeOf(properties, 'keystore')?.entries ?? [];
  if (entry !== undefined) {
    kept.set('ssl.keystore.certificate.chain', entry.chain.map(String).join(''));
    kept.set('ssl.keystore.key', String(entry.key.export({ type: 'pkcs8', format: 'pem' })));
    kept.delete('ssl.key.password');
  }
  return kept;
}

function storeOf(properties: ReadonlyMap<string, string>, kind: 'truststore' | 'keystore'): KeyStore | null {
  const key = `ssl.${kind}.location`;
  const file = properties.get(key);
  if (file === undefined) return null;
  const passwords = { store: properties.get(`ssl.${kind}.password`) ?? null, key: properties.get('ssl.key.password') ?? null };
  return read(key, file, (bytes) => readKeyStore(bytes, passwords));
}

function read<T>(key: string, file: string, reading: (bytes: Buffer) => T): T {
  try {
    return reading(readFileSync(file));
  } catch (error) {
    throw new UsageError(`${key}: ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
