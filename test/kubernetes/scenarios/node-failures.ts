/** Drains nodes, powers them off and replaces them, as docs/operate/kubernetes.md describes. */
import assert from 'node:assert/strict';
import { expectDefined } from '@jackdaw/base';
import { topic } from '../load.ts';
import { power, spareNode, zoneOf } from '../nodes.ts';
import { poll, timeout, withoutLogins, type Release, type Values } from '../release.ts';
import { topics, type Trial } from '../trial.ts';

export async function drainNodes(trial: Trial): Promise<void> {
  const { release } = trial;
  for (const [ordinal, node] of (await installOnThreeNodes(trial)).entries()) {
    const other = (ordinal + 1) % 3;
    await trial.online(`drain the node of broker ${ordinal}`, async () => {
      await expectNoRisk(trial, 'before');
      await release.jackdaw('cluster', 'restart-safe', '--wait', '5m');
      await release.kubectl('drain', node, '--ignore-daemonsets', '--delete-emptydir-data', timeout);
      assert.equal((await trial.noteHealth('during', other)).healthy, false);
      assert.equal(await release.mayEvict(other), false);
      await release.kubectl('uncordon', node);
      await release.awaitRollout();
    });
  }
}

export async function powerOffNode(trial: Trial): Promise<void> {
  const { release } = trial;
  // No pod may become ready merely because it has waited for long.
  const nodes = await installOnThreeNodes(trial, { config: { 'jackdaw.ready.settled.timeout.ms': 3_600_000 } });
  const { controllerId } = await release.health();
  const node = expectDefined(nodes[controllerId], 'the controller is a broker');
  const [lower = 0, higher = 0] = [0, 1, 2].filter((id) => id !== controllerId);

  await trial.failover("power off the controller's node", async () => {
    await expectNoRisk(trial, 'before');
    await power('off', node);
    // Until Kubernetes notices, the service sends some of these commands to the dead pod.
    do assert.equal((await release.health(lower)).healthy, false);
    while ((await release.kubectl('get', 'statefulset', release.name, '-o', 'jsonpath={.status.readyReplicas}')) === '3');
    await trial.noteHealth('during', lower);
    assert.equal(await release.mayEvict(lower), false);
  });

  await trial.withDowntime('restart both other brokers meanwhile', async () => {
    await restartPod(release, lower);
    assert.deepEqual(await readyAmong(release, [lower, higher]), [higher]);
    await restartPod(release, higher);
    await poll('a ready pod', async () => (await readyAmong(release, [lower, higher])).length > 0 || undefined);
    assert.deepEqual(await readyAmong(release, [lower, higher]), [lower]);
    await poll('a new client', () => release.jackdawIn(higher, '-b', `${release.host}:9092`, 'cluster', 'ping'));
    assert.deepEqual([await release.mayEvict(lower), await release.mayEvict(higher)], [false, false]);
    await trial.noteHealth('during', higher);
  });

  await trial.online('power the node on', async () => {
    await power('on', node);
    await release.awaitRollout();
    await expectNoRisk(trial, 'after');
  });
}

/** Without a spare node, the replaced broker lands beside another. Health must say so, until it has moved to a new node. */
export async function loseNode(trial: Trial): Promise<void> {
  const { release } = trial;
  const [node = ''] = await installOnThreeNodes(trial);

  await trial.failover('lose a node with its volume, without a spare node', async () => {
    await expectNoRisk(trial, 'before');
    await power('off', node);
    assert.equal((await trial.noteHealth('during', 1)).healthy, false);
    await release.kubectl('wait', `node/${node}`, '--for=condition=Ready=Unknown', timeout);
    await release.loseVolume(0, '--force');
    await release.awaitRollout();
    const [shared] = await release.nodes();
    assert.match((await trial.noteHealth('after')).warnings.join(), new RegExp(`losing machine ${shared} would end the quorum`));
  });
  await trial.rejected('require separate nodes while two brokers share one', /several brokers run on node-/, () =>
    release.startUpgrade({ requireSeparateNodes: true }),
  );

  await trial.online('move the broker to a new node', async () => {
    await release.kubectl('uncordon', spareNode);
    await release.jackdaw('cluster', 'restart-safe', '0', '--wait', '5m');
    await release.loseVolume(0);
    await release.awaitRollout();
    assert.equal((await release.nodes())[0], spareNode);
    await expectNoRisk(trial, 'after');
  });
  await trial.online('require separate nodes', () => release.upgrade({ requireSeparateNodes: true }));
}

/** Turns racks on in a running cluster, in which two of four brokers share a zone. */
export async function loseZone(trial: Trial): Promise<void> {
  const { release } = trial;
  await release.install({ topics: [...topics, { name: 'others', partitions: 50 }], ...withoutLogins });
  assert.equal(new Set((await release.nodes()).map((node) => zoneOf.get(node))).size, 3);
  await trial.writeTo();
  const awaitBalance = (): Promise<unknown> =>
    poll('a balanced cluster', async () => {
      const { moving, brokers } = JSON.parse(await release.jackdaw('cluster', 'balance', '-o', 'json')) as Balance;
      return (moving === 0 && brokers.every(({ state }) => state === 'up')) || undefined;
    });

  await trial.online('add a broker, and turn racks on', async () => {
    await release.upgrade({ replicaCount: 4 });
    await poll('replicas on the new broker', async () => (await leadersOf(release, 'others')).includes(3) || undefined);
    await awaitBalance();
    assert.match(await release.startUpgrade({ rack: { enabled: true } }), /jackdaw cluster balance --now/);
    await release.awaitRollout();
    assert.match((await trial.noteHealth('after')).warnings.join(), /losing rack zone-1 would stop .*cluster balance --now/);
  });
  await trial.online('move the replicas', async () => {
    await release.jackdaw('cluster', 'balance', '--now');
    await awaitBalance();
    const leaders = await leadersOf(release, topic);
    for (const id of leaders) assert.ok(leaders.filter((other) => other === id).length <= 2, leaders.join());
  });

  const nodes = await release.nodes();
  const lost = nodes.filter((node) => zoneOf.get(node) === 'zone-1');
  const survivor = nodes.findIndex((node) => !lost.includes(node));
  assert.equal(lost.length, 2);
  await trial.failover('power off the zone with two brokers', async () => {
    await expectNoRisk(trial, 'before');
    await power('off', ...lost);
    await release.kubectl('wait', 'node', ...lost, '--for=condition=Ready=Unknown', timeout);
    assert.equal((await trial.noteHealth('during', survivor)).healthy, false);
  });
  await trial.online('power the zone on', async () => {
    await power('on', ...lost);
    await release.awaitRollout();
    await expectNoRisk(trial, 'after');
  });
}

interface Balance {
  readonly moving: number;
  readonly brokers: readonly { readonly state: string }[];
}

/** Also starts the load. Returns the node of each broker. */
async function installOnThreeNodes(trial: Trial, values: Values = {}): Promise<string[]> {
  await trial.release.kubectl('cordon', spareNode);
  await trial.release.install({ topics, ...withoutLogins, ...values });
  await trial.writeTo();
  return await trial.release.nodes();
}

async function expectNoRisk(trial: Trial, moment: 'before' | 'after'): Promise<void> {
  const { healthy, warnings } = await trial.noteHealth(moment);
  assert.deepEqual({ healthy, warnings }, { healthy: true, warnings: [] });
}

/** Waits until the new pod serves and has passed its startup probe, whether or not it becomes ready. */
async function restartPod(release: Release, ordinal: number): Promise<void> {
  const pod = `pod/${release.name}-${ordinal}`;
  await release.kubectl('delete', pod);
  await release.kubectl('wait', pod, '--for=create', timeout);
  await release.kubectl('wait', pod, '--for=jsonpath={.status.containerStatuses[0].started}=true', timeout);
  await poll('a serving broker', () => release.jackdawIn(ordinal, '-b', 'localhost:9092', 'cluster', 'ping'));
}

/** Reads the pods' Ready condition, which is what the service and the disruption budget go by. */
async function readyAmong(release: Release, ordinals: readonly number[]): Promise<number[]> {
  const pods = ordinals.map((ordinal) => `${release.name}-${ordinal}`);
  const statuses = await release.kubectl(
    'get',
    'pod',
    ...pods,
    '-o',
    'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}',
  );
  return ordinals.filter((_, index) => statuses.split(' ')[index] === 'True');
}

/** Returns the preferred leader of each partition. */
async function leadersOf(release: Release, name: string): Promise<number[]> {
  const described = await release.jackdaw('topic', 'describe', name, '--partitions', '-o', 'kafka');
  return [...described.matchAll(/\tReplicas: (\d+)/g)].map(([, id]) => Number(id));
}
