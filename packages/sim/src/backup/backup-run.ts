/**
 * Simulates a cluster with continuous backup, while brokers and the store fail. Every restore point is checked as it appears. At
 * the end the cluster is destroyed, and two of its points are restored to new clusters, with restores that are interrupted.
 */
import { expectDefined, Prng } from '@jackdaw/base';
import { openPoint, prepareRestore, type OpenPoint } from '@jackdaw/broker';
import { deleteTopics, Producer } from '@jackdaw/client';
import { StoreError } from '@jackdaw/store';
import { CheckFailure } from '../checks/check.ts';
import { inOwnTurn } from '../kernel/own-turn.ts';
import { Trace } from '../kernel/trace.ts';
import { dataDirectory, type SimNode } from '../node/sim-node.ts';
import type { Profile } from '../profile.ts';
import type { RunOptions, RunResult } from '../run.ts';
import { runScript } from '../stage-run.ts';
import { calmStore, maxLateMs } from '../tier/faulty-store.ts';
import type { TierPlan } from '../tier/tier-run.ts';
import { TierStage } from '../tier/tier-stage.ts';
import { BackupApplications } from './backup-applications.ts';
import { checkContent, encryptionKey, PointWatch } from './backup-checks.ts';
import { backupFaults, type BackupContext } from './backup-faults.ts';
import { contentOfCluster, contentOfPoint } from './point-content.ts';

const faultsPerRun = 3;
const windowMs = 20_000;

const settings = {
  'jackdaw.backup.enable': 'true',
  'jackdaw.backup.encryption.key': encryptionKey,
  'jackdaw.backup.interval.ms': '700',
  'jackdaw.backup.retention.ms': String(windowMs),
  'min.insync.replicas': '2',
  'offsets.topic.num.partitions': '2',
  'transaction.state.log.num.partitions': '2',
  'log.cleaner.backoff.ms': '300',
};

export const backupProfile: Profile<TierPlan> = { draw: drawBackupPlan, run: runBackup, seedTimeoutSeconds: 300 };

function drawBackupPlan(seed: number): TierPlan {
  const prng = new Prng(seed);
  return { seed, faults: prng.shuffled(Object.keys(backupFaults)).slice(0, faultsPerRun), flakiness: prng.below(4) * 0.03 };
}

export function runBackup(plan: TierPlan, { story }: RunOptions = {}): Promise<RunResult> {
  return inOwnTurn(() => {
    const stage = new TierStage(plan.seed, new Trace(story), settings);
    return runScript(plan.seed, stage, () => play(stage, plan));
  });
}

async function play(stage: TierStage, { faults, flakiness }: TierPlan): Promise<void> {
  const { prng, store, world } = stage;
  const applications = new BackupApplications(stage, await stage.connect());
  const watch = new PointWatch(stage, applications);
  const context = { stage, cluster: await stage.connect(), applications, watch };
  const source = { isAlive: true };
  stage.spawn(async () => {
    for (; source.isAlive; await stage.sleep(500)) await watch.poll();
  });
  const flaky = { maxLatencyMs: 200, failures: flakiness, lostResponses: flakiness, lateCalls: flakiness };
  store.weather = flaky;
  await applications.start();
  await stage.sleep(6_000);
  for (const name of faults) {
    await stage.sleep(prng.between(1_000, 4_000));
    stage.note(name);
    await expectDefined(backupFaults[name], `there is no fault "${name}"`)(context);
  }
  stage.note('the store is calm');
  store.weather = calmStore;
  const underLoad = await watch.nextPoint();
  await applications.stop();
  const last = await watch.nextPoint();
  await expectComplete(last, applications);
  await stage.until('GarbageIsDeleted', 3 * windowMs, () => watch.garbage());

  stage.note('all disks are lost');
  for (const node of stage.nodes) node.kill('power', 'random');
  // Wait for delayed object store calls of the destroyed cluster, such as deletions, to take effect.
  await stage.sleep(maxLateMs);
  source.isAlive = false;
  const objects = world.store.keys().map((key) => [key, world.store.peek(key)] as const);
  store.weather = { ...flaky, lateCalls: 0 };
  // The restore points taken under load and at the end may have expired. For each, use the first retained point that is not
  // older.
  const [earlier = 0, latest = 0] = [underLoad.header.sequence, last.header.sequence].map((wanted) =>
    watch.retained.find((sequence) => sequence >= wanted),
  );
  await restoreAndCheck(context, { backupId: last.folder.backupId, sequence: earlier, ids: [1, 2, 3] });
  await restoreAndCheck(context, { backupId: last.folder.backupId, sequence: latest, ids: [prng.between(1, 5)] });
  const changed = objects.find(([key, bytes]) => world.store.peek(key) !== bytes);
  if (changed !== undefined) throw new CheckFailure('SourceIsUntouched', `${changed[0]} has been changed or deleted`);
}

async function expectComplete(point: OpenPoint, { committed, events }: BackupApplications): Promise<void> {
  const content = await contentOfPoint(point);
  const values = new Set((await content.partition('ledger', 0)).records.map(({ value }) => value));
  const { endOffset } = await content.partition('events', 0);
  const lost = [...committed].find((value) => !values.has(value)) ?? [...events.keys()].find((offset) => offset >= endOffset);
  if (lost !== undefined) throw new CheckFailure('AcknowledgedIsKept', `${content.name} lacks ${lost}`);
}

interface Restore {
  readonly backupId: string;
  readonly sequence: number;
  readonly ids: readonly number[];
}

async function restoreAndCheck({ stage, applications }: BackupContext, restore: Restore): Promise<void> {
  const name = `restored${restore.ids.length}-`;
  stage.note(`restore point ${restore.sequence} to ${name}`);
  const nodes = stage.newNodes(name, restore.ids);
  await Promise.all(nodes.map((node) => restoreNode(stage, node, restore)));
  for (const node of nodes) node.start();
  const cluster = await stage.connect(nodes);
  const content = await contentOfCluster(stage, cluster, `the cluster from point ${restore.sequence}`);
  await checkContent(content, applications);

  const choice = { backupId: restore.backupId, point: { sequence: restore.sequence }, encryptionKey };
  const ofPoint = await contentOfPoint(await openPoint(stage.world.store, stage.process, choice, (error) => stage.fail(error)));
  const [expected, found] = [await ofPoint.partition('ledger', 0), await content.partition('ledger', 0)];
  if (found.records.length !== expected.records.length)
    throw new CheckFailure('RestoreIsExact', `${content.name} differs from it`);
  const { endOffset } = await ofPoint.partition('later', 0);
  await stage.until('DeliveredOnce', 60_000, async () => {
    const delivered = (await content.partition('due', 0)).records.map(({ value }) => value);
    if (new Set(delivered).size < delivered.length) throw new CheckFailure('DeliveredOnce', `${content.name} has a duplicate`);
    const missing = [...applications.scheduled].find(([offset, { value }]) => offset < endOffset && !delivered.includes(value));
    return missing === undefined ? null : `${content.name} has not delivered ${missing[1].value}`;
  });

  const producer = new Producer(cluster);
  await producer.send({ topic: 'events', value: 'after the restore' });
  await producer.close();
  await stage.until('RestoredClusterWorks', 120_000, () => {
    const { services } = expectDefined(nodes[0], 'a cluster has nodes');
    if (services?.replicas.get('events', 0)?.size?.sizeBytes !== 0) return 'its tier is not used';
    return services.features.backup.status().point > 0 ? null : 'it has no backup of its own';
  });
  await stage.retrying('delete the tiered topic', () => deleteTopics(cluster, ['events']));
  await stage.until('RestoredClusterWorks', 60_000, () =>
    nodes[0]?.services?.image().tiers.isEmpty === true ? null : 'purging',
  );
  for (const node of nodes) node.kill('killed', 'processOnly');
}

/**
 * Restores a node in two attempts, and cuts its power during the first. Checks that the interrupted attempt left the data
 * directory either empty or marked as an incomplete restore.
 */
async function restoreNode(stage: TierStage, node: SimNode, { backupId, sequence, ids }: Restore): Promise<void> {
  const attempt = (): Promise<boolean> =>
    node.runCommand(async (config, platform) => {
      const store = platform.openStore(expectDefined(config.store, 'the node has a store'));
      const open = (): Promise<OpenPoint> =>
        openPoint(store, platform, { backupId, point: { sequence }, encryptionKey }, (error) => stage.fail(error));
      // A restore gives up quickly if its first call to the store fails. An operator would run it again.
      const point = await open().catch((error: unknown) => {
        if (!(error instanceof StoreError)) throw error;
        return open();
      });
      await prepareRestore(config, platform, point, { brokerIds: ids, keepsTier: true }).run();
    });
  const interrupted = attempt();
  node.killAtEffect(stage.prng.between(1, 150), 'power', 'random');
  if (await interrupted) throw new CheckFailure('Convergence', 'the restore has ended before it could be interrupted');
  await stage.sleep(100);
  const names = node.disk.stat(dataDirectory) === null ? [] : node.disk.list(dataDirectory);
  if (names.some((one) => !one.startsWith('.lock')) && !names.includes('.jackdaw-restoring')) {
    throw new CheckFailure('InterruptedRestoreIsMarked', `${node.host} has ${names.join()}`);
  }
  await attempt();
}
