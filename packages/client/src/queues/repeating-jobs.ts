/** Lists a queue's repeating jobs. */
import { listScheduledRecords, type ScheduledRecord } from '../admin/schedules.ts';
import type { Cluster } from '../cluster.ts';
import { queueNames } from '../queue-names.ts';

export async function listRepeatingJobs(cluster: Cluster, queue: string): Promise<ScheduledRecord[]> {
  const records = await listScheduledRecords(cluster, { topic: queueNames(queue).scheduleTopic, limit: 10_000 });
  return records.filter((record) => 'repeat' in record && record.repeat !== null);
}
