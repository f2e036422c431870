/**
 * Compares mirrored topics with their source, both as clients fetch them and as Kafka's dump-log reads their files. Each
 * comparison returns a list of differences.
 */
import { readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Consumer, fetchBatches, fetchOffsets, listOffsets, type Cluster, type TopicPartition } from '@jackdaw/client';
import { batchBaseOffset, batchLastOffset, eachBatch, endOfBatch, isControlBatch, patchLeaderEpoch } from '@jackdaw/protocol';
import { startTool } from './kafka-tool.ts';
import type { Stage } from './stage.ts';

export interface TextRecord {
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

/** Keeps the file list below the limit of 128 KiB for a single command-line argument. */
const maxFilesAtOnce = 1_000;

/** Checks that every source batch exists in the mirror with the same offset and bytes. Only control batches may be extra. */
export async function compareBatches({ from, to }: Stage, topic: string): Promise<string[]> {
  const problems: string[] = [];
  const { partitions } = await from.topic(topic, { isFresh: true });
  let batches = 0;
  for (const { partition } of partitions) {
    const [there, here] = await Promise.all([batchesOf(from, { topic, partition }), batchesOf(to, { topic, partition })]);
    for (const [offset, batch] of there) {
      const copy = here.get(offset);
      if (copy === undefined) problems.push(`${topic}-${partition}: the batch at ${offset} is missing`);
      else if (!batch.equals(copy)) problems.push(`${topic}-${partition}: another batch at ${offset}`);
    }
    const extra = [...here].filter(([offset, batch]) => !there.has(offset) && !isControlBatch(batch, 0));
    if (extra.length > 0) problems.push(`${topic}-${partition}: ${extra.length} batches more than at the source`);
    batches += there.size;
  }
  console.log(`${topic}: ${batches} batches in ${partitions.length} partition(s)`);
  return batches === 0 ? [`${topic} is empty at the source`] : problems;
}

/**
 * Compares the offset and value of each key's latest record. Other records may differ, because each side compacts
 * independently.
 */
export async function compareNewest({ from, to }: Stage, topic: string): Promise<string[]> {
  const newestOf = async (cluster: Cluster): Promise<Map<string, string>> => {
    const newest = new Map<string, string>();
    for (const { key, value, offset } of await recordsOf(cluster, topic)) {
      if (value === null) newest.delete(key);
      else newest.set(key, `${offset} ${value}`);
    }
    return newest;
  };
  const [there, here] = [await newestOf(from), await newestOf(to)];
  console.log(`${topic}: ${there.size} keys`);
  if (there.size === 0) return [`${topic} is empty at the source`];
  const keys = [...new Set([...there.keys(), ...here.keys()])];
  return keys.filter((key) => there.get(key) !== here.get(key)).map((key) => `${topic}: another newest record of key ${key}`);
}

export async function compareOffsets({ from, to }: Stage, group: string): Promise<string[]> {
  const textsOf = async (cluster: Cluster): Promise<Set<string>> =>
    new Set((await fetchOffsets(cluster, group)).map(({ topic, partition, offset }) => `${topic}-${partition}:${offset}`));
  const [there, here] = [await textsOf(from), await textsOf(to)];
  console.log(`group ${group}: offsets of ${there.size} partition(s)`);
  if (there.size === 0) return [`group ${group} has committed nothing at the source`];
  return [
    ...[...there].filter((text) => !here.has(text)).map((text) => `group ${group}: ${text} is only there`),
    ...[...here].filter((text) => !there.has(text)).map((text) => `group ${group}: ${text} is only here`),
  ];
}

/** Compares dump-log's output for the leaders' segments, ignoring leader epochs and file positions. */
export async function compareDumps(stage: Stage, topics: readonly string[]): Promise<string[]> {
  const ownDirectories = stage.jackdaw.brokers.map(({ dataDir }) => dataDir);
  const [there, here] = await Promise.all([
    segmentsOf(stage.from, stage.kafka.logDirs, topics).then((files) => dump(stage, files)),
    segmentsOf(stage.to, ownDirectories, topics).then((files) => dump(stage, files)),
  ]);
  const missing = [...there].filter((line) => !here.has(line));
  const extra = [...here].filter((line) => !there.has(line) && !/isControl: true.*isvalid: true/.test(line));
  console.log(`dump-log: ${there.size} batches there, ${there.size - missing.length} of them the same here`);
  if (there.size === 0) return ['dump-log shows no batches'];
  return [...missing.map((line) => `dump-log, only there: ${line}`), ...extra.map((line) => `dump-log, only here: ${line}`)];
}

/** Reads the committed records of partition 0. */
export async function recordsOf(cluster: Cluster, topic: string): Promise<TextRecord[]> {
  const [end] = await listOffsets(cluster, [{ topic, partition: 0, at: 'latest' }]);
  const consumer = new Consumer(cluster, { isolationLevel: 'read_committed' });
  consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
  const records: TextRecord[] = [];
  const textOf = (bytes: Uint8Array | null): string | null => (bytes === null ? null : Buffer.from(bytes).toString());
  while ((consumer.position(topic, 0) ?? 0) < (end?.offset ?? 0)) {
    for (const { offset, key, value } of await consumer.poll(500)) {
      records.push({ offset, key: textOf(key) ?? '', value: textOf(value) });
    }
  }
  await consumer.close();
  return records;
}

async function segmentsOf(cluster: Cluster, logDirs: readonly string[], topics: readonly string[]): Promise<string[]> {
  return (await cluster.fetchMetadata(topics)).topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ partition, leaderId }) => {
      const directory = join(logDirs[leaderId - 1] ?? '', `${name}-${partition}`);
      return readdirSync(directory).flatMap((file) => (file.endsWith('.log') ? [join(directory, file)] : []));
    }),
  );
}

async function dump(stage: Stage, files: readonly string[]): Promise<Set<string>> {
  const lines = new Set<string>();
  let partition = '';
  const onLine = (line: string): void => {
    if (line.startsWith('Dumping ')) partition = basename(dirname(line));
    else if (!/^(Log s|S)tarting offset/.test(line)) {
      lines.add(`${partition} ${line.replaceAll(/ (partitionLeaderEpoch|position): \d+/g, '')}`);
    }
  };
  for (let start = 0; start < files.length; start += maxFilesAtOnce) {
    const args = ['--files', files.slice(start, start + maxFilesAtOnce).join(',')];
    await startTool(stage, { className: 'org.apache.kafka.tools.DumpLogSegments', args, onLine }).ended;
  }
  return lines;
}

async function batchesOf(cluster: Cluster, { topic, partition }: TopicPartition): Promise<Map<number, Buffer>> {
  const [[start], [end]] = await Promise.all([
    listOffsets(cluster, [{ topic, partition, at: 'earliest' }]),
    listOffsets(cluster, [{ topic, partition, at: 'latest' }]),
  ]);
  const batches = new Map<number, Buffer>();
  for (let offset = start?.offset ?? 0; offset < (end?.offset ?? 0);) {
    const fetchParams = { topic, from: [{ partition, offset }], isolationLevel: 'read_uncommitted', maxBytes: 1 << 20 } as const;
    const [stretch] = await fetchBatches(cluster, fetchParams);
    const before = offset;
    const bytes = stretch?.bytes ?? new Uint8Array(0);
    for (const position of eachBatch(bytes)) {
      const batch = Buffer.from(bytes.subarray(position, endOfBatch(bytes, position)));
      patchLeaderEpoch(batch, 0, 0);
      batches.set(batchBaseOffset(batch, 0), batch);
      offset = batchLastOffset(batch, 0) + 1;
    }
    if (offset === before) break;
  }
  return batches;
}
