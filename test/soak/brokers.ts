/** Starts the soak test's three brokers, with a directory as their object store, and queries their admin ports. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { jackdawBin, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { FaultCluster } from '../faults/cluster.ts';
import { buildMisbehaviour, underMisbehaviour } from '../faults/preload/misbehave.ts';
import { cleanEnvironment } from '../faults/sides/side.ts';
import { retentionShare, type Plan } from './plan.ts';
import type { RunDirectory } from './run-directory.ts';

export interface Brokers {
  readonly cluster: FaultCluster;
  readonly adminPorts: readonly number[];
}

export interface Resources {
  readonly rssBytes: number;
  readonly heapBytes: number;
  readonly descriptors: number;
}

export const minSegmentBytes = 1_048_576;
const adminTimeoutMs = 5_000;
const commandTimeoutMs = 1_800_000;

export async function startBrokers(plan: Plan, directory: RunDirectory): Promise<Brokers> {
  const adminPorts = await freePorts(3);
  const library = buildMisbehaviour(directory.root);
  const cluster = await FaultCluster.start({
    directory: directory.root,
    settings: [...storeSettings(directory), ...settingsOf(plan)],
    // Each broker needs its own parent directory, which holds the rules for its disk.
    placeData: (nodeId) => join(directory.logs, `broker-${nodeId}`, 'data'),
    launch: (broker, command) => {
      const args = [...command.args, '--set', `admin.port=${adminPorts[broker.nodeId - 1]}`];
      return underMisbehaviour(library, broker, { ...command, args });
    },
  });
  return { cluster, adminPorts };
}

export function storeSettings({ store }: RunDirectory): string[] {
  return [`jackdaw.store.url=${store}`, 'jackdaw.backup.encryption.key=a key for tests, which has enough characters'];
}

/** Runs a `jackdaw` command, and returns its standard output. Throws unless it succeeds. */
export async function runJackdaw(args: readonly string[]): Promise<string> {
  const name = `jackdaw ${args.slice(0, 2).join(' ')}`;
  const command = new TestProcess({ file: process.execPath, args: [jackdawBin, ...args], env: cleanEnvironment() }, { name });
  const { code, reason, output } = await command.whenEnded(commandTimeoutMs);
  assert.ok(code === 0, `${name} failed with ${reason}: ${output}`);
  return command.stdout;
}

export async function isHealthy(brokers: Brokers, nodeId: number, check: 'ready' | 'settled'): Promise<boolean> {
  return (await getPage(brokers, nodeId, `/health/${check}`)) !== undefined;
}

/** Returns undefined while the broker is down or paused. */
export async function readResources(brokers: Brokers, nodeId: number): Promise<Resources | undefined> {
  const page = await getPage(brokers, nodeId, '/metrics');
  if (page === undefined) return undefined;
  const metric = (name: string): number =>
    Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(page)?.[1] ?? assert.fail(`broker ${nodeId} does not report ${name}`));
  return {
    rssBytes: metric('process_resident_memory_bytes'),
    heapBytes: metric('nodejs_heap_size_used_bytes'),
    descriptors: metric('process_open_fds'),
  };
}

/** Returns undefined unless the broker responds in time with status 200. */
async function getPage({ adminPorts }: Brokers, nodeId: number, path: string): Promise<string | undefined> {
  try {
    const signal = AbortSignal.timeout(adminTimeoutMs);
    const response = await fetch(`http://127.0.0.1:${adminPorts[nodeId - 1]}${path}`, { signal });
    const text = await response.text();
    return response.ok ? text : undefined;
  } catch {
    return undefined;
  }
}

function settingsOf(plan: Plan): string[] {
  return [
    'default.replication.factor=3',
    'min.insync.replicas=2',
    'remote.log.storage.system.enable=true',
    'jackdaw.backup.enable=true',
    `jackdaw.backup.interval.ms=${retentionShare(plan, 0.075)}`,
    `jackdaw.backup.retention.ms=${retentionShare(plan, 0.3)}`,
    `remote.log.manager.task.interval.ms=${retentionShare(plan, 0.025)}`,
    `log.retention.check.interval.ms=${retentionShare(plan, 0.025)}`,
    `log.segment.delete.delay.ms=${retentionShare(plan, 0.025)}`,
    `log.cleaner.backoff.ms=${retentionShare(plan, 0.075)}`,
    // Otherwise the steady broker would collect the leaderships, and with them more memory and descriptors.
    'leader.imbalance.check.interval.seconds=10',
    // Each relapse doubles the probation, so the default would soon outlast the time between faults.
    'jackdaw.sideline.probation.ms=2000',
    // With small segments, the slow-growing topics also reach their steady size during the warm-up.
    `log.segment.bytes=${minSegmentBytes}`,
    ...['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => [
      `${topic}.segment.bytes=${minSegmentBytes}`,
      `${topic}.num.partitions=3`,
    ]),
  ];
}
