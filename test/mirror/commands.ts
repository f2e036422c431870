/** Runs `jackdaw mirror` against a target cluster, for tests of the operator's commands. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { alterConfigs, describeMirrors, mirrorLag, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { verifyMirror, type VerifyOptions } from '@jackdaw/mirror';
import { startCluster, type ClusterOptions } from '@jackdaw/testing';

const launcher = fileURLToPath(new URL('../../../bin/jackdaw', import.meta.url));

export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  /** Standard output followed by standard error. */
  readonly text: string;
}

/** Starts two clusters of one broker each. The helpers that it returns refer to the mirror `old`. */
export async function migration(context: TestContext, sourceOptions: ClusterOptions = {}, targetOptions: ClusterOptions = {}) {
  const [source, target] = await Promise.all([startCluster(sourceOptions), startCluster(targetOptions)]);
  context.after(() => Promise.all([source.stop(), target.stop()]));
  const [from, to] = [await source.client(), await target.client()];
  const run = (...args: string[]): Promise<CommandResult> =>
    new Promise((resolve) => {
      execFile(process.execPath, [launcher, 'mirror', ...args, '-b', target.bootstrapServers], (error, stdout, stderr) =>
        resolve({ code: Number(error?.code ?? 0), stdout, text: stdout + stderr }),
      );
    });
  /** Runs a command, and checks its exit code and output. */
  const expect = async (args: string, code: number, ...patterns: RegExp[]): Promise<CommandResult> => {
    const result = await run(...args.split(' '));
    assert.equal(result.code, code, result.text);
    for (const pattern of patterns) assert.match(result.text, pattern);
    return result;
  };
  const findings = async (options: Partial<VerifyOptions> = {}) =>
    (await verifyMirror(to, 'old', { timeoutMs: 10_000, ...options })).findings;
  const untilComplete = (): Promise<true> =>
    retryUntil('a complete mirror', async () => (await verifyMirror(to, 'old', { timeoutMs: 10_000 })).isComplete);
  return { source, target, from, to, expect, findings, untilComplete };
}

export async function setConfigs(
  cluster: Cluster,
  type: 'mirror' | 'topic' | 'group',
  name: string,
  configs: Record<string, string>,
) {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  const { error } = await alterConfigs(cluster, { type, name }, changes);
  assert.equal(error, undefined, error?.message);
}

export function untilCaughtUp(to: Cluster, topicCount: number): Promise<true> {
  return retryUntil(`${topicCount} copies without lag`, async () => {
    const [status] = await describeMirrors(to, { mirror: 'old' });
    return status?.topics.filter((topic) => mirrorLag(topic) === 0).length === topicCount;
  });
}

/** Pauses the mirror, and waits until its last fetch has returned. That fetch would still copy new records. */
export async function pauseMirror(to: Cluster): Promise<void> {
  await setConfigs(to, 'mirror', 'old', { 'mirror.state': 'paused' });
  await retryUntil('the end of the last fetch', async () => {
    const [status] = await describeMirrors(to, { mirror: 'old' });
    const partitions = status?.topics.flatMap((topic) => topic.partitions) ?? [];
    return partitions.every(({ lastContactAgeMs }) => (lastContactAgeMs ?? 0) > 2_000);
  });
}
