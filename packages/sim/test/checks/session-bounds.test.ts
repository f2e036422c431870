/**
 * Tests the time bounds on ISR shrinking and broker fencing: a leader must remove a stuck follower in time, and the controller
 * must not fence a broker that it can reach.
 */
import { test } from 'node:test';
import type { MetadataSafety } from '../../src/checks/metadata-safety.ts';
import type { Reach } from '../../src/checks/reach.ts';
import { SessionBounds } from '../../src/checks/session-bounds.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { assertCheckFails } from './fakes.ts';

interface Conditions {
  /** When the leader's disk last became healthy, in virtual ms. */
  readonly diskSinceMs?: number;
  /** When the leader's connection to the controller last became healthy, in virtual ms. */
  readonly healthySinceMs?: number;
  readonly stragglerMs?: number;
}

/** Simulates follower 2 staying in the ISR without progress until `untilMs`. Node 3 is the leader and node 1 the controller. */
function keepsStuckFollower(untilMs: number, { diskSinceMs = 0, healthySinceMs = 0, stragglerMs = 0 }: Conditions = {}): void {
  const loop = { nowMs: 0 };
  const network = { meanDelayMs: 0.5, stragglers: stragglerMs > 0 ? 0.1 : 0, stragglerMs };
  const knobs = { network, disk: { meanSyncMs: 0.5, stalls: 0, stallMs: 0 } };
  const plan = { knobs, faults: [], buggify: 0, settings: { 'broker.session.timeout.ms': '9000' } };
  const cluster = { world: { loop }, plan } as unknown as SimCluster;
  const zero = (): number => 0;
  const reach = {
    quorumSinceMs: zero,
    upSinceMs: zero,
    silentSinceMs: () => Infinity,
    healthySinceMs: () => healthySinceMs,
    diskSinceMs: () => diskSinceMs,
  };
  const leader = { committedIsr: [2, 3], follower: () => ({ durableOffset: 0 }) };
  const localReplica = { role: { kind: 'leader', leader }, log: { logEndOffset: 32 }, topicName: 't1', partition: 0 };
  const live = (id: number, role: string, partitions: readonly object[]): LiveNode => {
    const quorum = { softState: { role, term: 1 } };
    const config = { view: { number: () => 300 } };
    const replicas = { partitions: () => partitions, lagMonitor: { lastOpenedMs: zero } };
    const services = { quorum, image: () => ({ appliedTerm: 1 }), replicas, config };
    return { node: { id }, services, label: `node ${id}`, cluster } as unknown as LiveNode;
  };
  const bounds = new SessionBounds(reach as unknown as Reach, { image: { brokers: new Map() } } as unknown as MetadataSafety);
  bounds.onEvent(live(1, 'leader', []));
  bounds.onEvent(live(3, 'observer', [localReplica]));
  for (; loop.nowMs <= untilMs; loop.nowMs += 50) bounds.onTime(cluster);
}

test('a stuck follower that stays in the ISR too long is detected (StuckFollowerLeavesIsr, A16)', () => {
  keepsStuckFollower(2_000);
  assertCheckFails('StuckFollowerLeavesIsr', () => keepsStuckFollower(2_600));
});

test('a possibly deposed leader gets time to receive and persist the new metadata (seeds 400145, 412472)', () => {
  keepsStuckFollower(4_900, { healthySinceMs: 4_000 });
  assertCheckFails('StuckFollowerLeavesIsr', () => keepsStuckFollower(5_100, { healthySinceMs: 4_000 }));
  keepsStuckFollower(4_900, { diskSinceMs: 4_000 });
  assertCheckFails('StuckFollowerLeavesIsr', () => keepsStuckFollower(5_100, { diskSinceMs: 4_000 }));
});

test("the deadline after a link recovers allows for the run's longest message delay", () => {
  keepsStuckFollower(9_900, { healthySinceMs: 4_000, stragglerMs: 5_000 });
  assertCheckFails('StuckFollowerLeavesIsr', () => keepsStuckFollower(10_100, { healthySinceMs: 4_000, stragglerMs: 5_000 }));
});

/**
 * Simulates the controller (node 1) fencing a broker at 10,000 ms. `times` specifies when the brokers started and when they
 * became connected.
 */
function endsSession(times: {
  readonly upSinceMs: number;
  readonly healthySinceMs?: number;
  readonly isStopping?: boolean;
}): void {
  const { upSinceMs, healthySinceMs, isStopping = false } = times;
  const ids = healthySinceMs === undefined ? [1] : [1, 2];
  const zeroKnobs = { rpc: { loss: 0, reordering: 0 }, network: { stragglers: 0 }, disk: { stalls: 0 } };
  const plan = { knobs: zeroKnobs, faults: [], buggify: 0, settings: { 'broker.session.timeout.ms': '1000' } };
  const loop = { nowMs: 0 };
  const cluster = { world: { loop }, plan, nodes: ids.map((id) => ({ id, isBroker: true, starts: 1, isStopping })) };
  const reach = { upSinceMs: () => upSinceMs, healthySinceMs: () => Math.max(upSinceMs, healthySinceMs ?? 0) };
  const brokers = new Map(ids.map((id) => [id, { brokerEpoch: id, fenced: false }]));
  const bounds = new SessionBounds(reach as unknown as Reach, { image: { brokers } } as unknown as MetadataSafety);
  bounds.onTime(cluster as unknown as SimCluster);
  loop.nowMs = 10_000;
  const live = { node: { id: 1 }, label: 'node 1', cluster } as unknown as LiveNode;
  bounds.onMark(live, 'controller: broker fenced because its session ended');
}

test('a session that expires although all brokers were connected is detected (LivelyBrokerIsNotFenced, B19)', () => {
  assertCheckFails('LivelyBrokerIsNotFenced', () => endsSession({ upSinceMs: 0, healthySinceMs: 7_000 }));
  endsSession({ upSinceMs: 0, healthySinceMs: 7_001 });
});

test("fencing the controller's own broker is detected, unless the process was paused (seed 702736)", () => {
  assertCheckFails('LivelyBrokerIsNotFenced', () => endsSession({ upSinceMs: 7_000 }));
  endsSession({ upSinceMs: 7_001 });
  endsSession({ upSinceMs: Infinity });
});

test('the session of a broker that is shutting down may expire while it is still running (seed 5786)', () => {
  endsSession({ upSinceMs: 0, healthySinceMs: 7_000, isStopping: true });
});
