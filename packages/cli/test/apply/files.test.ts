/** Tests the checks of `jackdaw apply` that need no cluster, and the JSON Schema that is generated from the same format. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory } from '@jackdaw/harness';
import { fileJsonSchema } from '../../src/apply/file-format.ts';
import { parseFiles, readFiles } from '../../src/apply/read-files.ts';
import { exactValue, plainValue } from '../../src/input/config-values.ts';

function parse(texts: readonly string[], isPruning = false) {
  const { declared, problems } = parseFiles(
    texts.map((text, i) => ({ name: `${'abc'[i]}.yaml`, text })),
    isPruning,
  );
  return { declared, errors: problems.map(({ at, message, hint }) => `${at?.file}:${at?.line}: ${message} (${hint})`) };
}

const topicWith = (line: string): string => `topics:\n  - name: a\n    configs:\n      ${line}\n`;

test('docs/apply.schema.json is up to date', () => {
  assert.equal(readFileSync(new URL('../../../../../docs/apply.schema.json', import.meta.url), 'utf8'), fileJsonSchema());
});

test('scalars keep their text, and durations and sizes become numbers', () => {
  const { declared, errors } = parse([
    `topics:
  - name: 007
  - name: 1e3
  - name: no
    configs:
      retention.ms: 7d
      retention.bytes: 1GiB
      max.compaction.lag.ms: 9223372036854775807
      cleanup.policy: [compact, delete]`,
  ]);
  assert.deepEqual(errors, []);
  assert.deepEqual(
    declared.topics?.map(({ name }) => name),
    ['007', '1e3', 'no'],
  );
  assert.deepEqual(Object.fromEntries(declared.topics[2]?.configs ?? []), {
    'retention.ms': '604800000',
    'retention.bytes': '1073741824',
    'max.compaction.lag.ms': '9223372036854775807',
    'cleanup.policy': 'compact,delete',
  });
});

test('an error names the file, the line and the nearest valid key', () => {
  for (const [text, expected] of [
    ['topic: []', /^a.yaml:1: unknown key "topic".*did you mean topics\?/],
    ['topics:', /^a.yaml:1: topics has no value \(write \[\]/],
    ['topics:\n  orders: {}', /^a.yaml:1: topics must be a list/],
    ['topics:\n  - partitions: 1', /^a.yaml:2: an item of topics has no name/],
    ['topics:\n  - name: a b', /^a.yaml:2: Topic name is invalid/],
    ['topics:\n  - name: a\n    replicationFactor: 3', /^a.yaml:3: .*did you mean replication-factor\?/],
    ['topics:\n  - name: a\n    replicas: 3', /^a.yaml:3: .*did you mean replication-factor\?/],
    ['topics:\n  - name: a\n    partitions: 1e3', /^a.yaml:3: partitions: "1e3" is not a whole number/],
    ['topics:\n  - name: a\n    partitions: 1\n    partitions: 2', /^a.yaml:4: partitions is also set in line 3/],
    ['topics:\n  - name: &a a\n  - name: *a', /^a.yaml:3: name is a YAML alias/],
    ['topics: []\n---\nqueues: [', /^a.yaml:3: invalid YAML/],
    [topicWith('retension.ms: 1d'), /^a.yaml:4: .*did you mean retention\.ms\?/],
    [topicWith('retention.ms:'), /^a.yaml:4: retention\.ms has no value/],
    [topicWith('retention.ms: 1e3'), /^a.yaml:4: retention\.ms: /],
    [topicWith('jackdaw.protected: no'), /^a.yaml:4: .*either true or false/],
    [topicWith('jackdaw.queue.role: jobs'), /^a.yaml:4: unknown key/],
    ['queues:\n  - name: a\n    retention: 7', /^a.yaml:3: retention: "7" is not a positive duration with a unit/],
    ['queues:\n  - name: a\n    ordered: no', /^a.yaml:3: ordered: "no" is neither true nor false/],
    ['queues:\n  - name: dlq.a', /^a.yaml:2: .*is reserved/],
    ['acls:\n  - principal: a\n    allow: reed\n    topic: t', /^a.yaml:3: .*did you mean read\?/],
    ['acls:\n  - principal: a\n    allow: read\n    topic: a*b', /^a.yaml:4: .*is not a wildcard/],
    ['acls:\n  - principal: a\n    allow: read\n    topic: *', /^a.yaml:4: .*put a \* in quotes/],
    ['acls:\n  - principal: a\n    allow: read\n    topic: t\n    host: db', /^a.yaml:5: .*not an IP address/],
    ['acls:\n  - principal: a\n    allow: read\n    deny: write\n    topic: t', /^a.yaml:2: an ACL needs either allow or deny/],
    ['acls:\n  - principal: a\n    allow: read', /^a.yaml:2: the ACL has no resource/],
    ['quotas:\n  - user: a\n    connections: 5', /^a.yaml:3: the connections quota does not apply/],
    ['quotas:\n  - produce: 1MB', /^a.yaml:2: whose quota\? \(specify user,/],
    ['subjects:\n  - name: a\n    file: absent.avsc', /^a.yaml:3: absent\.avsc cannot be read/],
    ['subjects:\n  - name: a\n    file: client.properties', /^a.yaml:3: client\.properties is not an \.avsc/],
    ['subjects:\n  - name: a\n    schema: x\n    compatibility: ful', /^a.yaml:4: .*did you mean full\?/],
  ] as const) {
    const { errors } = parse([text]);
    assert.equal(errors.length, 1, `${text}: ${errors.join('\n')}`);
    assert.match(errors[0] ?? '', expected);
  }
});

test('all errors of all files are reported together', () => {
  const { errors } = parse(['topics:\n  - name: a\n    partitions: 0\n  - nam: b', 'queue: []']);
  assert.deepEqual(
    errors.map((error) => error.slice(0, 8)),
    ['a.yaml:3', 'a.yaml:4', 'b.yaml:1'],
  );
});

test('a resource may be declared only once in all files', () => {
  for (const [first, second, expected] of [
    ['topics: [{name: a}]', 'topics: [{name: a}]', /topic a is also declared at a.yaml:1/],
    ['topics: [{name: a.b}]', 'topics: [{name: a_b}]', /topic a_b collides with topic a.b/],
    ['queues: [{name: a}]', 'topics: [{name: dlq.a}]', /topic dlq.a collides with queue a/],
    ['quotas: [{user: a, produce: 1}]', 'quotas: [{user: "User:a", consume: 1}]', /quota of user a is also declared/],
    ['subjects: [{name: a, schema: x}]', 'subjects: [{name: ":.:a", schema: y}]', /subject a is also declared/],
  ] as const) {
    assert.match(parse([first, second]).errors.join(), expected);
  }
});

test('an empty file is an error if it is the only one, or if its resources would be pruned', () => {
  assert.match(parse(['# nothing\n']).errors.join(), /^a.yaml:1: the file is empty/);
  assert.deepEqual(parse(['topics: []', '']).errors, []);
  for (const empty of ['', '---\n', '{}'])
    assert.match(parse(['topics: []', empty], true).errors.join(), /^b.yaml:1: the file is empty/);
});

test('a directory is read recursively without hidden entries, and a schema is found beside its YAML file', async () => {
  const directory = makeDirectory('apply-files');
  await assert.rejects(readFiles([directory], process.stdin), /has no \.yaml or \.yml file/);
  for (const name of ['team', '.github']) mkdirSync(join(directory, name));
  writeFileSync(join(directory, '.github/plan.yml'), 'on: push');
  writeFileSync(join(directory, 'topics.yaml'), Buffer.from('\ufefftopics:\r\n  - name: a\r\n', 'utf16le'));
  writeFileSync(join(directory, 'team/schemas.yml'), 'subjects: [{name: a-value, file: a.json}]');
  writeFileSync(join(directory, 'team/a.json'), '{}');
  const { declared, problems } = parseFiles(await readFiles([directory, join(directory, 'topics.yaml')], process.stdin), true);
  assert.deepEqual(problems, []);
  assert.deepEqual([declared.topics?.length, declared.subjects?.[0]?.versions[0]?.schemaType, declared.acls], [1, 'JSON', null]);
});

test('a value is written with a unit only if that is exact', () => {
  for (const [key, value, written] of [
    ['retention.ms', '604800000', '7d'],
    ['retention.ms', '604800001', '604800001'],
    ['retention.ms', '-1', '-1'],
    ['retention.ms', '9223372036854775807', '9223372036854775807'],
    ['retention.bytes', '1073741824', '1GiB'],
    ['retention.bytes', '10000000', '10MB'],
    ['retention.bytes', '1048588', '1048588'],
    ['retention.bytes', '1125899906842624', '1125899906842624'],
  ] as const) {
    assert.equal(exactValue(key, value), written);
    assert.equal(plainValue(key, written), value);
  }
});
