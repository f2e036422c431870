/**
 * Scenarios for broker registrations and sessions: brokers that restart quickly or are unregistered while they run, a
 * controller whose clock jumps, and a second process with the id of a running node.
 */
import { sometimes } from '@jackdaw/base';
import { isUncounted } from '../faults/atlas.ts';
import { pick, pickTarget, type FaultContext } from '../faults/context.ts';
import { unregister } from '../faults/membership-faults.ts';
import { holdDown } from '../faults/process-faults.ts';
import { isolated, when } from '../faults/steps.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, type Scenario } from './scenario.ts';

export const blinkingBrokers: Scenario = {
  name: 'registration/quick-restart',
  reaches: ['controller: duplicate registration rejected'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['blink', 'any', 200, 700],
      ['blink', 'any', 1_000, 1_500],
      ['blink', 'any', 2_500, 3_000],
    ]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000' },
    workload: busy,
  })),
};

/** Cuts a broker's power so briefly that the broker is back before the controller notices the outage. */
export function blink(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const brokers = cluster.running.filter((one) => one.isBroker && one !== cluster.controller);
  if (brokers.length === 0) return;
  const node = pick(prng, brokers);
  const { controller } = cluster;
  holdDown(context, node, prng.between(1, 40));
  node.kill('power', 'random');
  if (controller === null) return;
  // Once the broker is able to register, make the controller's probe of the broker's previous process time out.
  when(context, {
    pollMs: 1,
    isDue: () => node.services?.quorum.softState.leaderId === controller.id,
    onDue: () => {
      const { network } = cluster.world;
      network.slow(controller.host, node.host, prng.between(260, 700));
      book.undoAfter(prng.between(800, 1_600), () => network.slow(controller.host, node.host, 0));
    },
  });
}

export const unregisteredBrokers: Scenario = {
  name: 'registration/unregistered',
  reaches: ['broker: registers again after a stale broker epoch'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['unregister-away', 'leader', 200, 800],
      ['unregister-away', 'leader', 1_800, 2_400],
    ]),
    settings: { ...fastFailover, ...redundant, 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 3),
    workload: busy,
  })),
};

/** Unregisters a broker that is isolated and fenced but still running, and then reconnects it. */
export function unregisterAway(context: FaultContext): void {
  const { cluster, action, book } = context;
  const node = pickTarget(context);
  if (node === null || !node.isBroker || node === cluster.controller) return;
  const undo = isolated(context, node);
  when(context, {
    isDue: () => isUncounted(cluster, node.id),
    onDue: () => {
      sometimes('fault: a broker that runs is unregistered');
      unregister(context, node, () => book.undoAfter(action.durationMs, undo));
    },
    otherwise: undo,
  });
}

export const rollingStops: Scenario = {
  name: 'registration/rolling-stops',
  reaches: ['controller: broker registered again after a clean stop'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2, 3, 4, 5].map((at) => ['stop', 'any', 200 + at * 600, 600 + at * 600] as const),
    ),
    settings: fastFailover,
    isBuggy: true,
  })),
};

/** The controller changes one partition at a time, and the brokers react in between, as they do with thousands of partitions. */
export const smallBatches: Scenario = {
  name: 'registration/small-batches',
  reaches: ['controller: many partitions changed in parts'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['kill', 'leader', 200, 600],
      [prng.chance(0.5) ? 'kill' : 'stop', prng.chance(0.5) ? 'controller' : 'any', 600, 1_800],
      [prng.chance(0.5) ? 'power-cut-all' : 'isolate', 'any', 2_400, 3_200],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3, 6),
    workload: busy,
    always: ['controller: few changes in a decision', "broker: controller's next batch is delayed"],
  })),
};

/** The controller's wall clock jumps after a period in which all brokers were healthy. */
export const jumpingController: Scenario = {
  name: 'registration/clock-jumps',
  reaches: ['fault: a wall clock jumps back'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['clock-jump', 'controller', 3_200, 3_400],
      ['clock-jump', 'controller', 3_500, 3_700],
      ['clock-jump', 'controller', 3_800, 4_000],
    ]),
    settings: fastFailover,
    workload: busy,
    isAlone: true,
  })),
};

/**
 * Starts duplicate processes while the original processes stay healthy, so that the cluster has no reason to consider an
 * original dead.
 */
export const copiedNodes: Scenario = {
  name: 'registration/duplicate-id',
  reaches: ['fault: a machine is copied while it runs', 'fault: a second process has the id of a node that runs'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['join', 'any', 50, 200],
      ['duplicate', 'any', 500, 900, prng.between(500, 2_500)],
      ['kill', 'controller', 1_300, 1_800, 400],
      ['duplicate', 'controller', 2_300, 2_600, prng.between(500, 1_500)],
      ['duplicate', 'follower', 2_300, 2_600, prng.between(500, 1_500)],
    ]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': String(prng.chance(0.5) ? 600 : 3_000) },
    topics: topicsOf(prng, 3, 1),
    workload: { ...busy, maxRecords: 100 },
    isAlone: true,
    newcomers: 1,
  })),
};

/**
 * Starts a second process with the same `node.id` as a running node, as if a config had been copied or a machine cloned. The
 * duplicate must have no effect while the original process is alive. When the original dies, the duplicate is killed too. It
 * could safely take over at that point, but the checks observe only the original's disk.
 */
export function duplicate(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node?.process === undefined || node.process === null || node.broker === null || node.isStopping) return;
  const other = cluster.duplicateOf(node);
  const hasDisks = prng.chance(0.5);
  if (hasDisks) other.copyDisksOf(node);
  if (hasDisks) sometimes('fault: a machine is copied while it runs');
  else sometimes('fault: a second process has the id of a node that runs');
  cluster.note(other.host, `starts as node ${node.id}, ${hasDisks ? 'with a copy of its disks' : 'with empty disks'}`);
  other.start();
  const end = (): void => other.kill('killed', 'processOnly');
  node.process.onDeath(end);
  book.undoAfter(action.durationMs, end);
}
