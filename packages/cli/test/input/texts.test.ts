/**
 * Tests properties parsing, record parsing and formatting, offset options and name suggestions.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseProperties } from '../../src/input/properties.ts';
import { readerOptions } from '../../src/input/reader-options.ts';
import { lineParser, parseHeader, type LineFormat } from '../../src/input/record-reader.ts';
import { securityOptions } from '../../src/input/security.ts';
import { parseOffsetRange } from '../../src/input/start-offset.ts';
import { nearestName } from '../../src/input/suggest.ts';
import { formatWriter, joined, jsonWriter, kafkaWriter, type Piece } from '../../src/output/record-format.ts';
import { readPlanFile } from '../../src/offset-plan.ts';

test('properties are parsed with the rules of Java', () => {
  const text = '# comment\n! too\na=b\n c : d e \nlong=one,\\\n    two\nuni=\\u00e9\\t!\npath=C:\\\\x\nempty=\nspaced key';
  assert.deepEqual(Object.fromEntries(parseProperties(text)), {
    a: 'b',
    c: 'd e ',
    long: 'one,two',
    uni: 'é\t!',
    path: 'C:\\x',
    empty: '',
    spaced: 'key',
  });
});

test('client properties are converted to SASL and TLS options', () => {
  const jaas = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="u" password="p\\"w";';
  const found = securityOptions(
    new Map([
      ['security.protocol', 'SASL_SSL'],
      ['sasl.mechanism', 'SCRAM-SHA-512'],
      ['sasl.jaas.config', jaas],
    ]),
  );
  assert.deepEqual(found.sasl, { mechanism: 'SCRAM-SHA-512', username: 'u', password: 'p"w' });
  assert.notEqual(found.tls, undefined);
  assert.deepEqual(securityOptions(new Map()), {});
  assert.throws(() => securityOptions(new Map([['security.protocol', 'TLS']])), /security.protocol/);
  assert.throws(() => securityOptions(new Map([['security.protocol', 'SASL_PLAINTEXT']])), /username and password/);
});

function parsedLine(options: LineFormat, line: string): unknown {
  const { headers, key, value } = lineParser(options)(Buffer.from(line));
  const textOf = (bytes: Uint8Array | null): string | null => (bytes === null ? null : Buffer.from(bytes).toString());
  const names = headers.map((header) => `${header.key}=${textOf(header.value)}`);
  return names.length === 0 ? [textOf(key), textOf(value)] : [names, textOf(key), textOf(value)];
}

test('lines are parsed into records with key separators, formats, null markers and headers', () => {
  assert.deepEqual(parsedLine({}, 'a:b'), [null, 'a:b']);
  assert.deepEqual(parsedLine({ keySeparator: ':' }, 'a:b:c'), ['a', 'b:c']);
  assert.deepEqual(parsedLine({ keySeparator: ':', nullMarker: 'NULL' }, 'a:NULL'), ['a', null]);
  assert.deepEqual(parsedLine({ format: '%k ⇒ %v\\n' }, 'é ⇒ y'), ['é', 'y']);
  assert.throws(() => parsedLine({ keySeparator: ':' }, 'none'), /no key separator/);
  assert.deepEqual(parsedLine({ keySeparator: ':', ignoresErrors: true }, 'none'), [null, 'none']);
  assert.throws(() => lineParser({ format: '%k' }), /requires exactly one %v/);
  assert.deepEqual(parseHeader('h:a:b'), { key: 'h', value: 'a:b' });
  const properties = ['parse.headers=true', 'parse.key=True', 'key.separator=|', 'headers.separator=;'];
  const none = { 'key-separator': undefined, format: undefined, 'null-marker': undefined };
  const options = readerOptions({ ...none, 'reader-property': properties });
  assert.deepEqual(parsedLine(options, 'h:1;i:x:y\tk|v\tw'), [['h=1', 'i=x:y'], 'k', 'v\tw']);
  assert.throws(() => readerOptions({ ...none, 'reader-property': ['parse.keys=true'] }), /unknown property "parse.keys"/);
});

const record = {
  topic: 't',
  partition: 1,
  offset: 42,
  timestamp: 1000,
  timestampType: 'CreateTime',
  leaderEpoch: 3,
  key: Buffer.from('k'),
  value: Buffer.from('{"n":5}'),
  headers: [{ key: 'h', value: Buffer.from('x') }],
} as const;

const recordJson = { ...record, key: 'k', headers: [{ key: 'h', value: 'x' }] };

test('records are formatted with a template, as JSON, and like the console consumer', () => {
  const textOf = (pieces: readonly Piece[]): string => joined(pieces).toString();
  assert.equal(textOf(formatWriter('%t[%p]@%o %k=%v %h %%')(record)), 't[1]@42 k={"n":5} h=x %\n');
  assert.throws(() => formatWriter('%q'), /unknown placeholder %q/);
  assert.deepEqual(JSON.parse(textOf(jsonWriter()({ ...record, value: Buffer.from([0xff]) }))), {
    ...recordJson,
    value: { base64: '/w==' },
  });
  assert.equal(textOf(kafkaWriter(new Map())(record)), '{"n":5}\n');
  const all = new Map([
    ['print.key', 'true'],
    ['print.timestamp', 'true'],
    ['print.headers', 'true'],
    ['key.separator', '|'],
  ]);
  assert.equal(textOf(kafkaWriter(all)({ ...record, value: null })), 'CreateTime:1000|h:x|k|null\n');
});

test('every form of --offset is parsed', () => {
  assert.deepEqual(['start', 'end', '7', '+2', '-3', '@1000', '@1000:@2000'].map(parseOffsetRange), [
    { start: 'earliest', untilTimestamp: undefined },
    { start: 'latest', untilTimestamp: undefined },
    { start: 7, untilTimestamp: undefined },
    { start: { afterStart: 2 }, untilTimestamp: undefined },
    { start: { beforeEnd: 3 }, untilTimestamp: undefined },
    { start: { timestamp: 1000 }, untilTimestamp: undefined },
    { start: { timestamp: 1000 }, untilTimestamp: 2000 },
  ]);
  assert.throws(() => parseOffsetRange('middle'), /--offset/);
});

test('an offset plan is read in both the export format and spreadsheet formats', (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-plan-'));
  context.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'plan.csv');
  const planOf = (text: string): (string | number)[][] => {
    writeFileSync(file, text);
    return readPlanFile(file, 'billing').offsets.map((row) => [row.topic, row.partition, row.offset]);
  };
  const expected = [
    ['orders', 0, 5],
    ['a.b', 12, 700],
  ];
  assert.deepEqual(planOf('"orders",0,5\n"a.b",12,700\n'), expected);
  assert.deepEqual(planOf('\ufefforders;0;5\r\na.b;12;700\r\n;;\r\n'), expected);
  assert.deepEqual(planOf('orders\t"0"\t"5"\ra.b\t12\t700'), expected);
  assert.deepEqual(planOf('topic,partition,offset\norders,0,5\na.b,12,700'), expected);
  assert.deepEqual(planOf('\ufeff\r\n"Topic";"Partition";"New offset";\r\norders;0;5\r\na.b;12;700'), expected);
  assert.throws(() => planOf('topic,offset,partition\norders,5,0'), /line 1 is not topic,partition,offset: topic,offset/);
  assert.throws(() => planOf('orders,0,5\ntopic,partition,offset'), /line 2 is not topic,partition,offset/);
  assert.deepEqual(planOf('# before the release\norders,0,5\n# orders,1,9\n"# a, b",,\na.b,12,700'), expected);
  assert.deepEqual(planOf('\ufeffsep=;\r\ntopic;partition;offset\r\norders;0;5\r\na.b;12;700'), expected);
  assert.deepEqual(planOf('orders,0.0,5.0\na.b,12,"700.00"'), expected);
  assert.deepEqual(planOf('orders;0;5,0\na.b;12,0;700,00'), expected);
  for (const offset of ['5.5', '5.000', '5,000', '1.2E+06']) {
    assert.throws(() => planOf(`orders;0;1\norders;1;${offset}`), /line 2 is not topic,partition,offset/);
  }

  assert.deepEqual(planOf('group,topic,partition,offset\nbilling,orders,0,5\n#audit,orders,0,9\nbilling,a.b,12,700'), expected);
  assert.deepEqual(readPlanFile(file, '#audit'), { offsets: [{ topic: 'orders', partition: 0, offset: 9 }], otherLines: 2 });
  assert.throws(() => planOf('audit,orders,0,9'), /no offsets for group "billing", only for "audit"/);
});

test('a close name is suggested, but a distant one is not', () => {
  const names = ['partitions', 'replication-factor', 'config'];
  assert.equal(nearestName('partitons', names), 'partitions');
  assert.equal(nearestName('replicaton-factor', names), 'replication-factor');
  assert.equal(nearestName('zzz', names), undefined);
  assert.equal(nearestName('lsit', ['alter', 'list']), 'list');
});
