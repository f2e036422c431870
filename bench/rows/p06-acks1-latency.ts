/**
 * P6: the latency of an `acks=1` write with default settings, one record at a time. Jackdaw waits for the fsyncs of all in-sync
 * replicas, and Kafka only for the leader's append. Kafka's tools report only whole milliseconds.
 */
import { everySide, type Workload } from '../run/workload.ts';
import { produceSteadily } from '../tools/steady-producer.ts';
import { freshTopic } from './topics.ts';

export const acks1Latency: Workload = {
  name: 'latency-acks1',
  title: 'one 100 B record at a time, linger 0, acks=1',
  rows: ['P6'],
  sides: everySide,
  figures: [
    { row: 'P6', key: 'acks1.p50', label: 'ack with acks=1 and default settings, p50', unit: 'ms', better: 'less' },
    { row: 'P6', key: 'acks1.p99', label: 'ack with acks=1 and default settings, p99', unit: 'ms', better: 'less' },
  ],
  isOnWarmCluster: true,
  async run(context) {
    const cluster = await context.shared();
    const topics = [await freshTopic(cluster, { name: 'p6-acks1', partitions: 1 })];
    const load = { topics, recordBytes: 100, inFlight: 1, warmupSeconds: 2, seconds: context.scaled(10, 2) };
    const { p50Ms, p99Ms } = await produceSteadily({ ...load, bootstrap: cluster.bootstrap, acks: 1 });
    context.record('acks1.p50', p50Ms);
    context.record('acks1.p99', p99Ms);
  },
};
