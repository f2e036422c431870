/**
 * TLS setup for a benchmark cluster. Certificates are PEM files, which both Jackdaw and Kafka can read.
 *
 * The client listener keeps the name PLAINTEXT, but is mapped to the SSL protocol.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ClientOptions } from '@jackdaw/client';
import { newAuthority, newCertificate } from '@jackdaw/client/security';

export interface Encryption {
  /** The settings to add to each broker's config. */
  readonly settings: readonly string[];
  /** The TLS options for the benchmark's client. */
  readonly client: Pick<ClientOptions, 'tls'>;
  /** The path of the file to pass to Kafka's tools as `--command-config`. */
  readonly toolConfig: string;
  /** The path of the certificate that clients must trust. */
  readonly caFile: string;
}

export function makeEncryption(directory: string): Encryption {
  const nowMs = Date.now();
  const authority = newAuthority(nowMs);
  const own = newCertificate(authority, { name: 'localhost', hosts: ['localhost', '127.0.0.1'], nowMs });
  const fileOf = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  const caFile = fileOf('ca.pem', authority.certificate);
  const trust = ['ssl.truststore.type=PEM', `ssl.truststore.location=${caFile}`];
  return {
    settings: [
      'listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT',
      'inter.broker.listener.name=PLAINTEXT',
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${fileOf('broker.pem', own.key + own.certificate)}`,
      ...trust,
    ],
    client: { tls: { ca: authority.certificate } },
    toolConfig: fileOf('client.properties', ['security.protocol=SSL', ...trust, ''].join('\n')),
    caFile,
  };
}
