/** Tests how a broker measures CPU throttling, from the files of both cgroup versions. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { CpuThrottling } from '../../../src/node/health/cpu-throttling.ts';
import { cpuLimitReader } from '../../../src/runtime/platform/cgroups.ts';

/** `files` has paths below /sys/fs/cgroup. */
function machineOf(membership: string, files: Record<string, string>) {
  const clock = new ManualClock();
  const counts = new Map<string, number>();
  const read = (path: string): string =>
    path === '/proc/self/cgroup' ? membership : (files[path.replace('/sys/fs/cgroup/', '')] ?? '');
  const throttling = new CpuThrottling(cpuLimitReader(read), clock);
  /** Each `cpu.stat` counts the given number of throttled periods per second. Returns the limit, the share and the delay. */
  return (seconds: number, perSecond: Record<string, number>): number[] => {
    for (let second = 0; second < seconds; second++) {
      for (const [path, count] of Object.entries(perSecond)) {
        counts.set(path, (counts.get(path) ?? 5_000) + count);
        files[path] = `nr_periods 9999\nnr_throttled ${counts.get(path)}\nthrottled_usec 1\n`;
      }
      clock.advance(1_000);
      throttling.closeWindow(25);
    }
    const { cpuLimitMillicores, cpuThrottledPercent, cpuDelayMs } = throttling.report;
    return [cpuLimitMillicores, cpuThrottledPercent, cpuDelayMs];
  };
}

test('throttling is reported with its limit in cgroup v2, and only while it lasts', () => {
  const run = machineOf('0::/\n', { 'cpu.max': '25000 100000\n' });
  assert.deepEqual(run(20, { 'cpu.stat': 8 }), [250, 80, 120]);
  assert.deepEqual(run(16, { 'cpu.stat': 0 }), [0, 0, 0]);
});

test("in cgroup v1, a container sees its limit at the root, although its path is the host's", () => {
  const files = { 'cpu/cpu.cfs_quota_us': '25000\n', 'cpu/cpu.cfs_period_us': '50000\n' };
  const run = machineOf('5:cpuset:/other\n4:cpu,cpuacct:/docker/abc\n0::/\n', files);
  assert.deepEqual(run(20, { 'cpu/cpu.stat': 10 }), [500, 50, 50]);
});

test("a parent's limit counts if it throttles more", () => {
  const run = machineOf('0::/pod/broker\n', { 'pod/cpu.max': '200000 100000\n', 'pod/broker/cpu.max': '100000 100000\n' });
  assert.deepEqual(run(20, { 'pod/cpu.stat': 10, 'pod/broker/cpu.stat': 1 }), [2_000, 100, 150]);
});

test('a limit that is set while the broker runs is found, and earlier throttling does not count', () => {
  const files = { 'cpu.max': 'max 100000\n' };
  const run = machineOf('0::/\n', files);
  assert.deepEqual(run(20, { 'cpu.stat': 10 }), [0, 0, 0]);
  files['cpu.max'] = '10000 100000\n';
  assert.deepEqual(run(12, { 'cpu.stat': 2 }), [100, 20, 30]);
});

test('nothing is reported without cgroups', () => {
  assert.deepEqual(machineOf('', {})(20, {}), [0, 0, 0]);
});
