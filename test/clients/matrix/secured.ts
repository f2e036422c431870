/**
 * Implements `--secure`, which tests the same features against a cluster that requires SASL over TLS.
 *
 * Drivers get the settings from the environment. MATRIX_CA and MATRIX_PROPERTIES are file paths, MATRIX_USER and
 * MATRIX_PASSWORD are the SCRAM-SHA-512 credentials, and MATRIX_PLAIN_USER and MATRIX_PLAIN_PASSWORD are those for PLAIN.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster } from '@jackdaw/testing';
import type { Chosen } from './table.ts';

export interface ClusterToTry {
  readonly bootstrapServers: string;
  /** The environment variables to pass to the drivers. */
  readonly env: Readonly<Record<string, string>>;
  readonly stop: () => Promise<void>;
}

/** The clients whose drivers can authenticate, each with the first version that supports the mechanism and PEM certificates. */
const firstVersions: ReadonlyMap<string, string> = new Map([
  ['java', '2.8'],
  ['confluent-kafka', '0.11'],
  ['kafka-python', '2.0'],
  ['kafkajs', '1.11'],
  ['franz-go', '1.6'],
  ['sarama', '1.23'],
]);

export function canAuthenticate({ client, version }: Chosen): boolean {
  const first = firstVersions.get(client.name);
  return first !== undefined && version.localeCompare(first, 'en', { numeric: true }) >= 0;
}

const plain = { user: 'by-plain', password: 'secret-of-plain' };
const plainModule = 'org.apache.kafka.common.security.plain.PlainLoginModule';

export async function startSecured(): Promise<ClusterToTry> {
  const cluster = await startCluster({
    brokers: 3,
    secure: true,
    config: {
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512,PLAIN',
      'listener.name.sasl_ssl.plain.sasl.jaas.config': `${plainModule} required user_${plain.user}="${plain.password}";`,
    },
  });
  const { ca = '', username = '', password = '', properties = {} } = cluster.login ?? {};
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-login-'));
  const fileOf = (name: string, text: string): string => {
    const path = join(directory, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  const ofJava = Object.entries(properties).filter(([key]) => key !== 'bootstrap.servers');
  const lines = ofJava.map(([key, value]) => `${key}=${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`);
  return {
    bootstrapServers: cluster.bootstrapServers,
    env: {
      MATRIX_CA: fileOf('ca.pem', ca),
      MATRIX_PROPERTIES: fileOf('client.properties', lines.join('')),
      MATRIX_USER: username,
      MATRIX_PASSWORD: password,
      MATRIX_PLAIN_USER: plain.user,
      MATRIX_PLAIN_PASSWORD: plain.password,
    },
    stop: async () => {
      await cluster.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}

/** Starts a cluster without authentication, or uses the existing cluster in the BOOTSTRAP environment variable. */
export async function startOpen(): Promise<ClusterToTry> {
  const given = process.env['BOOTSTRAP'];
  if (given !== undefined) return { bootstrapServers: given, env: {}, stop: () => Promise.resolve() };
  const cluster = await startCluster({ brokers: 3 });
  return { bootstrapServers: cluster.bootstrapServers, env: {}, stop: () => cluster.stop() };
}
