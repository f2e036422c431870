/** Tests how a broker finds out how much memory it has. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apis } from '@jackdaw/protocol';
import { startCluster } from '@jackdaw/testing';
import { cgroupLimitBytes } from '../../../src/runtime/platform/memory-limit.ts';
import { systemPlatform, withMemoryLimit } from '../../../src/runtime/platform/system-platform.ts';

function limitWith(membership: string, files: Readonly<Record<string, string>>): number {
  return cgroupLimitBytes((path) =>
    path === '/proc/self/cgroup' ? membership : (files[path.replace('/sys/fs/cgroup/', '')] ?? ''),
  );
}

test("a parent cgroup's limit applies", () => {
  assert.equal(
    limitWith('0::/a/b/c\n', { 'a/memory.max': '1000\n', 'a/b/memory.max': '2000\n', 'a/b/c/memory.max': 'max\n' }),
    1000,
  );
  assert.equal(limitWith('0::/\n', { 'memory.max': '1000\n' }), 1000);
  const stat = 'rss 5\nhierarchical_memory_limit 1000\n';
  assert.equal(limitWith('9:memory:/ecs/task/container\n0::/\n', { 'memory/memory.stat': stat }), 1000);
  assert.equal(limitWith('0::/a\n', { 'a/memory.max': 'max\n' }), Infinity);
  assert.equal(limitWith('', {}), Infinity);
});

test('jackdaw.memory.bytes sizes the pools, but cannot exceed the detected memory', async (context) => {
  const cluster = await startCluster({ config: { 'jackdaw.memory.bytes': String(2 ** 29) } });
  context.after(() => cluster.stop());
  const { limits } = await (await cluster.client()).callNode(1, apis.describeLimits, {});
  assert.equal(limits.find(({ key }) => key === 'jackdaw.producer.state.max.bytes')?.limit, 2 ** 27);
  assert.equal(withMemoryLimit(systemPlatform, 2 ** 50).memoryLimitBytes, systemPlatform.memoryLimitBytes);
});
