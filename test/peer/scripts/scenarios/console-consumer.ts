/**
 * Scenarios for kafka-console-consumer.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeGroup, TransactionalProducer } from '@jackdaw/client';
import { until } from '@jackdaw/harness';
import { recordScenario, sortLines } from '../record-tools.ts';
import type { Scenario } from '../scenario.ts';

const formatter = (...properties: string[]): string => properties.map((one) => `--formatter-property ${one}`).join(' ');
const deserializer = (type: string): string => `org.apache.kafka.common.serialization.${type}Deserializer`;
const values = (...texts: string[]): { value: string }[] => texts.map((value) => ({ value }));
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const doubles = (numbers: number[]): Buffer[] => numbers.map((one) => Buffer.from(Float64Array.of(one).buffer).reverse());
const floats = (numbers: number[]): Buffer[] => numbers.map((one) => Buffer.from(Float32Array.of(one).buffer).reverse());

/** Before version 19, Java prints needless digits for some other numbers, such as the float 1.25e10. */
const fractions = [0, -0, 1, -1.5, 0.1, 100, 0.001, 0.000_99, 1_234_567, 1e7, 1.25e8, 1 / 3, NaN, Infinity, -Infinity];

const samplesByType: Readonly<Record<string, readonly Buffer[]>> = {
  String: [Buffer.from('žluť'), hex('61ff62'), hex('efbbbf61')],
  Short: [hex('0001'), hex('8000')],
  Integer: [hex('0000002a'), hex('ffffffff')],
  Long: [hex('7fffffffffffffff'), hex('8000000000000000')],
  Float: floats([...fractions, 1.4e-45, 3.402_823_5e38]),
  Double: doubles([...fractions, Number.MIN_VALUE, Number.MAX_VALUE]),
  Boolean: [hex('00'), hex('01')],
  UUID: [Buffer.from('123E4567-e89b-12d3-a456-426614174000')],
  Bytes: [hex('00205c417e7fff')],
};

export const consoleConsumerScenarios: readonly Scenario[] = [
  recordScenario('console-consumer: formatter properties', async ({ createTopic, send, consumer, directory }) => {
    await createTopic('formatted', 1, { 'retention.ms': '-1' });
    const headers = [
      { key: 'a', value: '1' },
      { key: 'b', value: null },
    ];
    await send('formatted', [
      { key: 'k', value: 'v', headers, timestamp: 1_700_000_000_000 },
      { key: null, value: null, timestamp: 1_700_000_000_001 },
      { key: '', value: 'two\nlines\r\n\u001b[0m', timestamp: 1_700_000_000_002 },
    ]);
    const file = join(directory, 'formatter.properties');
    writeFileSync(file, 'print.key=true\nkey.separator=\\t|\nnull.literal=file\n');
    const fields = ['timestamp', 'partition', 'offset', 'delivery', 'epoch', 'headers', 'key'].map(
      (name) => `print.${name}=true`,
    );
    for (const options of [
      ...fields.map((field) => formatter(field)),
      formatter(...fields),
      formatter(...fields, 'print.value=false', 'key.separator=-', 'line.separator=;', 'headers.separator=&', 'null.literal=∅'),
      formatter('print.value=false'),
      formatter('print.key=yes', 'print.offsets=true'),
      formatter('print.key=True', 'key.separator=\\t', 'line.separator='),
      `--formatter-config ${file} ${formatter('null.literal=flag')}`,
      '--property print.key=true --consumer-property client.id=old',
      '--formatter org.apache.kafka.tools.consumer.DefaultMessageFormatter',
      '--formatter com.example.Missing',
    ])
      await consumer(`--topic formatted --from-beginning --max-messages 3 ${options}`);
  }),
  recordScenario('console-consumer: deserializers', async ({ createTopic, send, consumer }) => {
    for (const [type, samples] of Object.entries(samplesByType)) {
      await createTopic(`of-${type}`);
      await send(
        `of-${type}`,
        samples.map((value) => ({ key: value, value, headers: [{ key: 'h', value }] })),
      );
      const name = deserializer(type);
      const classes = `--key-deserializer ${name} --value-deserializer ${name} ${formatter(`headers.deserializer=${name}`)}`;
      const print = formatter('print.key=true', 'print.headers=true');
      await consumer(`--topic of-${type} --partition 0 --from-beginning --max-messages ${samples.length} ${print} ${classes}`);
    }
    await createTopic('streams-wordcount-output');
    const counts = ['0000000000000001', '0000000000000002', '03', '0000000000000004'];
    await send(
      'streams-wordcount-output',
      counts.map((count) => ({ key: 'kafka', value: hex(count) })),
    );
    const read = `--topic streams-wordcount-output --from-beginning ${formatter(`value.deserializer=${deserializer('Long')}`)}`;
    const withKey = formatter('print.key=true', 'print.value=true', `key.deserializer=${deserializer('String')}`);
    await consumer(`${read} ${withKey} --max-messages 2`);
    await consumer(`${read} --max-messages 4`);
    await consumer(`${read} --max-messages 4 --skip-message-on-error`);
  }),
  recordScenario('console-consumer: windowed keys', async ({ createTopic, send, consumer }) => {
    await createTopic('windowed');
    await send('windowed', [{ key: hex('6b657900000000000007d000000000000003e8'), value: 'v' }]);
    for (const [kind, inner] of [
      ['Time', 'org.apache.kafka.common.serialization.Serdes$BytesSerde'],
      ['Session', 'org.apache.kafka.common.serialization.Serdes$StringSerde'],
    ]) {
      const properties = formatter(
        'print.key=true',
        `key.deserializer=org.apache.kafka.streams.kstream.${kind}WindowedDeserializer`,
        `key.deserializer.windowed.inner.deserializer.class=${inner}`,
        'key.deserializer.window.size.ms=500',
      );
      await consumer(`--topic windowed --from-beginning --max-messages 1 ${properties}`);
    }
  }),
  recordScenario('console-consumer: positions and limits', async ({ createTopic, send, consumer }) => {
    await createTopic('positions', 2);
    await send(
      'positions',
      values('a', 'b', 'c').map((record) => ({ ...record, partition: 1 })),
    );
    for (const options of [
      '--partition 1 --offset 1 --max-messages 2',
      '--partition 1 --offset EARLIEST --max-messages 1',
      '--partition 1 --offset 99 --max-messages 1 --command-property auto.offset.reset=earliest',
      '--partition 1 --offset 99 --command-property auto.offset.reset=none',
      '--partition 1 --offset 99 --timeout-ms 1000',
      '--partition 1 --timeout-ms 1000',
      '--partition 5 --from-beginning --timeout-ms 1000',
      '--timeout-ms 1000',
      '--from-beginning --timeout-ms 10000 --max-messages -1',
      '--from-beginning --max-messages 0',
      '--command-property auto.offset.reset=earliest --max-messages 3',
      '--command-property auto.offset.reset=none',
      '--from-beginning --max-messages 3 --command-property group.protocol=consumer',
      '--from-beginning --command-property auto.offset.reset=latest',
      '--offset 1',
      '--partition 1 --offset -1',
      '--partition 1 --offset 1 --from-beginning',
      '--partition 1 --group g',
      '--group g --command-property group.id=other',
      '--include positions',
      '--isolation-level dirty',
      '--max-messages many',
    ])
      await consumer(`--topic positions ${options}`);
    await consumer('--from-beginning');
  }),
  recordScenario('console-consumer: committed offsets', async ({ createTopic, send, consumer, groups, directory }) => {
    await createTopic('committed', 2);
    await send(
      'committed',
      values('a', 'b', 'c', 'd', 'e', 'f').map((record) => ({ ...record, partition: 0 })),
    );
    const file = join(directory, 'consumer.properties');
    writeFileSync(file, 'group.id=committer\nenable.auto.commit=false\n');
    for (const options of [
      '--group committer --from-beginning --max-messages 2',
      `--consumer.config ${file} --max-messages 1`,
      '--command-property group.id=committer --from-beginning --max-messages 1',
    ]) {
      await consumer(`--topic committed ${options}`);
      await groups('--describe --group committer');
    }
    await consumer('--topic committed --group committer --max-messages 3');
    await groups('--describe --group committer --verbose');
  }),
  recordScenario('console-consumer: patterns', async ({ createTopic, send, consumer }) => {
    for (const topic of ['match-1', 'match-2', 'no-match-3', 'match-4-not']) {
      await createTopic(topic);
      await send(topic, values(topic));
    }
    await consumer('--include match-\\d --from-beginning --timeout-ms 10000', { normalize: sortLines });
    await consumer('--include nothing.* --from-beginning --timeout-ms 1000');
    await consumer('--include ( --timeout-ms 1000');
  }),
  recordScenario('console-consumer: topics that do not exist yet', async ({ client, createTopic, send, consumer }) => {
    const often = '--command-property metadata.max.age.ms=200 --command-property heartbeat.interval.ms=200';
    for (const [topic, options] of [
      ['late-named', '--topic late-named --command-property allow.auto.create.topics=false'],
      ['late-matched', '--include late-match.*'],
    ] as const) {
      const reading = consumer(`${options} --group ${topic} --from-beginning --max-messages 1 ${often}`);
      await until('the consumer has joined', async () => (await describeGroup(client, topic)).group?.state === 'Stable');
      await createTopic(topic);
      await send(topic, values('first'));
      await reading;
    }
    const reading = consumer('--topic created-by-consumer --from-beginning --max-messages 1');
    await client.retrying(() => client.topic('created-by-consumer'), { what: 'find the topic that the consumer creates' });
    await send('created-by-consumer', values('first'));
    await reading;
  }),
  recordScenario('console-consumer: transactions', async ({ client, createTopic, consumer }) => {
    await createTopic('isolated');
    const producer = await TransactionalProducer.open(client, { transactionalId: 'isolated' });
    for (const value of ['aborted', 'committed']) {
      producer.begin();
      await producer.send({ topic: 'isolated', value });
      await (value === 'aborted' ? producer.abort() : producer.commit());
    }
    await producer.close();
    for (const options of [
      '--max-messages 2',
      '--max-messages 1 --isolation-level read_committed',
      '--max-messages 1 --command-property isolation.level=read_committed',
      '--max-messages 1 --command-property isolation.level=read_committed --isolation-level read_uncommitted',
    ])
      await consumer(`--topic isolated --from-beginning ${formatter('print.offset=true')} ${options}`);
  }),
];
