/** A test cluster whose tier is a temporary directory, and the operations that the tier's tests share. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { alterConfigs, apis, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { runCli } from '../backup/warm-cli.ts';

export const listed = { latest: -1, earliest: -2, max: -3, earliestLocal: -4, latestTiered: -5, pendingUpload: -6 } as const;

/** Everything is uploaded and deleted from disk as soon as possible. */
export const tiered = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'segment.bytes': '1048576' };

export const fastTier = {
  'remote.log.storage.system.enable': 'true',
  'remote.log.manager.task.interval.ms': '50',
  'log.retention.check.interval.ms': '100',
  'log.segment.delete.delay.ms': '100',
  'share.coordinator.state.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
};

export class TieredCluster {
  readonly jackdaw: TestCluster;
  client: Cluster;
  readonly storePath: string;

  private constructor(jackdaw: TestCluster, client: Cluster, storePath: string) {
    this.jackdaw = jackdaw;
    this.client = client;
    this.storePath = storePath;
  }

  static async start(context: TestContext, brokers = 1, more: Readonly<Record<string, string>> = {}): Promise<TieredCluster> {
    const parent = mkdtempSync(join(tmpdir(), 'jackdaw-tier-'));
    const storePath = join(parent, 'store');
    mkdirSync(storePath);
    const config = { ...fastTier, 'admin.port': 0, 'jackdaw.store.url': pathToFileURL(storePath).href, ...more };
    const jackdaw = await startCluster({ brokers, config });
    context.after(async () => {
      await jackdaw.stop();
      rmSync(parent, { recursive: true, force: true });
    });
    return new TieredCluster(jackdaw, await jackdaw.client(), storePath);
  }

  /** Needed after a rollback of the disks, because a client ignores leaders with an older epoch than it knows. */
  async restartClient(): Promise<void> {
    await this.client.close();
    this.client = await this.jackdaw.client();
  }

  /** Sends one ListOffsets request for partition 0, without retries. */
  async list(topic: string, timestamp: number): Promise<{ errorCode: number; offset: number; leaderEpoch: number }> {
    const leader = await this.jackdaw.waitForLeader(topic, 0);
    const topics = [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }];
    const response = await this.client.callNode(leader, apis.listOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      topics,
      timeoutMs: 0,
    });
    const result = response.topics[0]?.partitions[0];
    assert.ok(result !== undefined);
    return result;
  }

  /** Sends one Fetch request for partition 0, without retries. */
  async fetch(topic: string, fetchOffset: number): Promise<{ errorCode: number; sizeBytes: number }> {
    const leader = await this.jackdaw.waitForLeader(topic, 0);
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
    const request = { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, isolationLevel: 0, topics };
    const result = (await this.client.callNode(leader, apis.fetch, request, { maxVersion: 12 })).responses[0]?.partitions[0];
    assert.ok(result !== undefined);
    return { errorCode: result.errorCode, sizeBytes: result.records?.length ?? 0 };
  }

  /** Waits until the leader's disk has nothing below the current end of partition 0, and returns that offset. */
  async whenOffloaded(topic: string): Promise<number> {
    const { offset: end } = await this.list(topic, listed.latest);
    await this.jackdaw.waitFor(
      `${topic} to leave the disk`,
      async () => (await this.list(topic, listed.earliestLocal)).offset >= end,
    );
    return end;
  }

  /** Resolves to the error message, or to null. */
  async configure(topic: string, configs: Readonly<Record<string, string>>): Promise<string | null> {
    const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
    return (await alterConfigs(this.client, { type: 'topic', name: topic }, changes)).error?.message ?? null;
  }

  /** Returns the paths of the objects whose key ends with the suffix. */
  objects(suffix: string): string[] {
    const names = readdirSync(this.storePath, { recursive: true, encoding: 'utf8' });
    return names
      .filter((name) => name.endsWith(suffix))
      .map((name) => join(this.storePath, name))
      .sort();
  }

  /** Leaves an empty directory in place of the store, as if its disk were not mounted. Returns the function that restores it. */
  unmountStore(): () => void {
    const away = `${this.storePath}-away`;
    renameSync(this.storePath, away);
    mkdirSync(this.storePath, { recursive: true });
    return () => {
      if (existsSync(this.storePath)) renameSync(this.storePath, `${this.storePath}-empty`);
      renameSync(away, this.storePath);
    };
  }

  /** Runs the CLI, and returns its output. */
  async run(args: string): Promise<string> {
    const { stdout, stderr } = await runCli([...args.split(' '), '-b', this.jackdaw.bootstrapServers], this.jackdaw.directory);
    return stdout + stderr;
  }

  /** Waits until `cluster health --exit-code` fails and prints the pattern. The brokers must stay ready and safe to restart. */
  async whenUnhealthy(pattern: RegExp): Promise<void> {
    const args = ['cluster', 'health', '--exit-code', '-b', this.jackdaw.bootstrapServers];
    await retryUntil(`cluster health to report ${pattern}`, async () => {
      const { code, stdout } = await runCli(args, this.jackdaw.directory);
      assert.match(stdout, pattern);
      assert.equal(code, 1);
      for (const path of ['/health/ready', '/health/settled']) assert.match(await this.adminPage(path), /"status":"ok"/);
      return true;
    });
  }

  async adminPage(path: string, brokerId = 1): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.jackdaw.broker(brokerId).broker?.adminPort}${path}`)).text();
  }

  whenHealthReports(pattern: RegExp): Promise<void> {
    return this.jackdaw.waitFor(`health to report ${pattern}`, async () => pattern.test(await this.adminPage('/health/ready')));
  }
}

/** Returns numbered values of about 1 KB. */
export function valuesOf(count: number, first = 0): string[] {
  return Array.from({ length: count }, (_, i) => `${first + i} `.padEnd(1_000, 'x'));
}
