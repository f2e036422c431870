/**
 * Finds the operations that block a broker's event loop. Runs every kind of admin operation, one at a time, against an
 * otherwise idle cluster with 10,000 topics.
 *
 *   node dist/bench/stalls/main.js [--topics 10000] [--brokers 2] [--rounds 3] [--only word,word] [--quick] [--profile directory]
 *                             [--program jackdaw.js] [--limit-ms 20] [--out file.json]
 *
 * Each broker has a replica of every partition, and the last broker is stopped and restarted. For each operation, the program
 * prints the CPU time of the longest event-loop turn and of the longest GC on any broker. It takes the minimum over all rounds,
 * so that only reproducible stalls show. `--program` measures the `packages/cli/bin/jackdaw.js` of another release.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { commitOffsets } from '@jackdaw/client';
import { BenchCluster } from '../cluster/bench-cluster.ts';
import { jackdawPageCache, jackdawProgram } from '../cluster/jackdaw.ts';
import type { Side } from '../cluster/side.ts';
import { beginProbe, endProbe, type ProbeReport } from '../measure/probe-link.ts';
import { compactedTopic, createAll, members, operations, pause, sharedTopic, snapshotIntervalMs } from './operations.ts';
import type { Operation, Stage } from './operations.ts';

const { values } = parseArgs({
  options: {
    topics: { type: 'string' },
    brokers: { type: 'string', default: '2' },
    rounds: { type: 'string' },
    only: { type: 'string', default: '' },
    quick: { type: 'boolean', default: false },
    profile: { type: 'string' },
    program: { type: 'string', default: jackdawProgram },
    'limit-ms': { type: 'string' },
    out: { type: 'string' },
  },
});
const topicCount = Number(values.topics ?? (values.quick ? 1_000 : 10_000));
const brokers = Number(values.brokers);
const rounds = Number(values.rounds ?? (values.quick ? 1 : 3));
const limitMs = Number(values['limit-ms'] ?? (values.quick ? 100 : 20));
const filters = values.only.split(',').filter((filter) => filter !== '');
const chosen = operations.filter(({ name }) => filters.length === 0 || filters.some((filter) => name.includes(filter)));
const groupsAtOnce = 50;
/** How long to keep measuring after an operation, to include the background work that it triggers. */
const settleMs = 500;
/** The event-loop sampling interval. A turn's duration can be overestimated by this much. */
const sampleIntervalMs = 2;

interface Longest {
  readonly turnMs: number;
  readonly garbageMs: number;
}

const side: Side = {
  ...jackdawPageCache,
  startTimeoutMs: 600_000,
  command: (node, plan) => {
    const command = jackdawPageCache.command(node, plan);
    return { ...command, args: command.args.map((arg) => (arg === jackdawProgram ? values.program : arg)) };
  },
};

function report(text: string): void {
  process.stderr.write(`${text}\n`);
}

async function prepare(cluster: BenchCluster): Promise<Stage> {
  const client = await cluster.admin();
  const began = performance.now();
  const topics = Array.from({ length: topicCount }, (_none, i) => `orders-${i}`);
  const replicationFactor = brokers;
  await createAll({ cluster, client }, [
    { name: sharedTopic, partitions: members, replicationFactor },
    { name: compactedTopic, partitions: 1, replicationFactor, configs: compaction },
    ...topics.map((name) => ({ name, partitions: 1, replicationFactor })),
  ]);
  const groups = Array.from({ length: topicCount / 10 }, (_none, i) => `billing-${i}`);
  for (let first = 0; first < groups.length; first += groupsAtOnce) {
    const commits = groups.slice(first, first + groupsAtOnce).map(async (group, i) => {
      const offsets = [{ topic: `orders-${first + i}`, partition: 0, offset: 0 }];
      for (const { error } of await commitOffsets(client, group, { offsets })) if (error !== undefined) throw error;
    });
    await Promise.all(commits);
  }
  report(`${topicCount} topics and ${groups.length} groups: ${Math.round(performance.now() - began)} ms`);
  return { cluster, client, topics, groups, many: topicCount / 10 };
}

const compaction = new Map([
  ['cleanup.policy', 'compact'],
  ['segment.bytes', '1048576'],
  ['min.cleanable.dirty.ratio', '0.01'],
]);

async function measure(stage: Stage, operation: Operation, round: number): Promise<Longest> {
  const watched = stage.cluster.brokers.slice(0, operation.withoutLast === true ? -1 : undefined);
  const children = watched.flatMap(({ nodeId, probed }) => (probed === undefined ? [] : [{ nodeId, child: probed }]));
  await Promise.all(
    children.map(({ child }) => beginProbe(child, { isProfiled: values.profile !== undefined, everyMs: sampleIntervalMs })),
  );
  await operation.run(stage);
  await pause(settleMs);
  const name = operation.name.replaceAll(/[^a-z0-9]+/gi, '-');
  const fileOf = (nodeId: number): string => join(values.profile ?? '', `${name}-${round}-node-${nodeId}`);
  const reports: ProbeReport[] = await Promise.all(children.map(({ nodeId, child }) => endProbe(child, fileOf(nodeId))));
  return {
    turnMs: Math.max(...reports.map(({ turns }) => turns.longestMs)),
    garbageMs: Math.max(...reports.map(({ turns }) => turns.longestGarbageMs)),
  };
}

async function main(): Promise<number> {
  if (values.profile !== undefined) mkdirSync(values.profile, { recursive: true });
  const settings = ['log.cleaner.backoff.ms=2000', `metadata.log.max.snapshot.interval.ms=${snapshotIntervalMs}`];
  const cluster = await BenchCluster.start(side, {
    nodes: brokers,
    voters: 1,
    settings,
    hasConsole: true,
    isProfiled: values.profile !== undefined,
  });
  const results = new Map<string, Longest>();
  try {
    const stage = await prepare(cluster);
    await pause(5_000);
    for (let round = 1; round <= rounds; round++) {
      for (const operation of chosen) {
        const { turnMs, garbageMs } = await measure(stage, operation, round);
        report(`round ${round}: ${operation.name}: ${turnMs.toFixed(1)} ms, garbage ${garbageMs.toFixed(1)} ms`);
        const before = results.get(operation.name);
        results.set(operation.name, {
          turnMs: Math.min(turnMs, before?.turnMs ?? turnMs),
          garbageMs: Math.min(garbageMs, before?.garbageMs ?? garbageMs),
        });
      }
    }
  } finally {
    await cluster.close();
  }
  const rows = Array.from(
    results,
    ([name, { turnMs, garbageMs }]) => `| ${name} | ${turnMs.toFixed(1)} | ${garbageMs.toFixed(1)} |`,
  );
  console.log(['| operation | longest turn, ms of CPU | longest collection, ms |', '|---|---:|---:|', ...rows].join('\n'));
  if (values.out !== undefined) writeFileSync(values.out, JSON.stringify(Object.fromEntries(results), null, 1));
  const above = [...results].filter(([, { turnMs }]) => turnMs > limitMs).map(([name]) => name);
  if (above.length > 0) console.log(`above ${limitMs} ms: ${above.join('; ')}`);
  return above.length === 0 ? 0 : 1;
}

process.exitCode = await main();
