/**
 * Scenarios for kafka-console-producer. It prints next to nothing, so each input is read back with kafka-console-consumer.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listOffsets } from '@jackdaw/client';
import { recordScenario, sortLines, type RecordTools } from '../record-tools.ts';
import type { Scenario } from '../scenario.ts';

const reader = (...properties: string[]): string => properties.map((one) => `--reader-property ${one}`).join(' ');

const showAll = ['print.offset=true', 'print.headers=true', 'print.key=true', 'key.separator=|', 'null.literal=<null>']
  .map((property) => `--formatter-property ${property}`)
  .join(' ');

/** Produces each input with its options, and then compares all records that the topic has received. */
async function roundTrip(tools: RecordTools, topic: string, cases: readonly (readonly [string, string])[]): Promise<void> {
  await tools.createTopic(topic, 1, { 'max.message.bytes': '10000' });
  for (const [options, input] of cases) await tools.producer(`--topic ${topic} ${options}`.trim(), { input });
  const [end] = await listOffsets(tools.client, [{ topic, partition: 0, at: 'latest' }]);
  await tools.consumer(`--topic ${topic} --partition 0 --offset earliest --max-messages ${end?.offset} ${showAll}`);
}

export const consoleProducerScenarios: readonly Scenario[] = [
  recordScenario("console-producer: Kafka's quick start, with an auto-created topic", async ({ bootstrap, compare }) => {
    const input = 'This is my first event\nThis is my second event\n';
    await compare('kafka-console-producer', ['--topic', 'quickstart-auto', '--bootstrap-server', bootstrap], { input });
    const read = ['--topic', 'quickstart-auto', '--from-beginning', '--bootstrap-server', bootstrap];
    await compare('kafka-console-consumer', [...read, '--max-messages', '2']);
  }),
  recordScenario('console-producer: line ends', (tools) =>
    roundTrip(tools, 'line-ends', [
      ['', 'unix\n\n\nwindows\r\n\r\nmac\rtwice\r\r\n \t \nno newline'],
      ['', '\uFEFFmark\nnul\0byte\nseparator\u2028inside\nžluťoučký 🐦\r'],
      ['', 'a\0b\0c\0d\0\n'],
      ['', ''],
    ]),
  ),
  recordScenario('console-producer: keys', async (tools) => {
    const file = join(tools.directory, 'reader.properties');
    writeFileSync(file, 'parse.key=true\nkey.separator=\\t\\t\nnull.marker=NIL\n');
    await roundTrip(tools, 'keys', [
      [reader('parse.key=true'), 'k\tv\n\tempty key\nempty value\t\na\tb\tc\n'],
      [reader('parse.key=TRUE', 'key.separator=::'), 'k::v::w\n'],
      [reader('parse.key=true', 'key.separator=\\t'), 'literal\\tbackslash\n'],
      [reader('parse.key=true', 'key.separator=='), 'a=b=c\n'],
      [reader('key.separator=:'), 'not:parsed\n'],
      [reader('parse.key=true', 'key.separator=:'), 'before:1\nno separator\nafter:2\n'],
      [reader('parse.key=true', 'key.separator=:'), 'before:3\n\nafter:4\n'],
      [reader('parse.key=true', 'key.separator=:', 'ignore.error=true'), 'no separator\n\nk:v\n'],
      [reader('parse.key=true', 'key.separator=:', 'null.marker=NULL'), 'NULL:v\nk:NULL\nNULLS:NULLS\n'],
      [reader('parse.key=true', 'key.separator=:', 'null.marker='), 'tombstone:\n:v\n'],
      [reader('parse.key=true', 'key.separator=:', 'null.marker=:'), 'k:v\n'],
      [reader('parse.keys=true', 'print.key=true'), 'unknown\tproperties\n'],
      [`--reader-config ${file} ${reader('null.marker=-')}`, 'NIL\t\t-\n'],
      ['--property parse.key=true --property key.separator=,', 'old,spelling\n'],
    ]);
  }),
  recordScenario('console-producer: headers', (tools) =>
    roundTrip(tools, 'headers', [
      [reader('parse.headers=true'), 'a:1,b:2,a:x:y\tv\ntrailing:1,,\tv\nempty:\t\n'],
      [reader('parse.headers=true', 'parse.key=true', 'null.marker=N'), 'a:N\tN\tN\nN\tk\tv\n'],
      [reader('parse.headers=true', 'headers.delimiter=;', 'headers.separator=\\|', 'headers.key.separator=='), 'a=1|b=2;v\n'],
      [reader('parse.headers=true', 'headers.separator=(,|;)'), 'a:1;b:2,c:3\tv\n'],
      [reader('parse.headers=true', 'ignore.error=true'), 'no delimiter\nname,a:1\tv\n\tv\n'],
      [reader('parse.headers=true'), 'a:1\tbefore\nname\tv\n'],
      [reader('parse.headers=true'), 'no delimiter\n'],
      [reader('parse.headers=true', 'headers.separator=:'), 'a:1\tv\n'],
    ]),
  ),
  recordScenario('console-producer: client options', async (tools) => {
    const file = join(tools.directory, 'producer.properties');
    writeFileSync(file, 'acks=1\nlinger.ms=0\nclient.id=mine\n');
    await roundTrip(tools, 'client-options', [
      ...['', ' snappy', ' lz4', ' zstd', ' brotli'].map((codec) => [`--compression-codec${codec}`, `codec${codec}\n`] as const),
      ['--request-required-acks 0', 'acks 0\n'],
      ['--request-required-acks 2', 'acks 2\n'],
      ['--request-required-acks 1 --command-property enable.idempotence=true', 'conflict\n'],
      ['--sync --timeout 0', 'one\ntwo\n'],
      ['--sync --timeout 0', `small\n${'x'.repeat(20_000)}\nnot sent\n`],
      ['--batch-size 1 --max-memory-bytes 100000 --max-block-ms 30000 --request-timeout-ms 30000', 'a\nb\nc\n'],
      ['--max-partition-memory-bytes 100 --retry-backoff-ms 10 --metadata-expiry-ms 1000', 'tuned\n'],
      [`--command-config ${file} --command-property acks=all`, 'from a file\n'],
      [`--producer.config ${file} --producer-property acks=all --property parse.key=false`, 'old spellings\n'],
      [`--producer.config ${file} --command-config ${file}`, 'both\n'],
      ['--line-reader org.apache.kafka.tools.LineMessageReader', 'default reader\n'],
      ['--line-reader com.example.Missing', 'other reader\n'],
    ]);
    await tools.producer('--sync');
  }),
  recordScenario('console-producer: keys choose the same partitions', async ({ createTopic, producer, consumer }) => {
    await createTopic('partitioned', 7);
    const input = Array.from({ length: 20_000 }, (_, i) => `key-${i % 101}:${i}\n`).join('');
    await producer(`--topic partitioned ${reader('parse.key=true', 'key.separator=:')}`, { input });
    const show = '--formatter-property print.partition=true --formatter-property print.offset=true';
    await consumer(`--topic partitioned --from-beginning --max-messages 20000 ${show}`, { normalize: sortLines });
  }),
];
