/**
 * Rewinds and fast-forwards the running groups of every client library, while their coordinator is killed at each step of the
 * reset. Then it makes them crash in a loop on one record, and skips that record with the CLI.
 *
 *     node dist/test/clients/live-reset/main.js [--only java,kafkajs] [--slice]
 *
 * Each reset moves partition 0 to the start of a range of offsets that the group has never read. That makes it possible to tell,
 * for each processed record and for each commit in `__consumer_offsets`, on which reset it is based. The other partitions receive
 * records throughout, and must be read without a gap. `--slice` leaves out the libraries that have to compile librdkafka.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import {
  Cluster,
  commitOffsets,
  Consumer,
  createTopics,
  describeGroup,
  fetchOffsets,
  Producer,
  resetLiveOffsets,
} from '@jackdaw/client';
import { jackdawBin, TestProcess, untilWith } from '@jackdaw/harness';
import { FaultCluster } from '../../faults/cluster.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';
import type { Command } from '../matrix/client.ts';
import { libraries } from './consumers.ts';
import { Group } from './group.ts';

type Kill = 'never' | 'before the request' | 'before the commit' | 'before the rejoin' | 'after the rejoin';

const { values } = parseArgs({ options: { only: { type: 'string' }, slice: { type: 'boolean' } } });
const skippedCode = 77;
const timeoutMs = 150_000;
const topic = 'orders';
const rangeSize = 10_000;
/** The range that each reset moves to, and when the coordinator is killed. The last range is the end of the log. */
const resets: readonly (readonly [number, Kill])[] = [
  [4, 'never'],
  [1, 'before the request'],
  [5, 'before the commit'],
  [2, 'before the rejoin'],
  [3, 'after the rejoin'],
  [6, 'never'],
];
/** The group that must be refused a reset. It starts at the end of the log, and takes part only in the skip. */
const refusedId = 'platformatic';
const backlog = 6 * rangeSize + 1;
const until = untilWith({ timeoutMs, intervalMs: 250, shouldRetryErrors: true });

const commands = await installConsumers();
const brokers = await FaultCluster.start({
  settings: ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'],
});
const bootstrapServers = brokers.bootstrap.join(',');
const cluster = await Cluster.connect({ bootstrapServers, clientId: 'checker', deadlineMs: timeoutMs });
const producer = new Producer(cluster);
const groups: Group[] = [];
const secondsToFollow = new Map<Group, number[]>();
const problems: string[] = [];
let trickled = 0;
try {
  await fillBacklog();
  for (const id of commands.keys()) if (id !== refusedId) start(id);
  await everyGroup('starts', async (group) => hasRead(group, 0) && (await hasBothMembers(group.id)));
  const trickle = new AbortController();
  const trickling = trickleUntil(trickle.signal);
  // With `--only platformatic`, there is no group that may be reset.
  if (groups.length > 0) for (const [range, kill] of resets) await reset(range * rangeSize, kill);
  if (commands.has(refusedId)) await expectRefusal();
  trickle.abort();
  await trickling;
  await everyGroup('catches up', ({ offsets }) => offsets.slice(1).every((read) => read.includes(trickled - 1)));
  const exits = groups.map((group) => group.exits);
  const events = groups.map((group) => [...group.events].join('; '));
  await skipPoison();
  await checkCommits();
  for (const [index, group] of groups.entries()) {
    const seconds = secondsToFollow.get(group)?.map((one) => one.toFixed(0));
    const seen = `${countRepeats(group)} repeated records, ${exits[index]} exits; ${events[index] || 'no error'}`;
    console.log(`${group.id.padEnd(28)} ${seconds === undefined ? 'refused' : `followed after ${seconds.join(' ')} s`}; ${seen}`);
  }
  assert.deepEqual([...problems, ...brokers.crashes], []);
} finally {
  await Promise.all([...groups.map((group) => group.stop()), brokers.stopAll('SIGKILL'), cluster.close()]);
}
brokers.removeFiles();

function start(id: string): void {
  const command = commands.get(id) ?? assert.fail();
  groups.push(new Group(id, { ...command, args: command.args.map((arg) => arg.replace('BOOTSTRAP', bootstrapServers)) }));
}

async function hasBothMembers(id: string): Promise<boolean> {
  return (await describeGroup(cluster, id)).group?.members.length === 2;
}

async function expectRefusal(): Promise<void> {
  await commitOffsets(cluster, refusedId, { offsets: [{ topic, partition: 0, offset: backlog }] });
  start(refusedId);
  await until(`${refusedId} starts`, () => hasBothMembers(refusedId));
  const request = resetLiveOffsets(cluster, refusedId, [{ topic, partition: 0, offset: 0 }], { uncommitted: 'earliest' });
  await assert.rejects(request, /keeps its old position/);
}

async function fillBacklog(): Promise<void> {
  await createTopics(cluster, [
    { name: topic, partitions: 4, replicationFactor: 3 },
    { name: 'parked', partitions: 1, replicationFactor: 3 },
  ]);
  for (let sent = 0; sent < backlog; sent += 100) {
    const length = Math.min(100, backlog - sent);
    await Promise.all(Array.from({ length }, () => producer.send({ topic, partition: 0, value: 'order' })));
  }
}

async function trickleUntil(signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; trickled++) {
    await Promise.all([sleep(1_000), ...[1, 2, 3].map((partition) => producer.send({ topic, partition, value: 'order' }))]);
  }
}

async function reset(offset: number, kill: Kill): Promise<void> {
  console.log(`resetting to ${offset}, with the coordinator killed ${kill}`);
  const coordinator = (await describeGroup(cluster, groups[0]?.id ?? '')).group?.coordinatorId ?? assert.fail();
  const followers = brokers.nodeIds.filter((nodeId) => nodeId !== coordinator);
  if (kill === 'before the request') await brokers.kill(coordinator);
  if (kill === 'before the commit') for (const nodeId of followers) brokers.pause(nodeId);
  const changes = [{ topic, partition: 0, offset }];
  const requests = Promise.all(groups.map(({ id }) => resetLiveOffsets(cluster, id, changes, { uncommitted: 'earliest' })));
  if (kill === 'before the commit') {
    await sleep(300);
    await brokers.kill(coordinator);
    for (const nodeId of followers) brokers.resume(nodeId);
  }
  await requests;
  const startMs = performance.now();
  if (kill === 'before the rejoin') await brokers.kill(coordinator);
  await everyGroup(`continues at ${offset}`, (group) => {
    if (!hasRead(group, offset)) return false;
    secondsToFollow.set(group, [...(secondsToFollow.get(group) ?? []), (performance.now() - startMs) / 1_000]);
    return true;
  });
  if (kill === 'after the rejoin') await brokers.kill(coordinator);
  await everyGroup(`commits beyond ${offset}`, async (group) => {
    const committed = await committedOffset(group);
    return committed > offset && rangeOf(committed) === rangeOf(offset);
  });
  brokers.start(coordinator);
  await until('the offsets topic is in sync', async () => {
    const { topics } = await cluster.fetchMetadata([topic, '__consumer_offsets']);
    return topics.every(({ partitions }) => partitions.every(({ isr }) => isr.length === 3));
  });
}

async function skipPoison(): Promise<void> {
  console.log('skipping a record that crashes the consumers');
  const exits = new Map(groups.map((group) => [group, group.exits]));
  for (const value of ['poison', 'order']) await producer.send({ topic, partition: 0, value });
  await everyGroup('crashes', (group) => group.exits > (exits.get(group) ?? 0));
  for (const { id } of groups) {
    const line = `group skip ${id} --topic ${topic}:0 --offset ${backlog} --copy-to parked --live --execute --wait 0s`;
    const args = [jackdawBin, ...line.split(' '), '-b', bootstrapServers];
    const { code, output } = await new TestProcess({ file: process.execPath, args, env: process.env }).whenEnded(timeoutMs);
    if (code !== 0) problems.push(`${id}: the skip failed: ${output}`);
  }
  await everyGroup('continues after the record', (group) => hasRead(group, backlog + 1));
}

/**
 * Checks that no group's log has a commit from the range of an earlier reset after one from the range of a later reset. The one
 * exception is decision 0036's: after a rewind, kafka-go's new owner may send one such commit, at which no member resumes.
 */
async function checkCommits(): Promise<void> {
  const order = [0, ...resets.map(([range]) => range)];
  const newest = new Map<string, number>();
  const lateCommits = new Set<number>();
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed' });
  consumer.assign([{ topic: '__consumer_offsets', partition: 0, start: 'earliest' }]);
  const isComplete = (): boolean => groups.every(({ id }) => newest.get(id) === resets.length);
  for (let isIdle = false; !isIdle;) {
    const records = await consumer.poll(2_000);
    isIdle = records.length === 0 || (isComplete() && (records.at(-1)?.timestamp ?? 0) > Date.now() - 2_000);
    for (const { key, value } of records) {
      if (key === null || value === null) continue;
      // An offset's key is the type 1, the group, the topic and the partition. Its value has the offset after a version.
      const bytes = Buffer.from(key);
      if (bytes.readInt16BE(0) !== 1 || bytes.readInt32BE(bytes.length - 4) !== 0) continue;
      const id = bytes.toString('utf8', 4, 4 + bytes.readInt16BE(2));
      const offset = Number(Buffer.from(value).readBigInt64BE(2));
      const step = order.indexOf(rangeOf(offset));
      const current = newest.get(id) ?? 0;
      const isRewind = rangeOf(offset) > (order[current] ?? 0);
      if (step >= current) newest.set(id, step);
      else if (id === 'kafka-go' && isRewind && !lateCommits.has(current)) lateCommits.add(current);
      else problems.push(`${id}: a commit of ${offset} overwrote reset ${current}`);
    }
  }
  assert.ok(isComplete(), 'the offsets topic has every reset');
  if (lateCommits.size > 0) console.log(`kafka-go sent a late commit after ${lateCommits.size} rewind(s)`);
  await consumer.close();
}

/** Returns how often a record of partition 0 was processed again, and reports any record that was left out. */
function countRepeats({ id, offsets }: Group): number {
  for (const [partition, read] of offsets.entries()) {
    const distinct = new Set(read);
    const gap = [...distinct].find((offset) => offset % rangeSize !== 0 && offset !== backlog + 1 && !distinct.has(offset - 1));
    if (gap !== undefined) problems.push(`${id}: partition ${partition} has a gap before offset ${gap}`);
  }
  return (offsets[0]?.length ?? 0) - new Set(offsets[0]).size;
}

function rangeOf(offset: number): number {
  return Math.floor(offset / rangeSize);
}

function hasRead(group: Group, offset: number): boolean {
  return group.offsets[0]?.includes(offset) === true;
}

async function committedOffset({ id }: Group): Promise<number> {
  return (await fetchOffsets(cluster, id)).find(({ partition }) => partition === 0)?.offset ?? -1;
}

/** Waits until each group has passed the check once. A group that does not is reported, and takes no further part. */
async function everyGroup(what: string, check: (group: Group) => boolean | Promise<boolean>): Promise<void> {
  const waitFor = async (group: Group): Promise<void> => {
    try {
      await until(`${group.id} ${what}`, () => check(group));
    } catch (error) {
      const state = `last read ${group.offsets[0]?.at(-1)}; ${[...group.events].join('; ')}; ${group.errorOutput}`;
      console.error(`${(error as Error).message}: ${state}`);
      problems.push((error as Error).message);
      groups.splice(groups.indexOf(group), 1);
      await group.stop();
    }
  };
  await Promise.all(groups.map(waitFor));
}

async function installConsumers(): Promise<Map<string, Command>> {
  const installed = new Map<string, Command>();
  for (const { client, install, kinds = {} } of libraries) {
    const isCompiled = /rdkafka|confluent-javascript/.test(client.name);
    if (values.only?.split(',').includes(client.name) === false || (values.slice === true && isCompiled)) continue;
    try {
      const command = await install(client, client.versions.at(-1)?.version ?? '');
      for (const [kind, settings] of Object.entries({ '': [], ...kinds })) {
        const id = kind === '' ? client.name : `${client.name}-${kind}`;
        installed.set(id, { ...command, args: [...command.args, 'BOOTSTRAP', topic, id, client.name, ...settings] });
      }
    } catch (error) {
      if (!(error instanceof MissingProgramError)) throw error;
      console.error(`SKIPPED: ${error.message}; ${error.hint}`);
      process.exit(skippedCode);
    }
  }
  return installed;
}
