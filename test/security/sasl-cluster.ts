/** Broker processes that use SCRAM for clients and a shared password between brokers, with persistent data directories. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { Cluster, type ScramMechanismName } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';
import { waitFor } from '../faults/wait.ts';

export const jackdawBin = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
export const firstAdminPassword = 'first-admin-password';

export interface BrokerPasswords {
  readonly current: string;
  readonly previous?: string;
}

export class SaslCluster {
  readonly ids: readonly number[];
  readonly root = mkdtempSync(join(tmpdir(), 'jackdaw-sasl-'));
  readonly #ports: readonly number[];
  readonly #processes = new Map<number, ChildProcess>();
  readonly #logs = new Map<number, string>();

  private constructor(size: number, ports: readonly number[]) {
    this.ids = Array.from({ length: size }, (_, i) => i + 1);
    this.#ports = ports;
  }

  /** Starts the brokers with the inter-broker password `first`, and kills them when the test ends. */
  static async start(context: TestContext, size: number): Promise<SaslCluster> {
    const cluster = new SaslCluster(size, await freePorts(3 * size));
    context.after(async () => {
      await Promise.all(cluster.ids.map((id) => cluster.stop(id, 'SIGKILL')));
      rmSync(cluster.root, { recursive: true, force: true });
    });
    for (const id of cluster.ids) cluster.launch(id);
    for (const id of cluster.ids) await cluster.whenSettled(id);
    return cluster;
  }

  configFile(id: number): string {
    return join(this.root, `${id}.properties`);
  }

  quorumDirectory(id: number): string {
    return join(this.root, String(id), 'raft');
  }

  /** Returns what the broker has logged since it was last launched. */
  log(id: number): string {
    return this.#logs.get(id) ?? '';
  }

  launch(id: number, { current, previous = '' }: BrokerPasswords = { current: 'first' }): void {
    const login = `username="broker" password="${current}" user_admin="${firstAdminPassword}"`;
    const settings = {
      'node.id': id,
      'log.dirs': join(this.root, String(id)).replaceAll('\\', '/'),
      'controller.quorum.voters': this.ids.map((one) => `${one}@127.0.0.1:${this.#port(one, 'controller')}`).join(','),
      listeners: `SASL_PLAINTEXT://127.0.0.1:${this.#port(id, 'client')},CONTROLLER://127.0.0.1:${this.#port(id, 'controller')}`,
      'admin.port': this.#port(id, 'admin'),
      'security.inter.broker.protocol': 'SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512',
      'sasl.jaas.config': `org.apache.kafka.common.security.scram.ScramLoginModule required ${login};`,
      'authorizer.class.name': 'StandardAuthorizer',
      'super.users': 'User:admin',
      'connection.failed.authentication.delay.ms': 0,
      'min.insync.replicas': Math.min(2, this.ids.length),
    };
    writeFileSync(
      this.configFile(id),
      Object.entries(settings)
        .map(([key, value]) => `${key}=${value}\n`)
        .join(''),
    );
    const env = { ...process.env, JACKDAW_INTER_BROKER_PREVIOUS_PASSWORD: previous };
    const child = spawn(process.execPath, [jackdawBin, 'server', 'start', '-c', this.configFile(id)], { env });
    this.#processes.set(id, child);
    this.#logs.set(id, '');
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => this.#logs.set(id, this.log(id) + text));
  }

  async stop(id: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const child = this.#processes.get(id);
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill(signal);
    await once(child, 'exit');
  }

  async whenSettled(id: number): Promise<void> {
    const isSettled = async (): Promise<true | undefined> => {
      const response = await fetch(`http://127.0.0.1:${this.#port(id, 'admin')}/health/settled`);
      await response.text();
      return response.ok || undefined;
    };
    await waitFor(`broker ${id} to settle`, isSettled, 60_000).catch((cause: unknown) => {
      throw new Error(this.log(id), { cause });
    });
  }

  /** Connects as `admin` through the given brokers. */
  connect(ids: readonly number[], password: string, mechanism: ScramMechanismName = 'SCRAM-SHA-512'): Promise<Cluster> {
    const bootstrapServers = ids.map((id) => `127.0.0.1:${this.#port(id, 'client')}`);
    return Cluster.connect({ bootstrapServers, sasl: { mechanism, username: 'admin', password } });
  }

  #port(id: number, kind: 'client' | 'controller' | 'admin'): number {
    return this.#ports[3 * (id - 1) + ['client', 'controller', 'admin'].indexOf(kind)] ?? 0;
  }
}
