/**
 * The cost of an HTTP request grows linearly with its size: ten times the input takes at most about ten times the CPU time and
 * memory. A quadratic cost would show as a ratio near 100.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { jsonRecords, plainJson, type Reply } from '../gateway/http-client.ts';
import { mebibyte, skipUnlessLinux } from './capped-broker.ts';
import { avroArrayOf, batchOf, framed, HttpBroker, times } from './http-broker.ts';

let broker: HttpBroker;
let serial = 0;

/** Leaves room for garbage collection and the 10 ms steps of the CPU clock. */
const maxRatio = 25;
/** Smaller growth is within the noise of the garbage collector. */
const memoryFloorBytes = 8 * mebibyte;
const repetitions = 5;

type Prepare = (size: number) => Promise<() => Promise<Reply>> | (() => Promise<Reply>);

const post = (path: string, body: string, type = plainJson) => broker.api('mallory').request('POST', path, { body, type });
const order = (id: number): object => ({ id, name: `customer ${id}` });
const orderFields = [
  { name: 'id', type: 'int' },
  { name: 'name', type: 'string' },
];
const avroOrders = JSON.stringify({ type: 'array', items: { type: 'record', name: 'Order', fields: orderFields } });

const messageOf = (index: number): string => `message M${index} { ${times(50, (i) => `int32 field${i} = ${i + 1};`).join(' ')} }`;

function writing(schemaType: string, schema: string, valueOf: (size: number) => unknown): Prepare {
  const format = schemaType === 'JSON' ? 'jsonschema' : schemaType.toLowerCase();
  return async (size) => {
    const id = await broker.register(`s${serial++}`, schema, schemaType);
    const body = JSON.stringify({ value_schema_id: id, records: [{ value: valueOf(size) }] });
    return () => post('/topics/written', body, `application/vnd.kafka.${format}.v2+json`);
  };
}

/** Registers two versions, so that the second is compared with the first. No text repeats, because results are cached. */
function registering(schemaType: string, schemaOf: (size: number, name: string) => string): Prepare {
  return (size) => async () => {
    const subject = `s${serial++}`;
    await broker.tryRegister(subject, schemaOf(size, `${subject}a`), { schemaType });
    return broker.tryRegister(subject, schemaOf(size, `${subject}b`), { schemaType });
  };
}

async function topicWith(values: readonly Uint8Array[]): Promise<string> {
  const topic = `t${serial++}`;
  await broker.capped.createTopic(topic);
  assert.deepEqual(await broker.produce(topic, batchOf(values)), [0]);
  return topic;
}

const surfaces: readonly (readonly [name: string, usualSize: number, prepare: Prepare])[] = [
  [
    'records in a produce request',
    1_000,
    (size) => () => post('/topics/written', JSON.stringify({ records: times(size, (i) => ({ value: order(i) })) }), jsonRecords),
  ],
  [
    'records in a produce stream',
    1_000,
    async (size) => {
      const path = await broker.streamPath('written');
      return () => post(path, times(size, (i) => JSON.stringify({ value: { type: 'JSON', data: order(i) } })).join(''));
    },
  ],
  ['items of an Avro value, written', 2_000, writing('AVRO', avroOrders, (size) => times(size, order))],
  [
    'items of a Protobuf value, written',
    2_000,
    writing(
      'PROTOBUF',
      'syntax = "proto3"; message L { repeated O o = 1; } message O { int32 id = 1; string name = 2; }',
      (size) => ({ o: times(size, order) }),
    ),
  ],
  [
    'unique items with a pattern, validated',
    2_000,
    writing('JSON', '{"uniqueItems":true,"items":{"properties":{"name":{"pattern":"^c"}}}}', (size) => times(size, order)),
  ],
  [
    'items of an Avro value, read',
    5_000,
    async (size) => {
      const id = await broker.register(`s${serial++}`, avroOrders);
      const topic = await topicWith([
        framed(id, avroArrayOf(size).subarray(0, -1), Buffer.alloc(3 * size, '\x02\x02a'), Buffer.of(0)),
      ]);
      return () => broker.api('mallory').request('GET', `/topics/${topic}/partitions/0/records`, { accept: jsonRecords });
    },
  ],
  [
    'records in a console download',
    2_000,
    async (size) => {
      const topic = await topicWith(times(size, (i) => Buffer.from(JSON.stringify(order(i)))));
      const pages = await broker.console('mallory');
      return () => pages.request('GET', `/api/v1/topics/${topic}/download`);
    },
  ],
  [
    'fields of an Avro schema',
    1_000,
    registering('AVRO', (size, doc) =>
      JSON.stringify({
        type: 'record',
        name: 'R',
        doc,
        fields: times(size, (i) => ({ name: `f${i}`, type: ['null', 'int'], default: null })),
      }),
    ),
  ],
  [
    'fields of a Protobuf schema',
    500,
    registering(
      'PROTOBUF',
      (size, name) => `syntax = "proto3"; option java_package = "${name}"; ${times(size / 50, messageOf).join(' ')}`,
    ),
  ],
  [
    'properties of a JSON Schema',
    // Two schemas of 10,000 properties nearly fill the worker's heap, and garbage collection then doubles the cost.
    500,
    registering('JSON', (size, title) =>
      JSON.stringify({ title, properties: Object.fromEntries(times(size, (i) => [`f${i}`, { type: 'string' }])) }),
    ),
  ],
];

async function costOf(send: () => Promise<Reply>): Promise<{ readonly cpuMs: number; readonly bytes: number }> {
  const { capped } = broker;
  capped.resetPeakRss();
  const [beforeMs, beforeBytes] = [capped.cpuMs, capped.peakRssBytes];
  for (let i = 0; i < repetitions; i++) {
    const { status, text } = await send();
    assert.equal(status, 200, text.slice(0, 300));
  }
  return { cpuMs: Math.max(20, capped.cpuMs - beforeMs) / repetitions, bytes: capped.peakRssBytes - beforeBytes };
}

describe('HTTP requests of ten times the size', { skip: skipUnlessLinux }, () => {
  before(async () => {
    broker = await HttpBroker.start();
    await broker.capped.createTopic('written');
  });
  after(() => broker.stop());

  for (const [name, size, prepare] of surfaces) {
    test(`cost grows linearly with the ${name}`, async (context) => {
      const [usual, large] = [await prepare(size), await prepare(10 * size)];
      // Starts the threads and warms up the compiler.
      await costOf(usual);
      const [small, big] = [await costOf(usual), await costOf(large)];
      const [smallMiB, bigMiB] = [small, big].map(({ bytes }) => Math.round(bytes / mebibyte));
      const ratio = big.cpuMs / small.cpuMs;
      context.diagnostic(`${size}: ${small.cpuMs} ms, +${smallMiB} MiB; ${10 * size}: ${big.cpuMs} ms, +${bigMiB} MiB`);
      context.diagnostic(`CPU ratio ${ratio.toFixed(1)}`);
      assert.ok(ratio < maxRatio, `CPU time grew ${ratio.toFixed(1)} times`);
      assert.ok(big.bytes < maxRatio * Math.max(small.bytes, memoryFloorBytes), `memory grew from ${smallMiB} to ${bigMiB} MiB`);
    });
  }
});
