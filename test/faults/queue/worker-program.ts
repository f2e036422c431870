/**
 * A program that runs queue workers. The `queue` row kills it at arbitrary moments.
 *
 *   node worker-program.js BOOTSTRAP TOPIC GROUP JOURNAL WORKERS
 *
 * Each worker is a member of the share group. It journals when it fetched records, which ones it processed, and which
 * acknowledgements the broker confirmed. Like a typical application, the program exits on any error and relies on being
 * restarted.
 */
import { openSync, writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, ShareConsumer, type SharedRecord } from '@jackdaw/client';
import { isRejected } from './dead-letters.ts';
import type { JournalEvent } from './journal.ts';

const [bootstrap = '', topic = '', groupId = '', journal = '', workers = '1'] = process.argv.slice(2);
const file = openSync(journal, 'a');
const workMs = 20;
/** Workers release one record in this many, so that it is redelivered. */
const releaseEvery = 50;

/** Returns the time on the monotonic clock, which all processes on the machine share. */
function nowMs(): number {
  return Math.round(Number(process.hrtime.bigint() / 1_000_000n));
}

function writeJournal(event: JournalEvent, atMs: number, records: readonly SharedRecord[]): void {
  if (records.length === 0) return;
  writeSync(file, `${event} ${atMs} ${records.map(({ partition, offset }) => `${partition}:${offset}`).join(' ')}\n`);
}

async function work(number: number): Promise<never> {
  const cluster = await Cluster.connect({
    bootstrapServers: bootstrap,
    clientId: `worker-${process.pid}-${number}`,
    connectTimeoutMs: 2_000,
    requestTimeoutMs: 5_000,
    retryBackoffMs: 50,
    deadlineMs: 30_000,
  });
  const consumer = new ShareConsumer(cluster, {
    groupId,
    topics: [topic],
    maxPollRecords: 20,
    acquireMode: 'record_limit',
    maxWaitMs: 200,
  });
  for (let polls = 1; ; polls++) {
    const askedMs = nowMs();
    const records = await consumer.poll(1_000);
    writeJournal('got', askedMs, records);
    await sleep(workMs);
    if (polls % releaseEvery === 0) await consumer.acknowledge(records, 'release');
    else {
      writeJournal('worked', nowMs(), records);
      const bad = records.filter(({ offset }) => isRejected(offset));
      const failures = await consumer.acknowledge(records.filter((record) => !bad.includes(record)));
      failures.push(...(await consumer.acknowledge(bad, 'reject')));
      const failed = new Set(failures.map(({ record }) => record));
      writeJournal(
        'done',
        nowMs(),
        records.filter((record) => !failed.has(record)),
      );
    }
  }
}

await Promise.all(Array.from({ length: Number(workers) }, (_, i) => work(i + 1)));
