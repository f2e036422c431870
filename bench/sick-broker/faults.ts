/** The faults of the sick-broker benchmark. Each strikes one of a topic's three replicas. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import type { FaultCluster } from '../../test/faults/cluster.ts';
import { Namespaces } from '../../test/faults/network/namespaces.ts';
import type { Party } from '../../test/faults/network/network.ts';
import { hangingSyncs, misbehave, type Rule } from '../../test/faults/preload/misbehave.ts';

export interface Scene {
  readonly cluster: FaultCluster;
  readonly victim: number;
  /** The brokers of the other two replicas. The second is never the active controller. */
  readonly others: readonly [number, number];
}

export interface Fault {
  readonly name: string;
  readonly title: string;
  /** By default, the victim leads one of the three partitions, and is not the active controller. */
  readonly victim?: 'controller' | 'follower';
  /** With four brokers, the active controller is the one without a replica. Defaults to 3. */
  readonly brokers?: number;
  /** The client libraries that run besides the probe. */
  readonly clients?: 'default' | 'tuned';
  /** The least and the most time for which the fault is watched. In between, it ends once all loads have recovered. */
  readonly watchSeconds: readonly [number, number];
  /** Whether the result is the number of stalls, instead of the end of the last one. */
  readonly countsStalls?: boolean;
  readonly prepare?: (scene: Scene) => Promise<void>;
  /** The fault is watched at least until a returned promise resolves. */
  readonly inject: (scene: Scene) => void | Promise<void>;
}

const backlog = { topic: 'backlog', records: 1_000, recordBytes: 100_000, bytesPerSecond: 5_000_000 };

export const faults: readonly Fault[] = [
  {
    name: 'killed',
    title: 'the process is killed',
    watchSeconds: [5, 40],
    inject: ({ cluster, victim }) => cluster.kill(victim),
  },
  { name: 'hung-disk', title: 'fsync hangs', clients: 'default', watchSeconds: [15, 40], inject: onDisk(hangingSyncs) },
  {
    name: 'hung-controller',
    title: 'fsync hangs on the active controller',
    victim: 'controller',
    watchSeconds: [18, 40],
    inject: onDisk(hangingSyncs),
  },
  {
    name: 'slow-disk',
    title: 'fsync takes 300 ms',
    watchSeconds: [10, 40],
    inject: onDisk({ call: 'sync', delayMs: [300, 300] }),
  },
  {
    name: 'silent',
    title: 'the machine goes silent',
    clients: 'default',
    watchSeconds: [10, 70],
    inject: (scene) => cutLinks(scene, [...scene.others, 'clients']),
  },
  {
    name: 'silent-tuned',
    title: 'the machine goes silent',
    clients: 'tuned',
    watchSeconds: [15, 35],
    inject: (scene) => cutLinks(scene, [...scene.others, 'clients']),
  },
  {
    name: 'broken-link',
    title: 'one link breaks',
    watchSeconds: [10, 50],
    inject: (scene) => cutLinks(scene, [scene.others[1]]),
  },
  {
    name: 'flapping',
    title: 'a follower freezes three times for 7 s',
    victim: 'follower',
    watchSeconds: [0, 40],
    countsStalls: true,
    inject: async ({ cluster, victim }) => {
      for (let flaps = 0; flaps < 3; flaps++) {
        if (flaps > 0) await sleep(4_000);
        cluster.pause(victim);
        await sleep(7_000);
        cluster.resume(victim);
      }
    },
  },
  {
    name: 'replacement',
    title: 'an empty replacement copies 100 MB at 5 MB/s',
    victim: 'follower',
    watchSeconds: [28, 50],
    prepare: emptyTheVictim,
    inject: ({ cluster, victim }) => cluster.start(victim),
  },
  {
    name: 'cut-off-leader',
    title: 'a leader is cut off from its followers',
    brokers: 4,
    watchSeconds: [10, 45],
    inject: (scene) => cutLinks(scene, scene.others),
  },
];

export async function chooseVictim(cluster: FaultCluster, kind?: Fault['victim']): Promise<Scene> {
  const controller = await cluster.controllerId();
  const [first = 0, second = 0, third = controller] = cluster.nodeIds.filter((nodeId) => nodeId !== controller);
  return kind === 'controller'
    ? { cluster, victim: controller, others: [first, second] }
    : { cluster, victim: first, others: [third, second] };
}

/** Undoes any of the faults, except for the replacement's slow link. */
export function heal({ cluster, victim }: Scene): void {
  cluster.network.heal();
  misbehave(cluster.layoutOf(victim), []);
  cluster.start(victim);
}

export function onDisk(rule: Rule): (scene: Scene) => void {
  return ({ cluster, victim }) => misbehave(cluster.layoutOf(victim), [rule]);
}

export function cutLinks({ cluster, victim }: Scene, parties: readonly Party[]): void {
  for (const party of parties) cluster.network.drop(party, victim);
  for (const party of parties) cluster.network.drop(victim, party);
}

async function emptyTheVictim({ cluster, victim, others: [a, b] }: Scene): Promise<void> {
  const { topic, records, recordBytes, bytesPerSecond } = backlog;
  await cluster.createAssignedTopic(topic, [
    [a, b, victim],
    [b, a, victim],
  ]);
  const producer = new Producer(await cluster.client(), {});
  const value = randomBytes(recordBytes);
  await Promise.all(Array.from({ length: records }, (_, n) => producer.send({ topic, partition: n % 2, value })));
  await producer.close();
  await cluster.kill(victim);
  cluster.wipe(victim);
  await retryUntil('the victim leaves the ISRs', async () =>
    (await cluster.partitions(topic)).every(({ isr }) => !isr.includes(victim)),
  );
  if (cluster.network instanceof Namespaces) cluster.network.limitRate(victim, bytesPerSecond);
}
