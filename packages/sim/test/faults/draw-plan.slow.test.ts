/**
 * Tests that generated plans are deterministic, valid for a cluster, and varied.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { drawPlan } from '../../src/cluster/draw-plan.ts';
import { quorumOf } from '../../src/cluster/sim-cluster.ts';
import { victimOf } from '../../src/faults/atlas.ts';
import { clientProtocol, hasLogins } from '../../src/node/logins.ts';
import { scenarios } from '../../src/scenarios/table.ts';

const plans = Array.from({ length: 2_000 }, (_, seed) => drawPlan(seed));

test('a seed always generates the same plan', () => {
  for (const seed of [0, 1, 2_000_000_000]) assert.deepEqual(drawPlan(seed), drawPlan(seed));
});

test('every scenario has its own name, and its turn in the rotation', () => {
  assert.equal(new Set(plans.map(({ scenario }) => scenario)).size, scenarios.length);
});

test('every generated broker configuration is valid', () => {
  for (const plan of plans) {
    for (const { id, roles } of plan.nodes) {
      const forClients = roles === 'controller' ? '' : `${clientProtocol(plan.settings)}://node${id}:9092,`;
      const listeners = `${forClients}CONTROLLER://node${id}:9093`;
      const settings = { ...plan.settings, ...quorumOf(plan, { id, roles }), 'process.roles': roles, listeners };
      const sets = Object.entries({ ...settings, 'node.id': String(id), 'log.dirs': '/data' }).map((pair) => pair.join('='));
      const loaded = loadConfig({ env: {}, sets, hostname: `node${id}` });
      assert.ok(loaded.ok, loaded.ok ? '' : `seed ${plan.seed}: ${loaded.errors.join('; ')}`);
    }
  }
});

test('replication factors do not exceed the number of initially running brokers', () => {
  for (const { nodes, topics } of plans) {
    const brokers = nodes.filter(({ roles, startsAtOnce }) => roles !== 'controller' && startsAtOnce).length;
    assert.ok(brokers >= 1);
    for (const { replicationFactor, minInsyncReplicas, partitions } of topics) {
      // A reassignment may add replicas to a single-replica topic, so its min.insync.replicas may be 2.
      const highest = Math.max(replicationFactor, 2);
      assert.ok(replicationFactor <= brokers && minInsyncReplicas <= highest && partitions >= 1 && partitions <= 6);
    }
  }
});

test('the sole voter of a quorum is never chosen for disk corruption', () => {
  for (const plan of plans) {
    const victim = victimOf(plan);
    assert.ok(victim === null || plan.voters.length > 1 || !plan.voters.includes(victim));
  }
});

test('plans cover every fault kind, and some have no faults', () => {
  const kinds = new Set(plans.flatMap(({ faults }) => faults.map(({ kind }) => kind)));
  assert.equal(kinds.size, 85);
  assert.ok(plans.some(({ faults }) => faults.length === 0));
  assert.ok(plans.every(({ faults, chaosMs }) => faults.length <= 20 && faults.every(({ atMs }) => atMs < chaosMs)));
});

test('each option is enabled in some plans and disabled in others', () => {
  const isOn = [
    plans.map(({ knobs }) => knobs.rpc.loss > 0),
    plans.map(({ knobs }) => knobs.network.stragglers > 0),
    plans.map(({ knobs }) => knobs.sockets.slicing > 0),
    plans.map(({ knobs }) => knobs.disk.stalls > 0),
    plans.map(({ nodes }) => nodes.some(({ clockFault }) => clockFault.rate !== 1)),
    plans.map(({ nodes }) => nodes.some(({ startsAtOnce }) => !startsAtOnce)),
    plans.map(({ nodes }) => nodes.some(({ roles }) => roles === 'controller')),
    plans.map(({ settings }) => settings['jackdaw.durability'] === 'page-cache'),
    plans.map(({ settings }) => 'broker.session.timeout.ms' in settings),
    plans.map(({ wrongVerdicts = 0 }) => wrongVerdicts > 0),
    plans.map(({ settings }) => hasLogins(settings)),
  ];
  for (const values of isOn) assert.ok(values.includes(true) && values.includes(false));
});
