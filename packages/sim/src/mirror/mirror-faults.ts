/** The faults that the simulator injects while a mirror is running. Each fault ends before the next one begins. */
import { expectDefined } from '@jackdaw/base';
import {
  alterConfigs,
  alterMirrorTopics,
  apis,
  deleteRecords,
  deleteTopics,
  describeMirrors,
  listOffsets,
  mirrorLag,
  problemOf,
  type MirrorStatus,
} from '@jackdaw/client';
import { configResourceTypes } from '@jackdaw/metadata';
import { CheckFailure } from '../checks/check.ts';
import type { SimNode } from '../node/sim-node.ts';
import { expectNoAbortedRecords } from './mirror-checks.ts';
import { deleteRetentionMs, eventPartitions } from './source-applications.ts';
import type { Side, Stage } from './two-clusters.ts';

export const mirrorName = 'old';

export const mirrorFaults: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  'crash a source broker': (stage) => crash(stage, anyNode(stage, 'source')),
  'crash a target broker': (stage) => crash(stage, anyNode(stage, 'target')),

  'cut the link': async (stage) => {
    const { clusters } = stage;
    const { network } = clusters.world;
    const durationMs = clusters.prng.between(2_000, 60_000);
    clusters.eachLink((from, to) => network.block(from, to));
    await clusters.sleep(durationMs);
    if (durationMs > 40_000) await expectOutageReported(stage);
    clusters.eachLink((from, to) => network.open(from, to));
  },

  'slow the link': async ({ clusters }) => {
    const { network } = clusters.world;
    const latencyMs = clusters.prng.between(200, 3_000);
    clusters.eachLink((from, to) => network.slow(from, to, latencyMs));
    await clusters.sleep(clusters.prng.between(5_000, 20_000));
    clusters.eachLink((from, to) => network.slow(from, to, 0));
  },

  'limit the rate': async (stage) => {
    await configureMirror(stage, { 'bytes.per.second': String(stage.clusters.prng.between(100, 1_000)) });
    await stage.clusters.sleep(stage.clusters.prng.between(5_000, 25_000));
    await configureMirror(stage, { 'bytes.per.second': '-1' });
  },

  'pause for long': async (stage) => {
    await configureMirror(stage, { 'mirror.state': 'paused' });
    await stage.clusters.sleep(stage.clusters.prng.between(deleteRetentionMs / 2, 4 * deleteRetentionMs));
    await configureMirror(stage, { 'mirror.state': 'running' });
  },

  // Pauses the mirror until the source has deleted tombstones that were not copied. Raising `delete.retention.ms` afterwards does
  // not bring them back, so the mirror must not resume the copy, even under a new leader.
  'pause for too long and raise delete.retention.ms': async (stage) => {
    const { clusters, source } = stage;
    const setRetention = (ms: number): Promise<unknown> =>
      clusters.retrying('alter configs', () =>
        alterConfigs(source, { type: 'topic', name: 'table' }, [
          { key: 'delete.retention.ms', value: String(ms), operation: 'set' },
        ]),
      );
    await configureMirror(stage, { 'mirror.state': 'paused' });
    await clusters.sleep(5 * deleteRetentionMs);
    await setRetention(100 * deleteRetentionMs);
    await configureMirror(stage, { 'mirror.state': 'running' });
    await clusters.sleep(5_000);
    await Promise.all(clusters.nodes.target.map((node) => crash(stage, node)));
  },

  // Pauses the mirror and deletes the already copied records from the source, as Kafka Streams does when it purges its
  // repartition topics.
  'pause and delete what was copied': async (stage) => {
    const { clusters, source, target } = stage;
    await configureMirror(stage, { 'mirror.state': 'paused' });
    await clusters.sleep(12_000);
    const queries = eventPartitions.map((partition) => ({ topic: 'events', partition, at: 'latest' as const }));
    const ends = await clusters.retrying('list offsets', () => listOffsets(target, queries));
    const deletions = ends.map(({ topic, partition, offset }) => ({ topic, partition, beforeOffset: offset }));
    await clusters.retrying('delete records', () => deleteRecords(source, deletions));
    await configureMirror(stage, { 'mirror.state': 'running' });
    await clusters.until('MirrorContinues', 15_000, async () => {
      const now = await listOffsets(target, queries);
      return now.every(({ offset }, i) => offset > (ends[i]?.offset ?? 0)) ? null : `events still ends at ${now[0]?.offset}`;
    });
  },

  // Imitates a topic management tool that replaces all configs of a mirrored topic, or deletes those that it does not know. The
  // topic must stay mirrored.
  'replace the configs of a copy': async ({ clusters, target }) => {
    const resources = [{ resourceType: configResourceTypes.topic, resourceName: 'events', configs: [] }];
    await clusters.retrying('alter configs', async () => {
      await target.callAny(apis.alterConfigs, { resources, validateOnly: false });
      await alterConfigs(target, { type: 'topic', name: 'events' }, [{ key: 'mirror.name', value: null, operation: 'delete' }]);
    });
    await clusters.sleep(1_000);
    const { topics } = await statusOf({ clusters, target });
    if (!topics.some(({ topic }) => topic === 'events'))
      throw new CheckFailure('CopyStaysReadOnly', 'events is no longer mirrored');
  },

  'promote too early and cancel': async (stage) => {
    const { clusters, target } = stage;
    await configureMirror(stage, { 'promotion.idle.ms': '20000' });
    await clusters.retrying('promote', () => alterMirrorTopics(target, mirrorName, 'promote', ['events']));
    await clusters.sleep(clusters.prng.between(1_000, 15_000));
    const [outcome] = await clusters.retrying('cancel', () => alterMirrorTopics(target, mirrorName, 'cancel', ['events']));
    if (outcome?.error !== undefined) throw new CheckFailure('PromotionWaitsForIdleSource', outcome.error.message);
    await configureMirror(stage, { 'promotion.idle.ms': '3000' });
  },
};

export function anyNode({ clusters }: Stage, side: Side): SimNode {
  const nodes = clusters.nodes[side];
  return expectDefined(nodes[clusters.prng.below(nodes.length)], 'the index is in range');
}

/** Kills a node or cuts its power, and restarts it. */
export async function crash({ clusters }: Stage, node: SimNode): Promise<void> {
  clusters.note(`${node.host} crashes`);
  if (clusters.prng.chance(0.5)) node.kill('killed', 'processOnly');
  else node.kill('power', 'random');
  await clusters.sleep(clusters.prng.between(200, 10_000));
  node.start();
  await clusters.sleep(3_000);
}

export async function configureMirror({ clusters, target }: Stage, configs: Readonly<Record<string, string>>): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
  await clusters.until('Convergence', 60_000, async () => {
    const { error } = await alterConfigs(target, { type: 'mirror', name: mirrorName }, changes);
    return error?.message ?? null;
  });
}

export function statusOf({ clusters, target }: Pick<Stage, 'clusters' | 'target'>): Promise<MirrorStatus> {
  return clusters.retrying('describe the mirror', async () =>
    expectDefined((await describeMirrors(target))[0], 'the mirror exists'),
  );
}

/** Deletes the mirrored topics whose status recommends `mirror recopy`, so that they are copied again. False if none does. */
export async function recopyIfAsked(stage: Stage): Promise<boolean> {
  const { clusters, target } = stage;
  const stale = (await statusOf(stage)).topics.filter((topic) => problemOf(topic)?.includes('mirror recopy') === true);
  if (stale.length === 0) return false;
  clusters.note('the copy is made again');
  await expectNoAbortedRecords(stage);
  await clusters.retrying('delete the copy', () =>
    deleteTopics(
      target,
      stale.map(({ topic }) => topic),
    ),
  );
  return true;
}

async function expectOutageReported(stage: Stage): Promise<void> {
  const silent = (await statusOf(stage)).topics.find((topic) => problemOf(topic) === null || mirrorLag(topic) === 0);
  if (silent !== undefined)
    throw new CheckFailure('OutageIsReported', `the status of ${silent.topic} is ${JSON.stringify(silent)}`);
}
