/** Tests that `_schemas` records are written like Confluent's, and that records from other registries can be read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { deleteSubject, deleteVersion } from '../../src/registry/delete.ts';
import { idsOfGuid, subjectsWith, versionWithId } from '../../src/registry/queries.ts';
import { deleteConfig, deleteMode, setConfig, setMode } from '../../src/registry/settings.ts';
import { Ledger, snapshotOf } from './ledger.ts';

const soft = { isPermanent: false };
const permanent = { isPermanent: true };

test('records match the Confluent format, including property order and spacing', () => {
  const ledger = new Ledger();
  const references = [{ name: 'n', subject: 's', version: 1 }];
  ledger.register('s', 'a');
  ledger.register('t', 'b', { type: 'JSON', references });
  ledger.register(':.c:u', 'c');
  ledger.write(setConfig(ledger.state, 's', { compatibility: 'full' }));
  ledger.write(setConfig(ledger.state, null, { compatibility: 'NONE', normalize: true }));
  ledger.write(setMode(ledger.state, 's', { mode: 'READWRITE', isForced: false }));
  ledger.write(deleteVersion(ledger.state, { subject: 't', version: -1 }, soft));
  ledger.write(deleteVersion(ledger.state, { subject: 't', version: 1 }, permanent));
  ledger.write(deleteSubject(ledger.state, 's', soft));
  const key = '{"keytype":"SCHEMA","subject":"t","version":1,"magic":1}';
  const schema = '"subject":"t","version":1,"id":2,"schemaType":"JSON","references":[{"name":"n","subject":"s","version":1}]';
  assert.deepEqual(
    ledger.records.map(({ key, value }) => `${key} ${value}`),
    [
      '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1} ' +
        '{"subject":"s","version":1,"id":1,"schemaType":"AVRO","schema":"a","deleted":false}',
      `${key} {${schema},"schema":"b","deleted":false}`,
      '{"keytype":"CONTEXT","tenant":"default","context":".c","magic":0} {"tenant":"default","context":".c"}',
      '{"keytype":"SCHEMA","subject":":.c:u","version":1,"magic":1} ' +
        '{"subject":":.c:u","version":1,"id":1,"schemaType":"AVRO","schema":"c","deleted":false}',
      '{"keytype":"CONFIG","subject":"s","magic":0} {"subject":"s","compatibilityLevel":"FULL"}',
      '{"keytype":"CONFIG","magic":0} {"normalize":true,"compatibilityLevel":"NONE"}',
      '{"keytype":"MODE","subject":"s","magic":0} {"subject":"s","mode":"READWRITE"}',
      `${key} {${schema},"schema":"b","deleted":true}`,
      `${key} null`,
      '{"keytype":"DELETE_SUBJECT","subject":"s","magic":0} {"subject":"s","version":1}',
    ],
  );
});

test('keys that other registries spelled differently are tombstoned on update or delete', () => {
  const ledger = new Ledger();
  const key = '{"magic": 1, "keytype": "SCHEMA", "subject": "s", "version": 1}';
  const config = '{"keytype":"CONFIG","subject":null,"magic":0}';
  ledger.append({ key, value: '{"subject":"s","version":1,"id":4,"schema":"a","deleted":false}' });
  ledger.append({ key: config, value: '{"compatibilityLevel":"NONE"}' });
  assert.equal(ledger.state.latest('s')?.id, 4);
  ledger.write(deleteVersion(ledger.state, { subject: 's', version: 1 }, soft));
  assert.equal(ledger.compacted().latest('s'), null);
  ledger.write(deleteVersion(ledger.state, { subject: 's', version: 1 }, permanent));
  ledger.write(deleteConfig(ledger.state, null));
  assert.deepEqual(snapshotOf(ledger.compacted()), snapshotOf(ledger.state));
  assert.deepEqual([ledger.state.subjects, ledger.state.configs.size], [[], 0]);
});

test('canonical keys are not treated as stray, whatever characters the subject has', () => {
  for (const subject of ['plain-value', 'a"b', 'a\\b', 'größe', '[]~ !#']) {
    const { state } = new Ledger();
    const key = JSON.stringify({ keytype: 'SCHEMA', subject, version: 12, magic: 1 });
    assert.equal(state.replay({ key, value: '{"id":3,"schema":"a"}' }), true, subject);
    assert.equal(state.version(subject, 12)?.id, 3, subject);
    assert.deepEqual(state.withStrayKeys({ key, value: null }), [{ key, value: null }], subject);
  }
  const { state } = new Ledger();
  const keyOf = (subject: string): string => `{"keytype":"SCHEMA","subject":"${subject}","version":1,"magic":1}`;
  state.replay({ key: keyOf('\\u0061'), value: '{"id":3,"schema":"a"}' });
  assert.equal(state.withStrayKeys({ key: keyOf('a'), value: null }).length, 2, 'another spelling of the subject');
});

test('unknown records and conflicting schema ids are ignored', () => {
  const { state } = new Ledger();
  const schema = (version: number, id: number, text: string): boolean => {
    const value = JSON.stringify({ subject: 's', version, id, schema: text, deleted: false });
    return state.replay({ key: `{"keytype":"SCHEMA","subject":"s","version":${version},"magic":1}`, value });
  };
  assert.equal(schema(1, 1, 'a'), true);
  assert.equal(schema(2, 1, 'other'), false);
  const strange = ['', '{', '[]', '{"keytype":"ASSOC"}', '{"keytype":"SCHEMA","subject":"s"}', '{"keytype":"CONTEXT"}'];
  for (const key of strange) assert.equal(state.replay({ key, value: '{}' }), false, key);
  assert.equal(state.replay({ key: '{"keytype":"NOOP","magic":0}', value: null }), true);
  assert.equal(state.versions('s').length, 1);
});

test('malformed or deeply nested rules do not make replay throw', () => {
  const { state } = new Ledger();
  const record = (version: number, rules: string): boolean => {
    const value = `{"id":${version},"schema":"a${version}","metadata":${rules},"ruleSet":${rules}}`;
    return state.replay({ key: `{"keytype":"SCHEMA","subject":"s","version":${version},"magic":1}`, value });
  };
  const strange = '{"toString":1,"valueOf":[null]}';
  const rule = `{"name":${strange},"tags":[${strange}],"params":{"x":${strange}}}`;
  assert.equal(
    record(1, `{"properties":{"a":${strange}},"tags":{"a":${strange}},"sensitive":7,"domainRules":[${rule},null]}`),
    true,
  );
  const deep = `{"a":${'['.repeat(200_000)}${']'.repeat(200_000)}}`;
  for (const again of [1, 2]) assert.equal(typeof record(2, deep), 'boolean', `${again}`);
  assert.equal(record(3, 'null'), true);
  assert.equal(state.latest('s')?.version, 3);
});

test('a GUID matches the Confluent hash and resolves to the id in each context', () => {
  const ledger = new Ledger();
  assert.equal(ledger.register('s', 'a').content.guid, '0cc175b9-c0f1-b6a8-31c3-99e269772661');
  ledger.register('t', 'x');
  ledger.register(':.c:s', 'x');
  const guid = ledger.state.latest('t')?.content.guid ?? '';
  assert.deepEqual(idsOfGuid(ledger.state, guid.toUpperCase()).ids, [
    { context: '.', id: 2 },
    { context: '.c', id: 1 },
  ]);
  assert.deepEqual(idsOfGuid(ledger.state, 'none'), { content: null, ids: [] });
});

test('ids and prefixes are scoped to a context, and a subject is also found in other contexts', () => {
  const ledger = new Ledger();
  ledger.register('orders', 'a');
  ledger.register(':.c:orders', 'b');
  ledger.register(':.c:users', 'c');
  const find = (id: number, scope: string): string | undefined => versionWithId(ledger.state, id, scope)?.content.text;
  assert.deepEqual(
    [find(1, ''), find(1, ':.c:'), find(2, ''), find(2, 'users'), find(2, ':.c:orders')],
    ['a', 'b', undefined, 'c', undefined],
  );
  const list = (prefix: string): string[] => subjectsWith(ledger.state, prefix, 'without');
  assert.deepEqual(list(''), ['orders']);
  assert.deepEqual(list(':.c:u'), [':.c:users']);
  assert.deepEqual(list(':*:o'), [':.c:orders', 'orders']);
});

test('after random operations, replaying the compacted topic gives the same state', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const prng = new Prng(seed);
    const ledger = new Ledger();
    const one = <T>(list: readonly T[]): T => list[prng.below(list.length)]!;
    const subjects = ['a', 'b', ':.c:a'];
    const [errorCodesSeen, changes] = [new Set<number>(), () => ledger.records.length];
    for (let step = 0; step < 80; step++) {
      const subject = one(subjects);
      const deletion = { isPermanent: prng.chance(0.5) };
      const references = prng.chance(0.2) ? [{ name: 'r', subject: one(subjects), version: -1 }] : [];
      const operation = one([
        () => ledger.register(subject, `x [${one(['y', 'z', 'w'])}]`, { references }),
        () => ledger.register(subject, 'x', { references }),
        () => ledger.write(deleteVersion(ledger.state, { subject, version: prng.between(1, 5) }, deletion)),
        () => ledger.write(deleteSubject(ledger.state, subject, deletion)),
        () => ledger.write(setConfig(ledger.state, one([subject, null]), { compatibility: one(['NONE', 'FULL']) })),
        () => ledger.write(deleteConfig(ledger.state, subject)),
        () => ledger.write(setMode(ledger.state, subject, { mode: one(['READONLY', 'READWRITE']), isForced: false })),
        () => ledger.write(deleteMode(ledger.state, subject)),
      ]);
      const before = [changes(), JSON.stringify(snapshotOf(ledger.state))];
      try {
        operation();
      } catch (error) {
        errorCodesSeen.add((error as { readonly code: number }).code);
        assert.deepEqual([changes(), JSON.stringify(snapshotOf(ledger.state))], before, 'a rejection changes nothing');
      }
      assert.deepEqual(snapshotOf(ledger.compacted()), snapshotOf(ledger.state), `seed ${seed}, step ${step}`);
    }
    assert.ok(!errorCodesSeen.has(undefined as never), `seed ${seed}: a rejection without a code`);
  }
});
