/** A test cluster that backs itself up to a temporary directory, and the commands that the backup's tests run against it. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { describeBackup, type Cluster } from '@jackdaw/client';
import { startCluster, type ClusterOptions, type TestCluster } from '@jackdaw/testing';
import { runCli } from './warm-cli.ts';

export const key = 'a key for tests, which has enough characters';

export const fewInternalPartitions = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'share.coordinator.state.topic.num.partitions': 1,
};

export class BackedUpCluster {
  readonly jackdaw: TestCluster;
  readonly client: Cluster;
  readonly directory: string;
  readonly #clusters: TestCluster[];

  private constructor(jackdaw: TestCluster, client: Cluster, directory: string) {
    this.jackdaw = jackdaw;
    this.client = client;
    this.directory = directory;
    this.#clusters = [jackdaw];
  }

  static async start(context: TestContext, options: ClusterOptions = {}): Promise<BackedUpCluster> {
    const directory = mkdtempSync(join(tmpdir(), 'jackdaw-backup-'));
    writeFileSync(join(directory, 'key'), `${key}\n`);
    const config = {
      ...fewInternalPartitions,
      'admin.port': 0,
      'jackdaw.store.url': join(directory, 'store'),
      'jackdaw.backup.enable': true,
      'jackdaw.backup.encryption.key': key,
      'jackdaw.backup.interval.ms': 100,
      ...options.config,
    };
    const jackdaw = await startCluster({ ...options, config });
    const cluster = new BackedUpCluster(jackdaw, await jackdaw.client(), directory);
    context.after(async () => {
      await Promise.all(cluster.#clusters.map((one) => one.stop()));
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    });
    return cluster;
  }

  /** Waits for a point that has everything so far, and returns its number. */
  async nextPoint(): Promise<number> {
    const afterMs = this.jackdaw.now();
    let [first, point] = [Infinity, 0];
    // A round that was interrupted earlier may have recorded the number of the first point, so wait for a second.
    await this.jackdaw.waitFor('a restore point', async () => {
      const { newestPoint } = await describeBackup(this.client);
      point = newestPoint?.point ?? 0;
      if ((newestPoint?.timeMs ?? 0) > afterMs) first = Math.min(first, point);
      return point > first;
    });
    return point;
  }

  /** Waits until the backup misses its restore points, and starts it over. */
  async startOver(): Promise<void> {
    await this.jackdaw.waitFor('the points to be missed', async () => (await describeBackup(this.client)).arePointsMissing);
    await this.expect('backup start-over --yes', 0, /the backup starts over/);
  }

  /** Returns the paths of the backup's points or bundles, oldest first. */
  objects(kind: 'points' | 'bundles'): string[] {
    const backups = join(this.directory, 'store', 'backups');
    const folder = join(backups, readdirSync(backups)[0] ?? '', kind);
    return readdirSync(folder)
      .sort()
      .map((name) => join(folder, name));
  }

  /** Runs the CLI in the directory that has `store` and `key`, and checks its exit code and output. */
  async expect(args: string, expectedCode: number, expected = /^/): Promise<string> {
    const { code, stdout, stderr } = await runCli([...args.split(' '), '-b', this.jackdaw.bootstrapServers], this.directory);
    const text = stdout + stderr;
    assert.equal(code, expectedCode, text);
    assert.match(text, expected);
    return text;
  }

  /** Restores the newest point to a cluster of one broker, and starts it. */
  async restore(config: ClusterOptions['config'], moreArgs = ''): Promise<TestCluster> {
    await this.expect(`restore --from store --key-file key --data-dir restored/1 --broker-ids 1${moreArgs}`, 0);
    const restored = await startCluster({
      directory: join(this.directory, 'restored'),
      config: { ...fewInternalPartitions, ...config },
    });
    this.#clusters.push(restored);
    return restored;
  }

  async adminPage(path: string, brokerId = 1): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.jackdaw.broker(brokerId).broker?.adminPort}${path}`)).text();
  }

  whenHealthReports(pattern: RegExp, brokerId = 1): Promise<void> {
    return this.jackdaw.waitFor(`health to report ${pattern}`, async () =>
      pattern.test(await this.adminPage('/health/ready', brokerId)),
    );
  }
}
