/** Broker processes that use SCRAM for clients and a shared password between brokers, with persistent data directories. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Cluster, type ScramMechanismName } from '@jackdaw/client';
import { brokerCommand, makeDirectory, removeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

export const firstAdminPassword = 'first-admin-password';

export interface BrokerPasswords {
  readonly current: string;
  readonly previous?: string;
}

export class SaslCluster {
  readonly ids: readonly number[];
  readonly root = makeDirectory('sasl');
  readonly #ports: readonly number[];
  readonly #processes = new Map<number, TestProcess>();

  private constructor(size: number, ports: readonly number[]) {
    this.ids = Array.from({ length: size }, (_, i) => i + 1);
    this.#ports = ports;
  }

  /** Starts the brokers with the inter-broker password `first`, and kills them when the test ends. */
  static async start(context: TestContext, size: number): Promise<SaslCluster> {
    const cluster = new SaslCluster(size, await freePorts(3 * size));
    context.after(async () => {
      await Promise.all(cluster.ids.map((id) => cluster.stop(id, 'SIGKILL')));
      removeDirectory(cluster.root);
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
    return this.#processes.get(id)?.output ?? '';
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
      'super.users': 'User:admin;User:deputy',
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
    this.#processes.set(id, new TestProcess(brokerCommand({ args: ['-c', this.configFile(id)], env })));
  }

  async stop(id: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.#processes.get(id)?.stop(signal);
  }

  async whenSettled(id: number): Promise<void> {
    const isSettled = async (): Promise<true | undefined> => {
      const response = await fetch(`http://127.0.0.1:${this.#port(id, 'admin')}/health/settled`);
      await response.text();
      return response.ok || undefined;
    };
    await retryUntil(`broker ${id} to settle`, isSettled, { timeoutMs: 60_000, lastSeen: () => this.log(id) });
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
