/** Runs one fault while all producers write, and compares their acknowledgements with what the cluster has stored. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Producer } from '@jackdaw/client';
import type { FaultCluster } from '../../../test/faults/cluster.ts';
import { readRange } from '../../../test/soak/workloads/workload.ts';
import { chooseVictim, heal } from '../faults.ts';
import { partitions } from '../probe.ts';
import type { Fault } from './faults.ts';
import { countLosses, type Losses } from './losses.ts';
import { Writer, type Acks, type Driver } from './writers.ts';

export interface WriterResult extends Losses {
  readonly client: string;
  readonly acks: Acks;
  readonly errors: number;
  readonly hasLeaderChanged: boolean;
}

/** How long the producers write to a healthy cluster, before and after the fault. */
const calmMs = 2_000;

export async function measure(cluster: FaultCluster, fault: Fault, drivers: readonly Driver[]): Promise<WriterResult[]> {
  const scene = await chooseVictim(cluster);
  const { victim } = scene;
  const [controller, other] = scene.others;
  // Each broker leads one partition. The two that are not the controller are each other's next replica.
  const assignments = [
    [victim, other, controller],
    [other, victim, controller],
    [controller, victim, other],
  ];
  const allAcks: Acks[] = fault.isPlanned === true ? ['1', 'all'] : ['1'];
  const loads = allAcks.flatMap((acks) =>
    drivers.map((driver) => ({ driver, acks, topic: `${fault.name}-${driver.name}-${acks}` })),
  );
  // The topic that is named after the fault stays empty, and shows when the cluster has recovered.
  for (const topic of [fault.name, ...loads.map((load) => load.topic)]) await cluster.createAssignedTopic(topic, assignments);
  const writers: Writer[] = [];
  try {
    // Starting all runtimes at once can starve the brokers of a small machine.
    for (const { driver, topic, acks } of loads) {
      const writer = new Writer(driver, cluster.bootstrap.join(), topic, acks);
      writers.push(writer);
      await writer.waitForProgress();
    }
    // The random part lets the fault begin at any phase of the brokers' heartbeats.
    await sleep(calmMs + Math.random() * 1_000);
    if (await hasLeaderChanged(cluster, fault.name)) throw new Error('a leader changed before the fault');
    await fault.run(scene);
    heal(scene);
    await cluster.waitForIsrFull(fault.name);
    await Promise.all(writers.map((writer) => writer.waitForProgress()));
    await sleep(calmMs);
  } finally {
    await Promise.all(writers.map((writer) => writer.process.stop('SIGKILL')));
  }
  return Promise.all(writers.map((writer) => resultOf(cluster, writer)));
}

async function resultOf(cluster: FaultCluster, { client, topic, acks, acknowledged, errors }: Writer): Promise<WriterResult> {
  const stored = await Promise.all(partitions.map((partition) => readValues(cluster, topic, partition)));
  return { client, acks, errors, hasLeaderChanged: await hasLeaderChanged(cluster, topic), ...countLosses(acknowledged, stored) };
}

/** Reads up to a new `acks=all` record, because the high watermark may still be below the last `acks=1` record. */
async function readValues(cluster: FaultCluster, topic: string, partition: number): Promise<string[]> {
  const client = await cluster.client();
  const producer = new Producer(client, {});
  const { offset: end } = await producer.send({ topic, partition, value: 'end' });
  await producer.close();
  const values: string[] = [];
  await readRange(client, { topic, partition, start: 0, end }, ({ value }) => values.push(Buffer.from(value ?? []).toString()));
  return values;
}

async function hasLeaderChanged(cluster: FaultCluster, topic: string): Promise<boolean> {
  return (await cluster.partitions(topic)).some(({ leaderEpoch }) => leaderEpoch > 0);
}
