/**
 * Backup, restore, tiered storage and mirrors, beside kcat moving the same records over the Kafka protocol.
 *
 * The object store is a directory, so these rows measure Jackdaw's own work. `standalone/tier.ts` uses a real S3 server.
 */
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { alterConfigs, apis, describeBackup, type Cluster, type ConfigResource } from '@jackdaw/client';
import { retryUntil, until } from '@jackdaw/harness';
import { BenchError } from '../../run/bench-error.ts';
import { cli, kcatConsume, startBroker } from '../commands.ts';
import type { Input } from '../orders.ts';
import type { Row, Stage, Trial } from '../row.ts';
import { quote, runShell, workTimeoutMs } from '../shell.ts';
import { partitionsOf, type SingleBroker } from '../single-broker.ts';
import { kcatCopy, kcatReads, kcatWrites, printing, printTrial } from '../trials.ts';
import { timeWait, withServerUsage } from '../usage.ts';

/** A measured wait can be too long by one interval. */
const polling = { timeoutMs: workTimeoutMs, intervalMs: 20 };
const backupIntervalKey = 'jackdaw.backup.interval.ms';
const dayMs = 86_400_000;
/** The timestamp with which ListOffsets finds the first offset on the broker's disk (KIP-405). */
const earliestLocalTimestamp = -4;

/** Saves the topic as durably as a directory store does. The pipeline prints the records too, so that they can be checked. */
const kcatSaves = printing((stage, topic) => `{ ${kcatConsume(stage, topic)} | tee saved && sync saved; }`);

export const storageRows: readonly Row[] = [
  { name: 'backup', jackdaw: backUp, peer: kcatSaves, peerTitle: 'kcat into a file', warmUps: 1 },
  { name: 'restore', jackdaw: restore, peer: kcatWrites, peerTitle: 'kcat from a file', warmUps: 1 },
  { name: 'tier-upload', jackdaw: uploadToTier, peer: kcatSaves, peerTitle: 'kcat into a file', warmUps: 1 },
  { name: 'tier-read', jackdaw: readTier, peer: kcatReads, peerTitle: 'kcat from a local topic', warmUps: 1 },
  {
    name: 'mirror',
    jackdaw: mirror,
    peer: async (stage) => kcatCopy(stage, await startBroker(stage)),
    peerTitle: 'two kcats',
    warmUps: 1,
  },
];

async function setConfigs(admin: Cluster, resource: ConfigResource, configs: Readonly<Record<string, string>>): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  const { error } = await alterConfigs(admin, resource, changes);
  if (error !== undefined) throw error;
}

function makeStore({ directory }: Stage): string {
  const store = join(directory, 'store');
  mkdirSync(store);
  return store;
}

interface Backup {
  readonly broker: SingleBroker;
  /** Resolves once a restore point has all records so far. The broker uploads nothing at other times. */
  makePoint(): Promise<void>;
  /** Returns the command that restores a topic of the newest point under another name. */
  restoreCommand(topic: string, target: string): string;
}

async function startBackup(stage: Stage): Promise<Backup> {
  const store = makeStore(stage);
  const key = randomBytes(32).toString('base64');
  const keyFile = join(stage.directory, 'backup.key');
  writeFileSync(keyFile, key, { mode: 0o600 });
  const settings = [`jackdaw.store.url=${store}`, 'jackdaw.backup.enable=true', `jackdaw.backup.encryption.key=${key}`];
  const broker = await startBroker(stage, { settings });
  const admin = await broker.admin();
  const setIntervalMs = (ms: number): Promise<void> =>
    setConfigs(admin, { type: 'broker', name: '' }, { [backupIntervalKey]: String(ms) });
  const makePoint = async (): Promise<void> => {
    const afterMs = Date.now();
    await setIntervalMs(100);
    await until('a restore point', async () => ((await describeBackup(admin)).newestPoint?.timeMs ?? 0) > afterMs, polling);
    await setIntervalMs(dayMs);
  };
  await makePoint();
  const from = `--from ${quote(store)} --key-file ${quote(keyFile)}`;
  return {
    broker,
    makePoint,
    restoreCommand: (topic, target) => cli({ ...stage, broker }, `restore ${from} --topic ${topic} --as ${target}`),
  };
}

async function backUp(stage: Stage): Promise<Trial> {
  const { input } = stage;
  const backup = await startBackup(stage);
  const { broker } = backup;
  return async (shouldDigest) => {
    await using topic = await broker.createFilledTopic(input);
    const usage = await withServerUsage(broker.cluster.pids, () => timeWait(() => backup.makePoint()));
    const sizeBytes = (await describeBackup(await broker.admin())).newestPoint?.sizeBytes ?? 0;
    if (sizeBytes < input.count * input.recordBytes) throw new BenchError(`the restore point has only ${sizeBytes} bytes`);
    if (shouldDigest) {
      await using restored = broker.nameTopic();
      await runShell(backup.restoreCommand(topic.name, restored.name));
      await broker.expectRecords(restored.name, input, 'keyed');
    }
    return usage;
  };
}

/** Restores one topic into a running cluster. */
async function restore(stage: Stage): Promise<Trial> {
  const backup = await startBackup(stage);
  const { broker } = backup;
  const topic = await broker.sourceTopic(stage.input);
  await backup.makePoint();
  return async (shouldDigest) => {
    await using restored = broker.nameTopic();
    const usage = await withServerUsage(broker.cluster.pids, () => runShell(backup.restoreCommand(topic, restored.name)));
    await broker.expectRecordCount(restored.name, stage.input);
    if (shouldDigest) await broker.expectRecords(restored.name, stage.input, 'keyed');
    return usage;
  };
}

function startTier(stage: Stage): Promise<SingleBroker> {
  const settings = [
    `jackdaw.store.url=${makeStore(stage)}`,
    'remote.log.storage.system.enable=true',
    'remote.log.manager.task.interval.ms=100',
    'log.retention.check.interval.ms=100',
  ];
  return startBroker(stage, { settings });
}

/** Enables the topic's tier, and resolves once all of its records are only in the store. */
async function moveToTier(broker: SingleBroker, topic: string, input: Input): Promise<void> {
  const admin = await broker.admin();
  await setConfigs(admin, { type: 'topic', name: topic }, { 'remote.storage.enable': 'true', 'local.retention.ms': '1' });
  const partitions = partitionsOf(input).map((partitionIndex) => ({ partitionIndex, timestamp: earliestLocalTimestamp }));
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }], timeoutMs: 0 };
  const isMoved = async (): Promise<boolean> => {
    const { topics } = await admin.callAny(apis.listOffsets, request);
    return topics[0]?.partitions.reduce((sum, { offset }) => sum + offset, 0) === input.count;
  };
  await until(`the records of ${topic} leave the disk`, isMoved, polling);
}

async function uploadToTier(stage: Stage): Promise<Trial> {
  const { input } = stage;
  const broker = await startTier(stage);
  return async (shouldDigest) => {
    await using topic = await broker.createFilledTopic(input);
    const usage = await withServerUsage(broker.cluster.pids, () => timeWait(() => moveToTier(broker, topic.name, input)));
    if (shouldDigest) await broker.expectRecords(topic.name, input, 'keyed');
    return usage;
  };
}

/** kcat reads on both sides of this row, so that only the broker's work differs. */
async function readTier(stage: Stage): Promise<Trial> {
  const broker = await startTier(stage);
  const topic = await broker.sourceTopic(stage.input);
  await moveToTier(broker, topic, stage.input);
  return printTrial({ ...stage, broker }, kcatConsume({ ...stage, broker }, topic));
}

/** Times a new mirror from its creation until the target has all records. The usage includes both brokers. */
async function mirror(stage: Stage): Promise<Trial> {
  const { broker: source, input } = stage;
  const topic = await source.sourceTopic(input);
  const target = await startBroker(stage);
  const admin = await target.admin();
  let mirrorCount = 0;
  return async (shouldDigest) => {
    const name = `copy${++mirrorCount}`;
    const copy = `${name}.${topic}`;
    const definition = { 'bootstrap.servers': source.cluster.bootstrap, topics: topic, prefix: `${name}.` };
    const usage = await withServerUsage([...source.cluster.pids, ...target.cluster.pids], () =>
      timeWait(async () => {
        await setConfigs(admin, { type: 'mirror', name }, definition);
        // ListOffsets would back off while the topic is unknown.
        await target.cluster.whenInSync([copy]);
        await retryUntil(`the mirror ${name}`, async () => (await target.countOffsets(copy, input)) >= input.count, polling);
      }),
    );
    await target.expectRecordCount(copy, input);
    if (shouldDigest) await target.expectRecords(copy, input, 'keyed');
    // A running mirror would create the topic again.
    await runShell(cli({ ...stage, broker: target }, `mirror pause ${name}`));
    await target.cluster.dropTopics([copy]);
    return usage;
  };
}
