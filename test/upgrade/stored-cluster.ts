/** Runs this tree's brokers on a copy of the data that a release has written (write-data.sh), on free ports. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { brokerCommand, environmentWithout, jackdawBin, makeDirectory, removeDirectory, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const archives = fileURLToPath(new URL('../../../test/upgrade/data/', import.meta.url));
const timeoutMs = 120_000;

export const storedReleases = readdirSync(archives).map((name) => name.replace('.tar.gz', ''));

export class StoredCluster {
  readonly directory = makeDirectory('stored-data');
  readonly nodeIds: readonly number[];
  readonly brokers: TestProcess[] = [];
  readonly #release: string;
  readonly #ports: readonly number[];
  readonly #env: NodeJS.ProcessEnv;

  private constructor(release: string, ports: readonly number[]) {
    this.#release = release;
    this.#ports = ports;
    execFileSync('tar', ['-xzf', join(archives, `${release}.tar.gz`), '-C', this.directory]);
    this.nodeIds = [1, 2, 3].filter((id) => readdirSync(this.directory).includes(`data-${id}`));
    // Every process runs an hour after the data was written. Otherwise records and offsets would expire, and schedules fall due.
    const offsetMs = Math.round(statSync(join(this.directory, 'data-1/meta.properties')).mtimeMs + 3_600_000 - Date.now());
    const shiftedClock = `const{now}=Date;Date.now=()=>now()+(${offsetMs})`;
    this.#env = { ...environmentWithout(/^(JACKDAW|KAFKA)_/), NODE_OPTIONS: `--import=data:text/javascript,${shiftedClock}` };
  }

  static async unpack(release: string): Promise<StoredCluster> {
    return new StoredCluster(release, await freePorts(16));
  }

  get bootstrap(): string {
    return this.nodeIds.map((id) => this.address(id, 'PLAINTEXT')).join();
  }

  isSince(release: string): boolean {
    return this.#release.localeCompare(release, 'en', { numeric: true }) >= 0;
  }

  /** The mirror's source has the id 0 here. */
  address(id: number, listener: 'PLAINTEXT' | 'CONTROLLER' | 'SASL_PLAINTEXT' | 'registry'): string {
    return `127.0.0.1:${this.#ports[4 * id + ['PLAINTEXT', 'CONTROLLER', 'SASL_PLAINTEXT', 'registry'].indexOf(listener)]}`;
  }

  /** The config with which the node ran, on other ports. */
  settings(id: number, { directory = `data-${id}`, voterIds = this.nodeIds } = {}): string[] {
    const listeners = (['PLAINTEXT', 'CONTROLLER', 'SASL_PLAINTEXT'] as const).map(
      (name) => `${name}://${this.address(id, name)}`,
    );
    const login = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="admin-password";';
    const store = [
      `jackdaw.store.url=${join(this.directory, 'store')}`,
      'remote.log.storage.system.enable=true',
      'remote.log.manager.task.interval.ms=500',
      'jackdaw.backup.enable=true',
      'jackdaw.backup.interval.ms=2000',
      'jackdaw.backup.encryption.key=a-key-that-protects-only-test-data',
    ];
    return [
      `node.id=${id}`,
      `log.dirs=${join(this.directory, directory)}`,
      `listeners=${listeners.join()}`,
      `controller.quorum.voters=${voterIds.map((voter) => `${voter}@${this.address(voter, 'CONTROLLER')}`).join()}`,
      `schema.registry.port=${this.address(id, 'registry').split(':')[1]}`,
      'admin.port=-1',
      'sasl.enabled.mechanisms=SCRAM-SHA-256',
      `listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=${login}`,
      ...(this.isSince('0.4.0') ? store : []),
    ];
  }

  start(settings: readonly string[], program = jackdawBin): TestProcess {
    const broker = new TestProcess(brokerCommand({ settings, program, env: this.#env }));
    this.brokers.push(broker);
    return broker;
  }

  async serve(...nodes: (readonly string[])[]): Promise<void> {
    const brokers = nodes.map((settings) => this.start(settings));
    for (const broker of brokers) await broker.whenReady(() => broker.output.includes('clients are served'), { timeoutMs });
  }

  /** Starts the mirror's source cluster, and returns its address. */
  async serveSource(): Promise<string> {
    const [address, controller] = [this.address(0, 'PLAINTEXT'), this.address(0, 'CONTROLLER')];
    await this.serve([
      'node.id=1',
      `log.dirs=${join(this.directory, 'source')}`,
      `listeners=PLAINTEXT://${address},CONTROLLER://${controller}`,
      `controller.quorum.voters=1@${controller}`,
      'admin.port=-1',
    ]);
    return address;
  }

  /** Runs a command against the cluster. No word of `words` may contain a space. */
  run(words: string, input = ''): Promise<string> {
    return this.jackdaw([...words.split(' '), '-b', this.bootstrap], input);
  }

  checkConfig(id: number): Promise<string> {
    return this.jackdaw(['server', 'check-config', ...this.settings(id).flatMap((setting) => ['--set', setting])]);
  }

  /** Returns the command's output. Rejects if the command fails. */
  async jackdaw(args: readonly string[], input = ''): Promise<string> {
    const command = new TestProcess({ file: process.execPath, args: [jackdawBin, '-q', ...args], env: this.#env }, { input });
    const { code, output } = await command.whenEnded(timeoutMs);
    assert.equal(code, 0, `jackdaw ${args.join(' ')}: ${output}`);
    return command.stdout.trim();
  }

  async close(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop('SIGKILL')));
    removeDirectory(this.directory);
  }
}
