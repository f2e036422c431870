/**
 * Minimal regression tests for bugs that the simulator found.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSmallFile, type PartitionLog } from '@jackdaw/log';
import type { Partition } from '@jackdaw/broker';
import type { NumberKey } from '@jackdaw/metadata';
import { encodeBatch } from '@jackdaw/protocol';
import { calmPlan } from '../../src/cluster/draw-plan.ts';
import { whatIsNotAtRest } from '../../src/cluster/at-rest.ts';
import type { SimNode } from '../../src/node/sim-node.ts';
import { simulate } from './world.ts';

test('non-voting brokers join a cluster with a single voter', () => {
  const { nodes } = calmPlan(1);
  const roles = ['broker,controller', 'broker', 'broker'] as const;
  return simulate(
    ({ cluster, until }) => {
      until('all is at rest', () => whatIsNotAtRest(cluster) === null);
      assert.equal(new Set(cluster.running.map(({ services }) => services?.clusterId())).size, 1);
    },
    { nodes: nodes.map((node, at) => ({ ...node, roles: roles[at] ?? 'broker' })), voters: [1] },
  );
});

test('A18: a broker stopped before it could register still remembers its previous registration', () =>
  simulate(({ cluster, until }) => {
    const node = cluster.nodes.find((one) => one !== cluster.controller);
    assert.ok(node !== undefined);
    const registered = cluster.controller?.services?.image().brokers.get(node.id);
    assert.ok(registered !== undefined);
    node.kill('killed', 'processOnly');
    const { network } = cluster.world;
    for (const { host } of cluster.nodes) {
      network.block(host, node.host);
      network.block(node.host, host);
    }
    node.start();
    until('it tries to register', () => node.broker !== null);
    node.stop();
    until('it has stopped', () => !node.isRunning);
    const stored = readSmallFile(node.disk, '/data/last-registration.json');
    const { incarnationIds } = JSON.parse(Buffer.from(stored ?? []).toString()) as { incarnationIds: string[] };
    assert.ok(
      incarnationIds.includes(registered.incarnationId),
      `${registered.incarnationId} is not among ${incarnationIds.join(', ')}`,
    );
  }));

test('F12: a broker with a failed, hanging disk is fenced long before it exits (seed 222774)', () =>
  simulate(({ cluster, until, run }) => {
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    const victim = cluster.nodes.find((one) => one !== cluster.controller && leaderLog(one) !== undefined);
    const log = victim === undefined ? undefined : leaderLog(victim);
    assert.ok(victim !== undefined && log !== undefined);
    appendOne(log);
    until('it is durable', () => log.durableOffset === log.logEndOffset);
    // The periodic checkpoint now hangs, and shutdown waits for it.
    victim.disk.holdSyncs = true;
    run(2 * settingOf(victim, 'replica.high.watermark.checkpoint.interval.ms'));
    victim.disk.failing.add('write');
    appendOne(log);
    const isFenced = (): boolean => cluster.controller?.services?.image().brokers.get(victim.id)?.fenced ?? false;
    until('it is fenced', isFenced, settingOf(victim, 'broker.disconnect.fencing.ms') + 200);
    assert.ok(victim.isRunning, 'it waits for its disk');
    victim.disk.failing.delete('write');
    victim.disk.holdSyncs = false;
    victim.disk.releaseSyncs();
    until('it has ended', () => !victim.isRunning);
  }));

test('A2, A8: a restarted broker does not start following based on possibly stale metadata on its disk (seed 10480)', () =>
  simulate(({ cluster, until, run }) => {
    until('all is at rest', () => whatIsNotAtRest(cluster) === null);
    const { network } = cluster.world;
    const leader = cluster.nodes.find((one) => one !== cluster.controller && leaderLog(one) !== undefined);
    const victim = cluster.nodes.find((one) => one !== cluster.controller && one !== leader);
    const { controller } = cluster;
    assert.ok(leader !== undefined && victim !== undefined && controller !== null);
    victim.kill('killed', 'processOnly');
    network.block(victim.host, controller.host);
    network.block(controller.host, victim.host);
    victim.start();
    until('its logs are open', () => replicasOn(victim).some(({ log }) => log !== null));
    const log = leaderLog(leader);
    assert.ok(log !== undefined);
    const end = log.logEndOffset;
    appendOne(log);
    run(1_000);
    assert.deepEqual(new Set(replicasOn(victim).map(({ role }) => role.kind)), new Set(['none']));
    const ofVictim = replicasOn(victim).find((one) => one.name === log.name)?.log;
    assert.equal(ofVictim?.logEndOffset, end);
    network.heal();
    until('it follows again', () => ofVictim.logEndOffset === end + 1);
  }));

function replicasOn({ services }: SimNode): Partition[] {
  return [...(services?.replicas.partitions() ?? [])];
}

function settingOf({ services }: SimNode, name: NumberKey): number {
  return services?.config.view.number(name) ?? 0;
}

/** Returns the log of one of the partitions of topic t1 for which this node is the leader. */
function leaderLog({ services }: SimNode): PartitionLog | undefined {
  const localReplica = [...(services?.replicas.partitions() ?? [])].find(
    ({ role, topicName }) => role.kind === 'leader' && topicName === 't1',
  );
  return localReplica?.log ?? undefined;
}

function appendOne(log: PartitionLog): void {
  const records = [{ key: null, value: Buffer.from('one'), timestamp: 0 }];
  log.appendAsLeader(encodeBatch({ records }), { leaderEpoch: log.latestEpoch() ?? 0, nowMs: 0 });
}
