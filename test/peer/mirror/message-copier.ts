/**
 * Migrates Kafka's TransactionalMessageCopier while it is running. It copies numbered records between two topics and commits
 * its offsets in the same transactions, some of which it aborts. No number may be lost or duplicated.
 */
import { describeTransaction, fenceProducer, fetchOffsets, listTransactions, Producer } from '@jackdaw/client';
import { recordsOf } from './compare.ts';
import { startTool, type RunningTool } from './kafka-tool.ts';
import { createAtSource, until, type Stage } from './stage.ts';

export const copierGroup = 'copier';
export const copierTopics = ['numbers', 'copied-numbers'] as const;
const [input, output] = copierTopics;
/** The number of input records. It is more than the copier can process before the migration. */
const records = 60_000;
/** The minimum number of records to copy after the migration. */
const recordsAfter = 1_000;

export async function writeNumbers(stage: Stage): Promise<void> {
  for (const name of copierTopics) await createAtSource(stage, { name, partitions: 1 });
  const producer = new Producer(stage.from);
  await Promise.all(Array.from({ length: records }, (_, i) => producer.send({ topic: input, key: `${i}`, value: `${i}` })));
  await producer.close();
}

export function startCopier(stage: Stage): RunningTool {
  return copy(stage, stage.kafkaAddress, ['--transaction-size', '1', '--enable-random-aborts']);
}

export async function whenCopying({ from }: Stage, copier: RunningTool): Promise<void> {
  const hasCommitted = async (): Promise<boolean> => (await fetchOffsets(from, copierGroup)).some(({ offset }) => offset > 0);
  await Promise.race([copier.ended, until('a transaction of the copier', hasCommitted)]);
}

/** Stops the copier, and waits until Kafka has written the markers of all completed transactions. */
export async function stopCopier({ from }: Stage, copier: RunningTool): Promise<void> {
  await copier.stop();
  // A promotion waits for a transaction that already holds offsets, so the manual tells the operator to abort it.
  const { partitions } = await describeTransaction(from, 'copier');
  if (partitions.some(({ topic }) => topic === '__consumer_offsets')) await fenceProducer(from, 'copier', 60_000);
  await until('the markers', async () => (await listTransactions(from)).every(({ state }) => !state.startsWith('Prepare')));
}

/** Restarts the copier against Jackdaw, waits for it to finish, and returns any problems in its output. */
export async function finishCopying(stage: Stage): Promise<string[]> {
  const before = (await recordsOf(stage.to, output)).length;
  await copy(stage, stage.jackdawAddress, ['--transaction-size', '200', '--max-messages', `${recordsAfter}`]).ended;
  // The last transaction's marker is written after its commit returns.
  await until('the last number', async () => (await recordsOf(stage.to, output)).length >= before + recordsAfter);
  const values = (await recordsOf(stage.to, output)).map(({ value }) => value);
  console.log(`TransactionalMessageCopier: ${before} records at Kafka, ${values.length - before} more here`);
  const wrong = values.findIndex((value, i) => value !== `${i}`);
  if (wrong >= 0) return [`${output}: record ${wrong} has the number ${values[wrong]}`];
  return before > 0 ? [] : ['the copier was not moved in the middle of its work'];
}

function copy(stage: Stage, address: string, more: readonly string[]): RunningTool {
  const topics = ['--input-topic', input, '--input-partition', '0', '--output-topic', output];
  const names = ['--transactional-id', 'copier', '--consumer-group', copierGroup];
  // The copier is usually stopped mid-transaction. A long timeout keeps that open at the source, so the promotion must abort
  // it.
  const timeout = ['--transaction-timeout', '900000'];
  const args = ['--broker-list', address, ...topics, ...names, ...timeout, ...more];
  return startTool(stage, { className: 'org.apache.kafka.tools.TransactionalMessageCopier', args });
}
