/** Restores only the pending records of a schedule or retry topic, each with the due time that it had. */
import { findTopic, partitionForKey } from '@jackdaw/client';
import { queueOfTopic, scheduledTopicOf, type ScheduledTopic } from '@jackdaw/metadata';
import type { DecodedRecord, RecordHeader } from '@jackdaw/protocol';
import type { PendingRecord } from '@jackdaw/broker';
import { fromBroker } from '../../broker-package.ts';
import { unchanged, type PlannedTopic, type RestoredRecord, type RestorePlan } from './restore-plan.ts';

/** The target of a pending record that is on its way to the dead-letter topic. */
const toDeadLetters = '';

export async function planPendingRecords(plan: RestorePlan): Promise<void> {
  for (const topic of plan.topics) {
    const settings = scheduledTopicOf(topic.configs);
    if (settings === null) continue;
    if (settings.kind === 'retry') {
      // A retry topic would start each delay again. As a schedule topic it accepts due times, and keeps them when it
      // switches back.
      for (const key of topic.configs.keys()) if (key.startsWith('jackdaw.retry.')) topic.temporaryConfigs.set(key, null);
      topic.temporaryConfigs.set('jackdaw.schedule.enable', 'true');
    }
    await selectPendingRecords(plan, topic, settings);
  }
}

async function selectPendingRecords(plan: RestorePlan, topic: PlannedTopic, settings: ScheduledTopic): Promise<void> {
  const { point, cluster, readOptions, topics, obstacles } = plan;
  const [forEachPartition, readPendingRecords] = [await fromBroker('forEachPartition'), await fromBroker('readPendingRecords')];
  const committedRecords = await fromBroker('committedRecords');
  const pending = new Map<number, ReadonlyMap<number, PendingRecord>>();
  const countsByTarget = new Map<string, number>();
  await forEachPartition(topic.backups, async (backup) => {
    const records = await readPendingRecords(point, backup, { skipsDamaged: readOptions.onMissing !== undefined });
    pending.set(backup.partition, records);
    const count = (target: string): void => void countsByTarget.set(target, (countsByTarget.get(target) ?? 0) + 1);
    for (const { target } of records.values()) if (target !== toDeadLetters) count(target);
    if (!records.values().some(({ target }) => target === toDeadLetters)) return;
    // Only the record itself knows the target of an undeliverable one. The copy reports the damaged objects.
    const options = { onMissing: readOptions.onMissing && (() => undefined) };
    for await (const batch of committedRecords(point, backup, options)) {
      for (const { offset, headers } of batch.records) {
        const found = records.get(offset);
        if (found?.target !== toDeadLetters) continue;
        const target = settings.kind === 'retry' ? settings.to : textOf(lastValueOf(headers, 'deliver-to'));
        records.set(offset, { ...found, target });
        count(target);
      }
    }
  });

  const missingTargets = new Set<string>();
  for (const [target, count] of countsByTarget) {
    if (topics.some(({ name }) => name === target) || (await findTopic(cluster, target)) !== null) continue;
    missingTargets.add(target);
    obstacles.push({
      code: 'target-missing',
      message: `${count} pending record(s) of ${topic.name} would be left out, because their target ${target} does not exist`,
      remedy: `restore or create topic ${target} first`,
    });
  }

  // A queue's library chooses the partitions of its jobs itself.
  const idPartitions = queueOfTopic(point.image, topic.name) === null ? topic.original.partitions.size : null;
  topic.select = (partition, record) => {
    const found = pending.get(partition)?.get(record.offset);
    if (found === undefined || missingTargets.has(found.target)) return null;
    const restored = rescheduled(partition, record, found, settings);
    const id = lastValueOf(restored.headers, 'deliver-id');
    // If partitions were added, the record may be outside its id's partition, where brokers would now reject it.
    return id === null || idPartitions === null ? restored : { ...restored, partition: partitionForKey(id, idPartitions) };
  };
}

/** A repeating record is produced as it is, so its next occurrence is the first one after the restore. */
function rescheduled(
  partition: number,
  record: DecodedRecord,
  { dueMs, target, repeat }: PendingRecord,
  settings: ScheduledTopic,
): RestoredRecord & { readonly headers: readonly RecordHeader[] } {
  if (repeat !== null) return { ...unchanged(partition, record), headers: record.headers };
  // A retry's id has no meaning, and an occurrence's id would make it replace its repeating record.
  const isOccurrence = ['deliver-at', 'deliver-after'].every((key) => lastValueOf(record.headers, key) === null);
  const replaced = [
    'deliver-at',
    'deliver-after',
    'deliver-to',
    ...(settings.kind === 'retry' || isOccurrence ? ['deliver-id'] : []),
  ];
  const headers = [
    ...record.headers.filter(({ key }) => !replaced.includes(key)),
    { key: 'deliver-to', value: Buffer.from(target) },
    { key: 'deliver-at', value: Buffer.from(String(Math.ceil(dueMs))) },
  ];
  return { ...unchanged(partition, record), headers };
}

function lastValueOf(headers: readonly RecordHeader[], name: string): Uint8Array | null {
  return headers.findLast(({ key }) => key === name)?.value ?? null;
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? '' : Buffer.from(bytes).toString();
}
