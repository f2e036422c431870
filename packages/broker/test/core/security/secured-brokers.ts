/** Test helpers that start brokers with TLS and SASL, using generated certificates, free ports and a captured log. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import type { TestContext } from 'node:test';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';
import { startBroker, type Broker } from '../../../src/node/broker.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';

const hourMs = 3_600_000;
export const days = (from: number, to: number): { notBefore: Date; notAfter: Date } => ({
  notBefore: new Date(Date.now() + from * 24 * hourMs - hourMs),
  notAfter: new Date(Date.now() + to * 24 * hourMs),
});

export const authority = issueCertificate({ commonName: 'authority', usage: 'authority', ...days(0, 100) });
export const loopback = ['localhost', '127.0.0.1'];

/** Short for 127.0.0.1. The config checks do not recognize it, so they treat it as a host that other machines can reach. */
export const reachableHost = '127.1';

export function certificateOf(name: string, hosts: readonly string[] = [], signer = authority): IssuedCertificate {
  return issueCertificate({ commonName: name, hosts, usage: hosts.length === 0 ? 'client' : 'both', ...days(0, 90) }, signer);
}

export function tlsSettings(own = certificateOf('broker', loopback)): Record<string, string> {
  return {
    'ssl.keystore.key': own.key,
    'ssl.keystore.certificate.chain': own.certificate,
    'ssl.truststore.certificates': authority.certificate,
  };
}

export interface Secured {
  readonly broker: Broker;
  readonly bootstrapServers: string;
  /** Returns the log lines that contain the text. */
  readonly lines: (text: string) => string[];
}

/** Starts a broker that stops when the test ends. Rejects with the validation errors if its config is invalid. */
export async function startSecured(context: TestContext, settings: Readonly<Record<string, string>>): Promise<Secured> {
  const secured = await launchSecured(context, settings);
  await secured.broker.whenReady;
  return secured;
}

/** Like `startSecured`, but does not wait until the broker is ready. */
export async function launchSecured(context: TestContext, settings: Readonly<Record<string, string>>): Promise<Secured> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-secured-'));
  const sets = { 'admin.port': '-1', 'log.dirs': directory, 'offsets.topic.num.partitions': '1', ...settings };
  const loaded = loadConfig({ env: {}, sets: Object.entries(sets).map(([key, value]) => `${key}=${value}`) });
  if (!loaded.ok) {
    rmSync(directory, { recursive: true, force: true });
    throw new Error(loaded.errors.join('\n'));
  }
  let log = '';
  const destination = new Writable({ write: (chunk, _encoding, done) => done(void (log += String(chunk))) });
  const logger = createLogger({ nodeId: loaded.config.nodeId, level: 'debug', format: 'json', destination });
  const broker = await startBroker(loaded.config, { logger, includeProcessMetrics: false, warnings: loaded.warnings });
  context.after(async () => {
    await broker.kill();
    rmSync(directory, { recursive: true, force: true });
  });
  // A broker that is stopped before it is ready rejects this promise.
  broker.whenReady.catch(() => undefined);
  const lines = (text: string): string[] => log.split('\n').filter((line) => line.includes(text));
  return { broker, bootstrapServers: `127.0.0.1:${broker.port}`, lines };
}
