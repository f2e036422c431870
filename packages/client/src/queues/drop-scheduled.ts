/** Drops the pending records of any schedule or retry topic. If they are a queue's delayed jobs, it also frees their ids. */
import { utf8Decode } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import type { Outcome } from '../admin/outcome.ts';
import { alterScheduledRecords, describeScheduledOffsets, type ScheduledRecordsChange } from '../admin/schedules.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { maxDecompressedBytes } from '../fetched-batches.ts';
import type { TopicMetadata } from '../metadata.ts';
import { withSender } from '../record-sender.ts';
import { PageReader } from '../redrive/page-reader.ts';
import { readRanges } from './job-store.ts';
import { idRulesOf, releaseIds, toRemovedJob, type RemovedJob } from './release-ids.ts';

type Positions = ScheduledRecordsChange['records'];

const offsetsPerRequest = 5_000;
const unreadableErrors: ReadonlySet<number> = new Set([ErrorCode.TOPIC_AUTHORIZATION_FAILED, ErrorCode.INVALID_RECORD]);

/** Returns one outcome per record, as `alterScheduledRecords` does. */
export async function dropScheduledRecords(cluster: Cluster, topic: string, records: Positions): Promise<Outcome[]> {
  const drop = (): Promise<Outcome[]> => alterScheduledRecords(cluster, { action: 'drop', topic, records });
  const { windowMs, jobIdScope: scope } = await idRulesOf(cluster, topic);
  if (windowMs === 0 || scope === 'none') return await drop();
  const holder = { topic: await cluster.topic(topic), scope };
  // The leader knows a job's id only while the job is pending.
  const jobs = new Map<string, RemovedJob>();
  for (const [partition, all] of Map.groupBy(records, (record) => record.partition)) {
    const offsets = all.map(({ offset }) => offset);
    for (let first = 0; first < offsets.length; first += offsetsPerRequest) {
      const some = offsets.slice(first, first + offsetsPerRequest);
      const { pending } = await describeScheduledOffsets(cluster, { topic, partition }, some);
      const keyed = scope === 'key' ? pending.map(({ offset }) => offset) : [];
      const keys = await readKeys(cluster, holder.topic, partition, keyed);
      for (const record of pending) {
        const job = toRemovedJob(record);
        if (job !== null) jobs.set(`${partition}:${record.offset}`, { ...job, key: keys.get(record.offset) ?? null });
      }
    }
  }
  const outcomes = await drop();
  const dropped = outcomes.flatMap(({ name, error }) => (error === undefined ? (jobs.get(name) ?? []) : []));
  if (dropped.length > 0) await withSender(cluster, (send) => releaseIds(holder, dropped, send));
  return outcomes;
}

/** A drop needs no READ on the topic. Without it, the keys are unknown, so the ids are freed for all keys. */
async function readKeys(
  cluster: Cluster,
  topic: TopicMetadata,
  partition: number,
  offsets: readonly number[],
): Promise<Map<number, string | null>> {
  const source = { topic, maxTextBytes: Infinity, reader: new PageReader(cluster, { maxBatchBytes: maxDecompressedBytes }) };
  const ranges = offsets.toSorted((a, b) => a - b).map((offset) => ({ from: offset, to: offset + 1 }));
  const keys = new Map<number, string | null>();
  try {
    for await (const page of readRanges(source, partition, ranges, () => true))
      for (const [{ offset, key }] of page) keys.set(offset, key && utf8Decode(key));
  } catch (error) {
    if (!(error instanceof KafkaError) || !unreadableErrors.has(error.code)) throw error;
  }
  return keys;
}
