/**
 * Checks that the newest version of every client library reads every kind of log, and gets the same records as Jackdaw's client.
 * It prints a table of libraries against kinds of log.
 *
 *     node dist/test/clients/log-kinds/main.js [--only java,kafka-go] [--slice]
 *
 * Each log is read at both isolation levels, with large fetches and with fetches that fit about one batch. `--slice` leaves out
 * the libraries that have to compile librdkafka.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Cluster } from '@jackdaw/client';
import { nodeCodecs } from '@jackdaw/codecs';
import { TestProcess, until } from '@jackdaw/harness';
import { recordsOf } from '../../mirror/two-clusters.ts';
import { MissingProgramError } from '../../peer/missing-program.ts';
import type { Command } from '../matrix/client.ts';
import { writeLogs, type Logs } from './logs.ts';
import { readers } from './readers.ts';

interface Read {
  readonly library: string;
  readonly isolationLevel: 'read_committed' | 'read_uncommitted';
  readonly maxBytes: number;
}

const { values } = parseArgs({ options: { only: { type: 'string' }, slice: { type: 'boolean' } } });
const skippedCode = 77;
const timeoutMs = 60_000;
/** How long a reader runs on after its last record, in which a library that mishandles the end of a log repeats records. */
const lingerMs = 500;
const modes = (['read_committed', 'read_uncommitted'] as const).flatMap((isolationLevel) =>
  [1_048_576, 200].map((maxBytes) => ({ isolationLevel, maxBytes })),
);
/** kafka-go's reader ignores transactions, also in Kafka. It returns aborted records, and markers, which have these keys. */
const ignoresTransactions = 'kafka-go';
const markerKeys = ['\0\0\0\0', '\0\0\0\u0001'];
const commands = await installReaders();
let groupCount = 0;

await test('every client library reads every kind of log', async (context) => {
  const logs = await writeLogs(context);
  const topics = logs.flatMap((one) => one.topics);
  const failing: string[] = [];
  console.log(`| library | ${topics.join(' | ')} |\n|${'---|'.repeat(topics.length + 1)}`);
  for (const library of commands.keys()) {
    const failed = new Set<string>();
    const compareIn = async (mode: Omit<Read, 'library'>, one: Logs): Promise<void> => {
      for (const [topic, difference] of await compare(one, { library, ...mode })) {
        failed.add(topic);
        console.error(`${library}, ${topic}, ${mode.isolationLevel}, ${mode.maxBytes} bytes: ${difference}`);
      }
    };
    await Promise.all(modes.flatMap((mode) => logs.map((one) => compareIn(mode, one))));
    if (failed.size > 0) failing.push(library);
    console.log(`| ${library} | ${topics.map((topic) => (failed.has(topic) ? 'FAILS' : 'same')).join(' | ')} |`);
  }
  assert.deepEqual(failing, []);
});

/** Returns the topics that the library reads differently, each with a description. */
async function compare(logs: Logs, read: Read): Promise<[topic: string, difference: string][]> {
  const { library, isolationLevel, maxBytes } = read;
  const { bootstrapServers } = logs.cluster;
  const expected = await expectedRecords(logs, read);
  const command = commands.get(library) ?? assert.fail();
  const args = [bootstrapServers, logs.topics.join(), `reader-${++groupCount}`, library, isolationLevel, String(maxBytes)];
  const reader = new TestProcess(
    { file: command.file, args: [...command.args, ...args], env: { ...process.env, ...command.env } },
    { name: library, cwd: command.cwd ?? '.' },
  );
  let hasEnded = false;
  void reader.ended.then(() => (hasEnded = true));
  const recordsIn = (topic: string): string[] =>
    reader.stdout
      .split('\n')
      .flatMap((line) => (line.startsWith(`record ${topic} `) ? [line.slice(`record ${topic} `.length)] : []))
      .filter((record) => library !== ignoresTransactions || !markerKeys.includes(record.split(' ')[1] ?? ''));
  const isDone = (): boolean => hasEnded || [...expected].every(([topic, { length }]) => recordsIn(topic).length >= length);
  // After a timeout, the comparison shows which records are missing.
  await until(`${library} has read the logs`, isDone, { timeoutMs }).catch(() => undefined);
  await sleep(lingerMs);
  const crash = hasEnded ? `the reader exited: ${reader.stderr.slice(0, 500)}; ` : '';
  await reader.stop('SIGKILL');
  return [...expected].flatMap(([topic, records]): [string, string][] => {
    const [wanted, got] = [records, recordsIn(topic)].map((list) => JSON.stringify(list.slice(0, records.length + 5)));
    return wanted === got && crash === '' ? [] : [[topic, `${crash}expected ${wanted}, got ${got}`]];
  });
}

async function expectedRecords({ cluster, topics }: Logs, { library, isolationLevel }: Read): Promise<Map<string, string[]>> {
  const client = await Cluster.connect({ bootstrapServers: cluster.bootstrapServers, codecs: nodeCodecs });
  const expected = new Map<string, string[]>();
  for (const topic of topics) {
    const records = await recordsOf(client, topic, library === ignoresTransactions ? 'read_uncommitted' : isolationLevel);
    assert.ok(records.length > 1, `${topic} has records`);
    const withoutTimestamps = records.map((record) => record.slice(0, record.lastIndexOf(' ')));
    expected.set(topic, withoutTimestamps);
  }
  await client.close();
  return expected;
}

async function installReaders(): Promise<Map<string, Command>> {
  const only = values.only?.split(',');
  const names = readers.map(({ client }) => client.name);
  for (const name of only ?? []) assert.ok(names.includes(name), `--only ${name}: the libraries are ${names.join(', ')}`);
  const installed = new Map<string, Command>();
  for (const { client, install } of readers) {
    const isCompiled = /rdkafka|confluent-javascript/.test(client.name);
    if (only?.includes(client.name) === false || (values.slice === true && isCompiled)) continue;
    try {
      installed.set(client.name, await install(client, client.versions.at(-1)?.version ?? ''));
    } catch (error) {
      if (!(error instanceof MissingProgramError)) throw error;
      console.error(`SKIPPED: ${error.message}; ${error.hint}`);
      process.exit(skippedCode);
    }
  }
  return installed;
}
