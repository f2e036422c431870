/**
 * MirrorMaker 2 copies 1,000 topics to a second broker of the same kind, and translates the offsets of 200 groups.
 *
 * Report: https://github.com/kafka-dev/kafka/issues/85 mirrors more than 200 topics, and fails on a limit of the target's.
 * https://github.com/kafka-dev/kafka/issues/108 translates the offsets of 4,000 groups.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, type Connection } from '@jackdaw/client';
import { TestProcess } from '@jackdaw/harness';
import { connectLibraries } from '../../clients/matrix/clients/java.ts';
import { HeavyBroker } from '../broker.ts';
import { clientFlags } from '../java-clients.ts';
import {
  commitOffsets,
  createTopics,
  endOffsets,
  eventually,
  fetchOffsets,
  findCoordinator,
  inParallel,
  produce,
  range,
} from '../requests.ts';
import { stockTopics } from '../setups.ts';

const topics = stockTopics.slice(0, 1_000);
const copies = topics.map((topic) => ({ ...topic, name: `source.${topic.name}` }));
/** MirrorMaker sends its pending offset syncs, ten at a time, only while it copies records. This topic keeps it busy. */
const busyTopic = { name: 'clicks', partitions: 1 };
const groupCount = 200;
const topicsPerGroup = topics.length / groupCount;

export async function mirrorMaker(source: HeavyBroker): Promise<void> {
  await inParallel(source, { count: groupCount }, (connection, index) => {
    const read = topics.slice(index * topicsPerGroup, (index + 1) * topicsPerGroup);
    return commitOffsets(connection, `mirrored-${index}`, read, { offset: 1 });
  });
  const producer = await source.connect();
  await createTopics(producer, [busyTopic]);
  const classPath = join(await connectLibraries(), '*');
  const target = await HeavyBroker.start(source.side);
  const file = join(target.directory, 'mirror-maker.properties');
  writeFileSync(file, propertiesOf(source, target));
  const args = [...clientFlags, '-cp', classPath, 'org.apache.kafka.connect.mirror.MirrorMaker', file];
  const worker = new TestProcess({ file: 'java', args, env: process.env }, { name: 'MirrorMaker' });
  try {
    const connection = await target.connect();
    await findCoordinator(connection, 'group', 'any');
    await Promise.race([eventually(() => findMissing(connection), 480_000), keepProducing(producer)]);
  } finally {
    producer.close();
    await worker.stop('SIGKILL');
    await target.stop();
  }
}

/** Ends only with an error, at the latest when the connection is closed. */
async function keepProducing(connection: Connection): Promise<never> {
  for (;;) {
    await produce(connection, [busyTopic]);
    await sleep(50);
  }
}

async function findMissing(target: Connection): Promise<string | null> {
  const { topics: listed } = await target.call(apis.metadata, { topics: null });
  const created = listed.filter(({ name }) => name?.startsWith('source.stock.') === true).length;
  if (created !== topics.length) return `the target has ${created} of ${topics.length} topics`;
  const offsets = await endOffsets(target, copies);
  assert.equal(offsets.filter((offset) => offset > 1).length, 0, 'records were copied twice');
  const empty = offsets.filter((offset) => offset === 0).length;
  if (empty > 0) return `${empty} partitions of the target are empty`;
  for (const index of range(groupCount)) {
    const translated = (await fetchOffsets(target, `mirrored-${index}`)).filter(({ offset }) => offset === 1).length;
    if (translated !== 2 * topicsPerGroup) return `the group mirrored-${index} has ${translated} translated offsets`;
  }
  return null;
}

/** The defaults, apart from one replica for each topic, one direction, and shorter intervals. */
function propertiesOf(source: HeavyBroker, target: HeavyBroker): string {
  const internalTopics = ['checkpoints.topic', 'offset-syncs.topic', 'offset.storage', 'status.storage', 'config.storage'];
  return [
    'clusters=source,target',
    `source.bootstrap.servers=${source.bootstrap}`,
    `target.bootstrap.servers=${target.bootstrap}`,
    'source->target.enabled=true',
    `source->target.topics=stock[.]0.*,${busyTopic.name}`,
    'source->target.groups=mirrored-.*',
    'replication.factor=1',
    ...internalTopics.map((name) => `${name}.replication.factor=1`),
    'emit.heartbeats.enabled=false',
    'sync.group.offsets.enabled=true',
    'sync.group.offsets.interval.seconds=3',
    'emit.checkpoints.interval.seconds=3',
    'plugin.discovery=service_load',
    '',
  ].join('\n');
}
