/**
 * Simulates a cluster with tiered storage: applications write and read while brokers and the store fail. At the end every replica
 * must empty its disk, every acknowledged record must be read back from the store, and deleting the topics must empty the store.
 */
import { expectDefined, Prng } from '@jackdaw/base';
import { deleteTopics, listTopics } from '@jackdaw/client';
import { inOwnTurn } from '../kernel/own-turn.ts';
import { Trace } from '../kernel/trace.ts';
import type { Profile } from '../profile.ts';
import type { RunOptions, RunResult } from '../run.ts';
import { runScript } from '../stage-run.ts';
import { calmStore } from './faulty-store.ts';
import { TierApplications, topic } from './tier-applications.ts';
import { tierFaults } from './tier-faults.ts';
import { TierSafety } from './tier-safety.ts';
import { TierStage } from './tier-stage.ts';

export interface TierPlan {
  readonly seed: number;
  /** Names of `tierFaults`, in order. */
  readonly faults: readonly string[];
  /** The probability of each kind of failure for a call to the store, throughout the faults. */
  readonly flakiness: number;
}

const faultsPerRun = 3;

export const tierProfile: Profile<TierPlan> = { draw: drawTierPlan, run: runTier, seedTimeoutSeconds: 300 };

function drawTierPlan(seed: number): TierPlan {
  const prng = new Prng(seed);
  return { seed, faults: prng.shuffled(Object.keys(tierFaults)).slice(0, faultsPerRun), flakiness: prng.below(4) * 0.03 };
}

export function runTier(plan: TierPlan, { story }: RunOptions = {}): Promise<RunResult> {
  return inOwnTurn(() => {
    const stage = new TierStage(plan.seed, new Trace(story));
    return runScript(plan.seed, stage, () => play(stage, plan));
  });
}

async function play(stage: TierStage, { faults, flakiness }: TierPlan): Promise<void> {
  const { prng, world, nodes, store } = stage;
  const cluster = await stage.connect();
  const applications = new TierApplications(stage, await stage.connect());
  const checks = applications.partitions.map((record) => new TierSafety(stage, record));
  world.loop.onSettled = () => {
    try {
      for (const one of checks) one.check();
    } catch (error) {
      stage.fail(error);
    }
  };
  store.weather = { maxLatencyMs: 200, failures: flakiness, lostResponses: flakiness, lateCalls: flakiness };
  await applications.start();
  await stage.sleep(6_000);
  for (const name of faults) {
    await stage.sleep(prng.between(2_000, 8_000));
    stage.note(name);
    await expectDefined(tierFaults[name], `there is no fault "${name}"`)({ stage, cluster, applications });
  }
  stage.note('the store is calm');
  store.weather = calmStore;
  await applications.stop();
  await stage.until('DisksAreFreed', 120_000, () => {
    const replicas = nodes.flatMap(({ services }) => [...(services?.replicas.ofTopic(topic) ?? [])]);
    const full = replicas.find(({ size }) => size?.sizeBytes !== 0);
    return full === undefined ? null : `a replica of ${full.name} has ${full.size?.sizeBytes} bytes`;
  });
  await applications.readAll();

  world.loop.onSettled = null;
  const names = (await listTopics(cluster)).map(({ name }) => name).filter((name) => !name.startsWith('__'));
  await stage.retrying('delete the topics', () => deleteTopics(cluster, names));
  if (prng.chance(0.5)) for (const node of nodes) node.kill('power', 'random');
  for (const node of nodes) node.start();
  await stage.until('ObjectsAreDeleted', 120_000, () => {
    const left = world.store.keys().find((key) => key.includes('/topics/'));
    return (
      left ?? (nodes.every(({ services }) => services?.image().tiers.isEmpty === true) ? null : 'the metadata still has a tier')
    );
  });
}
