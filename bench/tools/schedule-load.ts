/**
 * Writes millions of records to the first partition of a schedule topic as pre-encoded batches. A regular producer's per-record
 * overhead would take CPU away from the brokers being measured.
 */
import { apis, KafkaError, type Cluster } from '@jackdaw/client';
import { encodeBatch } from '@jackdaw/protocol';

export interface ScheduleLoad {
  readonly topic: string;
  readonly target: string;
  readonly count: number;
  /** The number of records per request. */
  readonly batch: number;
  readonly hasIds: boolean;
  /** Called for each record to choose its due time. */
  readonly dueMs: () => number;
}

const inFlight = 16;
const value = Buffer.alloc(40, 'remind ');
/** When records have no ids, at most this many distinct batches are encoded, and then reused in rotation. */
const maxMade = 1_000;

export async function writeSchedules(cluster: Cluster, load: ScheduleLoad): Promise<void> {
  const made: Uint8Array[] = [];
  let next = 0;
  const sendInTurn = async (): Promise<void> => {
    while (next < load.count) {
      const first = next;
      next = Math.min(load.count, first + load.batch);
      const isOwn = load.hasIds || next - first < load.batch;
      const records = isOwn ? batchOf(load, first, next) : (made[(first / load.batch) % maxMade] ??= batchOf(load, first, next));
      await cluster.retrying(() => send(cluster, load.topic, records), { what: `write to ${load.topic}` });
    }
  };
  await Promise.all(Array.from({ length: inFlight }, sendInTurn));
}

function batchOf({ target, hasIds, dueMs }: ScheduleLoad, first: number, end: number): Uint8Array {
  const to = { key: 'deliver-to', value: Buffer.from(target) };
  const timestamp = Date.now();
  const records = Array.from({ length: end - first }, (_, index) => {
    const key = Buffer.from(`order-${first + index}`);
    const at = { key: 'deliver-at', value: Buffer.from(String(dueMs())) };
    return { key, value, timestamp, headers: hasIds ? [at, to, { key: 'deliver-id', value: key }] : [at, to] };
  });
  return encodeBatch({ records });
}

async function send(cluster: Cluster, name: string, records: Uint8Array): Promise<void> {
  const leader = await cluster.leaderOf(name, 0);
  const draft = { acks: -1, timeoutMs: 30_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
  // Version 12 is the last one that identifies topics by name.
  const { responses } = await cluster.callNode(leader, apis.produce, draft, { maxVersion: 12 });
  const { errorCode = -1, errorMessage = null } = responses[0]?.partitionResponses[0] ?? {};
  if (errorCode !== 0) throw new KafkaError(errorCode, errorMessage);
}
