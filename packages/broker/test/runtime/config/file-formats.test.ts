/** Tests the parsers for properties files, YAML files, environment variables and endpoints. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { brokerConfigKeys } from '@jackdaw/metadata';
import { parseConfigFile } from '../../../src/runtime/config/config-file.ts';
import { parseEndpoints, parseProtocolMap, parseVoters } from '../../../src/runtime/config/endpoints.ts';
import { environmentName, readEnvironment } from '../../../src/runtime/config/environment.ts';
import { decodeText, parsePropertiesFile, type ParsedFile } from '@jackdaw/client/security';
import { parseYamlFile } from '../../../src/runtime/config/yaml-file.ts';

function pairs(parsed: ParsedFile): [string, string][] {
  assert.ok(parsed.ok, parsed.ok ? '' : parsed.error);
  return parsed.entries.map(({ name, value }) => [name, value]);
}

test('a properties file is read as java.util.Properties reads it', () => {
  const text = [
    '\uFEFF# a comment',
    '! another one',
    'a=1',
    '  b : 2  ',
    'c 3',
    'd',
    'list=x,\\',
    '   y,\\',
    '   z',
    'path=C\\:\\\\dir\\tend',
    'key\\ with\\=signs = v',
    'unicode=\\u00e9',
    'even=1\\\\',
    'last=#not a comment',
  ].join('\r\n');
  assert.deepEqual(pairs(parsePropertiesFile(text)), [
    ['a', '1'],
    ['b', '2  '],
    ['c', '3'],
    ['d', ''],
    ['list', 'x,y,z'],
    ['path', 'C:\\dir\tend'],
    ['key with=signs', 'v'],
    ['unicode', 'é'],
    ['even', '1\\'],
    ['last', '#not a comment'],
  ]);
});

test('properties entries record their line number, and an invalid escape is an error', () => {
  const parsed = parsePropertiesFile('a=1\\\n2\nb=3');
  assert.ok(parsed.ok);
  assert.deepEqual(
    parsed.entries.map(({ line }) => line),
    [1, 3],
  );
  assert.deepEqual(parsePropertiesFile('a=\\\\u\nb=\\u12'), {
    ok: false,
    error: 'line 2: \\u must be followed by four hexadecimal digits',
  });
});

test('YAML may be nested or dotted, and keeps the text of its scalars', () => {
  const text = [
    'node.id: 7',
    'log:',
    '  dirs: [/a, /b]',
    '  retention.ms: 9223372036854775807',
    'cluster.id: 1.10',
    'broker.rack:',
    "controller.quorum.voters: ''",
    'auto.create.topics.enable: true',
  ].join('\n');
  assert.deepEqual(pairs(parseYamlFile(text)), [
    ['node.id', '7'],
    ['log.dirs', '/a,/b'],
    ['log.retention.ms', '9223372036854775807'],
    ['cluster.id', '1.10'],
    ['controller.quorum.voters', ''],
    ['auto.create.topics.enable', 'true'],
  ]);
  assert.deepEqual(pairs(parseYamlFile('')), []);
});

test('an unescaped Windows path is literal, unless it continues the line or its key does not name a path', () => {
  for (const value of ['C:\\users\\new', '/a, D:\\kafka\\logs'])
    assert.deepEqual(pairs(parsePropertiesFile(`log.dirs=${value}\r\n`)), [['log.dirs', value]]);
  for (const entry of ['log.dirs=C:\\data\\new\\', 'ssl.key.password=D:\\kafka\\logs']) {
    const parsed = parsePropertiesFile(`node.id=1\n${entry}\n`);
    assert.ok(!parsed.ok);
    assert.match(parsed.error, /^line 2: a backslash starts an escape .*; write (C:\/data\/new|D:\/kafka\/logs)$/);
  }
  assert.deepEqual(pairs(parsePropertiesFile('log.dirs=C:\\\\data\\\\new')), [['log.dirs', 'C:\\data\\new']]);
});

test('non-breaking spaces are trimmed around a key but kept inside a value', () => {
  const expected = [['broker.rack', 'a\u00a0b']];
  assert.deepEqual(pairs(parseConfigFile('c.properties', '\u00a0broker.rack\u00a0=\u00a0a\u00a0b')), expected);
  assert.deepEqual(pairs(parseConfigFile('c.yaml', 'broker.rack\u00a0:\u00a0a\u00a0b')), expected);
});

test('YAML accepts CR, CRLF and LF line endings', () => {
  for (const end of ['\r', '\r\n', '\n']) {
    const parsed = parseYamlFile(['node.id: 7', 'log:', '  dirs: /a', ''].join(end));
    assert.deepEqual(pairs(parsed), [
      ['node.id', '7'],
      ['log.dirs', '/a'],
    ]);
    assert.ok(parsed.ok);
    assert.equal(parsed.entries[1]?.line, 3);
  }
  const properties = parseYamlFile('node.id=7\nlog.dirs=/a\n');
  assert.ok(!properties.ok);
  assert.match(properties.error, /key=value belong in a \.properties file/);
});

test('a file may be in UTF-8, or in UTF-16 with a byte-order mark, as Windows PowerShell writes it', () => {
  const text = 'broker.rack: Gerät';
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [Buffer.from(text), Buffer.from(`\ufeff${text}`), utf16, Buffer.from(utf16).swap16()])
    for (const file of ['c.properties', 'c.yaml'])
      assert.deepEqual(pairs(parseConfigFile(file, decodeText(bytes))), [['broker.rack', 'Gerät']]);
});

test('an invalid byte is harmless in a comment, and elsewhere an error that names the line', () => {
  for (const file of ['c.properties', 'c.yaml']) {
    const parse = (text: string, encoding: BufferEncoding) => parseConfigFile(file, decodeText(Buffer.from(text, encoding)));
    assert.deepEqual(pairs(parse('# Gerät\nnode.id: 1\n', 'latin1')), [['node.id', '1']]);
    assert.deepEqual(parse('# Gerät\r\nnode.id: 1\r\nbroker.rack: "a #ä"\r\n', 'latin1'), {
      ok: false,
      error: 'line 3 is not valid UTF-8; save the file as UTF-8',
    });
    assert.deepEqual(parse('node.id: 1\n', 'utf16le'), {
      ok: false,
      error: 'line 1 has a NUL byte, as in UTF-16 or a binary file; save the file as UTF-8',
    });
  }
  assert.deepEqual(pairs(parsePropertiesFile('a=\\ufffd\\u0000')), [['a', '\ufffd\0']]);
});

test('lines in ASCII that were appended to a file in UTF-16 are an error', () => {
  const utf16 = Buffer.from('\ufeffnode.id=1\r\n', 'utf16le');
  for (const start of [utf16, Buffer.from(utf16).swap16()])
    for (const appended of ['authorizer.class.name=StandardAuthorizer\n', '# ACLs\nauthorizer.class.name=StandardAuthorizer\n']) {
      for (const padding of ['', '\n']) {
        const parsed = parseConfigFile('c.properties', decodeText(Buffer.concat([start, Buffer.from(appended + padding)])));
        assert.ok(!parsed.ok);
        assert.match(parsed.error, /^line 2 .*save the file as UTF-8/);
      }
    }
});

test('YAML that is not a plain map of keys is rejected', () => {
  for (const text of ['- a', 'a: &x 1\nb: *x', 'a: [{b: 1}]', 'a: 1\na: 2', '? [x]\n: 1', 'a: [', 'x']) {
    assert.equal(parseYamlFile(text).ok, false, text);
  }
  let deep = 'x: 1';
  for (let level = 0; level < 20; level++) deep = `k${level}: {${deep}}`;
  assert.equal(parseYamlFile(deep).ok, false);
});

test('every key round-trips through its environment variable name', () => {
  for (const name of brokerConfigKeys.keys()) {
    const [entry] = readEnvironment({ [environmentName(name)]: 'x' });
    assert.equal(entry?.name, name);
    assert.equal(entry.isKnown, true);
  }
});

test('JACKDAW_ variables take precedence over KAFKA_CFG_, and those over KAFKA_', () => {
  const entries = readEnvironment({
    JACKDAW_NODE_ID: '3',
    KAFKA_CFG_NODE_ID: '2',
    KAFKA_NODE_ID: '1',
    OTHER: 'x',
    KAFKA_BROKER_RACK: '',
  });
  assert.deepEqual(
    entries.map(({ variable, value }) => [variable, value]),
    [
      ['KAFKA_NODE_ID', '1'],
      ['KAFKA_CFG_NODE_ID', '2'],
      ['JACKDAW_NODE_ID', '3'],
    ],
  );
});

test('variables set by launchers, images, clients and orchestrators are ignored', () => {
  const others = {
    KAFKA_HEAP_OPTS: '-Xmx1G',
    KAFKA_OPTS: 'x',
    KAFKA_JMX_PORT: '9101',
    KAFKA_LOG4J_ROOT_LOGLEVEL: 'INFO',
    KAFKA_TOOLS_LOG4J_LOGLEVEL: 'INFO',
    KAFKA_CREATE_TOPICS_SEPARATOR: ';',
    KAFKA_SERVICE_HOST: '10.0.0.1',
    KAFKA_SERVICE_PORT_CLIENT: '9092',
    KAFKA_PORT: 'tcp://10.0.0.1:9092',
    KAFKA_PORT_9092_TCP_ADDR: '10.0.0.1',
    KAFKA_BROKER_1_SERVICE_HOST: '10.0.0.1',
    JACKDAW_BOOTSTRAP_SERVER: 'localhost:9092',
    JACKDAW_CONFIG: '/etc/jackdaw/jackdaw.yaml',
  };
  assert.deepEqual(readEnvironment(others), []);
});

test('aliases, short names and _FILE variables map to their keys', () => {
  const entries = readEnvironment({
    CLUSTER_ID: 'abc',
    JACKDAW_DURABILITY: 'page-cache',
    KAFKA_SSL_KEYSTORE_PASSWORD_FILE: '/run/secrets/p',
    KAFKA_NUM_PARTITONS: '1',
  });
  assert.deepEqual(
    entries.map(({ name, isFile, isKnown }) => [name, isFile, isKnown]),
    [
      ['cluster.id', false, true],
      ['num.partitons', false, false],
      ['ssl.keystore.password', true, true],
      ['jackdaw.durability', false, true],
    ],
  );
});

test('KAFKA_ variables follow properties file escaping, as in the Kafka images', () => {
  const valueOf = (name: string, value: string): string | undefined => readEnvironment({ [name]: value })[0]?.value;
  const cases = [
    ['PLAINTEXT://h:1,\\\n   B://h:2,\\\r\n\tC://h:3\n', 'PLAINTEXT://h:1,B://h:2,C://h:3'],
    ['PLAINTEXT\\://h\\:1', 'PLAINTEXT://h:1'],
    ['a\\\\\nb', 'a\\\nb'],
    ['  a\\tb \\u00e9\\=', 'a\tb é='],
    ['-----BEGIN\nabc\n-----END', '-----BEGIN\nabc\n-----END'],
    ['C:\\data\\new', 'C:\\data\\new'],
  ] as const;
  for (const [written, value] of cases) {
    assert.equal(valueOf('KAFKA_LISTENERS', written), value, written);
    assert.equal(valueOf('KAFKA_CFG_LISTENERS', written), value, written);
  }
  assert.equal(valueOf('JACKDAW_LISTENERS', 'a,\\\n  b\\:c\\d'), 'a,b\\:c\\d');
  assert.match(
    readEnvironment({ KAFKA_BROKER_RACK: 'a\\u12' })[0]?.error ?? '',
    /four hexadecimal digits; write \\\\ for a backslash/,
  );
});

test('endpoint parsing uppercases names and accepts bracketed IPv6 and empty hosts', () => {
  const parsed = parseEndpoints(['plaintext://:9092', 'EXTERNAL://[::1]:0', 'A_B://host-1.example:65535']);
  assert.ok(parsed.ok);
  assert.deepEqual(parsed.value, [
    { name: 'PLAINTEXT', host: '', port: 9092 },
    { name: 'EXTERNAL', host: '::1', port: 0 },
    { name: 'A_B', host: 'host-1.example', port: 65535 },
  ]);
});

test('invalid endpoints and voters are rejected with the reason', () => {
  const endpoints: [string[], RegExp][] = [
    [['localhost:9092'], /not of the form NAME:\/\/host:port/],
    [['A://localhost'], /"localhost" is not of the form host:port/],
    [['A://::1:9092'], /brackets/],
    [['A://h:70000'], /70000 is not between 0 and 65535/],
    [['A://h:1', 'a://h:2'], /duplicate listener A/],
  ];
  for (const [texts, pattern] of endpoints) {
    const parsed = parseEndpoints(texts);
    assert.ok(!parsed.ok);
    assert.match(parsed.error, pattern);
  }
  const voters: [string[], RegExp][] = [
    [['h:1'], /id@host:port/],
    [['1@h:0'], /0 is not between 1/],
    [['1@0.0.0.0:1', '2@h:1'], /cannot connect/],
    [['1@h:1', '1@g:1'], /duplicate id 1/],
    [['1@h:1', '2@h:1'], /duplicate address h:1/],
    [['9999999999@h:1'], /at most 2147483647/],
  ];
  for (const [texts, pattern] of voters) {
    const parsed = parseVoters(texts);
    assert.ok(!parsed.ok);
    assert.match(parsed.error, pattern);
  }
  assert.equal(parseProtocolMap('A:PLAINTEXT,B').ok, false);
});
