/**
 * Generates the manual's failover chart. Kills a partition's leader while a producer is writing, and plots the
 * acknowledgements.
 *
 *   node dist/bench/standalone/failover-picture.js [FILE]
 *
 * Runs five failovers and writes the median one to FILE, by default docs/failover.svg.
 */
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Cluster, Producer } from '@jackdaw/client';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdaw } from '../cluster/jackdaw.ts';
import { renderFailover, type Failover } from '../report/failover-chart.ts';
import { preferredLeaders } from '../rows/failover-cycle.ts';
import { longestGapMs } from '../tools/ack-stream.ts';

const picture = process.argv[2] ?? fileURLToPath(new URL('../../../docs/failover.svg', import.meta.url));
const cycles = 5;
const recordsPerSecond = 200;
const shownMs = 1_000;
const topic = 'orders';
/** The first replica is the preferred leader. */
const replicas = [2, 3, 1];

async function failOver(cluster: BenchCluster): Promise<Failover> {
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrap, clientId: 'producer' });
  const producer = new Producer(client, { lingerMs: 0 });
  const acksMs: number[] = [];
  const sends: Promise<unknown>[] = [];
  const timer = setInterval(() => {
    sends.push(producer.send({ topic, partition: 0, value: 'a record' }).then(() => acksMs.push(performance.now())));
  }, 1_000 / recordsPerSecond);
  await sleep(3 * shownMs);
  const killedAtMs = performance.now();
  const victim = cluster.broker(replicas[0] ?? 1);
  await victim.stop('SIGKILL');
  await sleep(2 * shownMs);
  clearInterval(timer);
  await Promise.all(sends);
  await producer.close();
  const { partitions } = await client.topic(topic, { isFresh: true });
  await client.close();
  return {
    killed: replicas[0] ?? 1,
    newLeader: partitions[0]?.leaderId ?? 0,
    gapMs: longestGapMs(acksMs, killedAtMs),
    acksMs: acksMs.map((atMs) => atMs - killedAtMs).filter((atMs) => Math.abs(atMs) <= shownMs),
    shownMs,
    recordsPerSecond,
  };
}

const cluster = await BenchCluster.start(jackdaw, { nodes: 3, hasProbe: false });
try {
  await cluster.createTopics([{ name: topic, assignments: [replicas] }]);
  const failovers: Failover[] = [];
  for (let i = 0; i < cycles; i++) {
    failovers.push(await failOver(cluster));
    console.log(`the leader is killed: ${Math.round(failovers.at(-1)?.gapMs ?? 0)} ms without an acknowledgement`);
    cluster.broker(replicas[0] ?? 1).start();
    await preferredLeaders(cluster, [topic]);
  }
  const middle = failovers.toSorted((a, b) => a.gapMs - b.gapMs)[Math.floor(cycles / 2)];
  if (middle !== undefined) writeFileSync(picture, renderFailover(middle));
} finally {
  await cluster.close();
}
