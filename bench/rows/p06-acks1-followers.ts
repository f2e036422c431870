/**
 * P6: the rate and latency of `acks=1` writes with `jackdaw.acks1.mode=leader`, which is not the default. The leader has CPU to
 * spare, and healthy or slow followers. It holds such writes only while its own sending falls behind, so compare a change to that
 * with the last release (`--peer DIR`).
 */
import { whyNoLibraries } from '../../test/faults/preload/compile.ts';
import type { NetworkVolume } from '../cluster/network-volume.ts';
import type { MetricSpec, Workload } from '../run/workload.ts';
import { produceSteadily } from '../tools/steady-producer.ts';
import { newTopic, uniqueName } from './topics.ts';

/** A stream's window of 16 MiB takes one fsync, so a follower with this volume copies at most 34 MB per second. */
const slowVolume: NetworkVolume = { syncMs: 500, syncsPerSecond: 1_000 };
const leaderId = 1;

/** With one record in flight, the leader is idle while the client works. */
const loads = [
  { name: 'small', label: '100 B', recordBytes: 100 },
  { name: 'large', label: '64 KiB', recordBytes: 64 * 1024 },
] as const;

function withFollowers(kind: 'healthy' | 'slow'): Workload {
  const name = `acks1-${kind}-followers`;
  return {
    name,
    title: `one record at a time, linger 0, acks=1 in leader mode, ${kind} followers`,
    rows: ['P6'],
    sides: ['jackdaw'],
    ...(kind === 'slow' && { whyNot: whyNoLibraries }),
    figures: loads.flatMap((load): MetricSpec[] => {
      const [key, label] = [`${name}.${load.name}`, `acks=1 in leader mode, ${kind} followers, ${load.label}`];
      return [
        { row: 'P6', key: `${key}.rate`, label: `${label}: rate`, unit: 'records/s', better: 'more' },
        { row: 'P6', key: `${key}.p50`, label: `${label}: ack p50`, unit: 'ms', better: 'less' },
        { row: 'P6', key: `${key}.p99`, label: `${label}: ack p99`, unit: 'ms', better: 'less' },
      ];
    }),
    async run(context) {
      const cluster = await context.own({
        nodes: 3,
        voters: 1,
        // Sidelining would remove the slow followers from the ISR.
        settings: ['jackdaw.acks1.mode=leader', 'jackdaw.sideline.enable=false'],
        volumeOf: (nodeId) => (kind === 'slow' && nodeId !== leaderId ? slowVolume : undefined),
      });
      for (const load of loads) {
        const { name: topic, configs = {} } = newTopic(cluster, { name: uniqueName('p6-followers'), partitions: 1 });
        await cluster.createTopics([{ name: topic, assignments: [[leaderId, 2, 3]], configs }]);
        const { recordsPerSecond, p50Ms, p99Ms } = await produceSteadily({
          bootstrap: cluster.bootstrap,
          topics: [topic],
          recordBytes: load.recordBytes,
          inFlight: 1,
          acks: 1,
          warmupSeconds: 2,
          seconds: context.scaled(4, 1),
        });
        context.record(`${name}.${load.name}.rate`, recordsPerSecond);
        context.record(`${name}.${load.name}.p50`, p50Ms);
        context.record(`${name}.${load.name}.p99`, p99Ms);
      }
      // A clean stop would wait for the slow followers.
      await cluster.stopAll('SIGKILL');
    },
  };
}

export const acks1Followers: readonly Workload[] = [withFollowers('healthy'), withFollowers('slow')];
