/** Rows of the privilege table about schemas. Everything that red must not learn contains the word "hidden". */
import assert from 'node:assert/strict';
import type { Reply } from '../gateway/http-client.ts';
import { allow, type Rows, type Tenants, type User } from './tenants.ts';

const avro = 'application/vnd.kafka.avro.v2+json';

function expectDenied({ status, text }: Reply): void {
  assert.equal(status, 403, text);
  assert.doesNotMatch(text, /hidden/i);
}

/**
 * Registers a schema as blue under `blue.hidden-<name>-value`. Also returns a record that uses it and an ACL that would let red
 * read it.
 */
async function schemaOfBlue({ blue }: Tenants, name: string) {
  const schema = { type: 'record', name, fields: [{ name: 'hidden_field', type: 'int' }] };
  const subject = `blue.hidden-${name}-value`;
  const { id, guid } = await blue.register(subject, schema);
  const record = Buffer.alloc(6);
  record.writeInt32BE(id, 1);
  return { schema, subject, id, guid, record, read: allow('red', 'READ', `TOPIC:blue.hidden-${name}`) };
}

/** Creates a topic as the user and produces one record to it. The topic accepts any schema, so that only the ACLs decide. */
async function topicWith(user: User, topic: string, record: Uint8Array): Promise<void> {
  assert.equal(await user.createTopic(topic, { 'jackdaw.schema.origin': '*' }), 'NONE');
  await user.produce(topic, record);
}

function readAvro({ http }: User, topic: string): Promise<Reply> {
  return http.request('GET', `/topics/${topic}/partitions/0/records?offset=0`, { accept: avro });
}

export const schemaRows: Rows = {
  'Read, register, delete or configure by subject': async (tenants) => {
    const { red, blue, cluster } = tenants;
    await blue.register('blue.named-value', 'int');
    const schema = { schema: '"int"' };
    const requests: readonly (readonly [string, string, object?])[] = [
      ['GET', '/subjects/blue.named-value/versions/1'],
      ['GET', '/contexts/.x/subjects/blue.named-value/versions'],
      ['POST', '/subjects/blue.named-value', schema],
      ['POST', '/subjects/blue.named-value/versions', schema],
      ['POST', '/compatibility/subjects/blue.named-value/versions', schema],
      ['DELETE', '/subjects/blue.named-value'],
      ['PUT', '/config/blue.named-value', { compatibility: 'NONE' }],
      ['PUT', '/mode', { mode: 'READONLY' }],
    ];
    for (const [method, path, body] of requests) expectDenied(await red.send(method, path, body));
    for (const operation of ['READ', 'WRITE', 'DELETE', 'ALTER_CONFIGS']) {
      assert.match(cluster.logs(), new RegExp(`denied: User:red .* ${operation} on TOPIC blue.named .*"api":"schema registry"`));
    }
  },

  'Use a subject that is an alias': async (tenants) => {
    const { red, grant, revoke } = tenants;
    const { subject, read } = await schemaOfBlue(tenants, 'Aliased');
    assert.equal((await red.send('PUT', '/config/red.alias-value', { alias: subject })).status, 403);
    await grant(read);
    assert.equal((await red.send('PUT', '/config/red.alias-value', { alias: subject })).status, 200);
    assert.deepEqual((await red.send('GET', '/subjects/red.alias-value/versions')).json, [1]);
    expectDenied(await red.send('POST', '/subjects/red.alias-value/versions', { schema: '"int"' }));
    expectDenied(await red.send('DELETE', '/subjects/red.alias-value'));
    await revoke(read);
    expectDenied(await red.send('GET', '/subjects/red.alias-value/versions/1'));
  },

  'Register with `force=true`': async ({ red, blue, grant, revoke }) => {
    await blue.register('blue.forced-value', 'int');
    const [write, configure] = [allow('red', 'WRITE', 'TOPIC:blue.forced'), allow('red', 'ALTER_CONFIGS', 'TOPIC:blue.forced')];
    const force = (): Promise<Reply> =>
      red.send('POST', '/subjects/blue.forced-value/versions?force=true', { schema: '"string"' });
    await grant(write);
    expectDenied(await force());
    await grant(configure);
    assert.equal((await force()).status, 200);
    for (const acl of [write, configure]) await revoke(acl);
  },

  'Look up a schema by id or GUID': async (tenants) => {
    const { red, grant } = tenants;
    const { id, guid, read } = await schemaOfBlue(tenants, 'ById');
    const paths = ['', '/schema', '/subjects', '/versions', '?subject=red.t-value'].map((rest) => `/schemas/ids/${id}${rest}`);
    for (const path of [...paths, `/schemas/guids/${guid}`]) expectDenied(await red.send('GET', path));
    assert.deepEqual((await red.send('GET', `/schemas/guids/${guid}/ids`)).json, []);
    await grant(read);
    assert.deepEqual((await red.send('GET', `/schemas/guids/${guid}/ids`)).json, [{ context: '.', id }]);
    for (const path of paths) assert.equal((await red.send('GET', path)).status, 200);
    await tenants.revoke(read);
  },

  'List subjects, schemas, contexts or referrers': async ({ red, blue, grant }) => {
    await blue.register(':.hidden:blue.hidden-value', 'long');
    const base = { type: 'fixed', name: 'Base', size: 1 };
    await red.register('red.base', base);
    await red.register(':.own:red.base', base);
    await grant(allow('blue', 'READ', 'TOPIC:red.base'));
    const references = [{ name: 'Base', subject: 'red.base', version: 1 }];
    const { id } = await blue.register('blue.hidden-referrer', { type: 'array', items: 'Base' }, { references });
    for (const path of ['/subjects', '/schemas?subjectPrefix=:*:', '/contexts']) {
      assert.doesNotMatch((await red.send('GET', path)).text, /hidden/);
      assert.match((await blue.send('GET', path)).text, /hidden/);
    }
    assert.deepEqual((await red.send('GET', '/contexts')).json, ['.', '.own']);
    const referrers = '/subjects/red.base/versions/1/referencedby';
    assert.deepEqual([(await red.send('GET', referrers)).json, (await blue.send('GET', referrers)).json], [[], [id]]);
    const blocked = await red.send('DELETE', '/subjects/red.base');
    assert.match(blocked.text, /42206.*lists only those that you may read/);
    assert.doesNotMatch(blocked.text, /hidden/);
  },

  'Resolve a schema’s references': async (tenants) => {
    const { red, blue, grant } = tenants;
    const { subject } = await schemaOfBlue(tenants, 'Inner');
    const outer = { type: 'record', name: 'Outer', fields: [{ name: 'inner', type: 'Inner' }] };
    const direct = [{ name: 'Inner', subject, version: 1 }];
    const { id } = await blue.register('blue.shared', outer, { references: direct });
    await grant(allow('red', 'READ', 'TOPIC:blue.shared'), allow('red', 'WRITE', 'TOPIC:blue.shared'));
    assert.equal((await red.send('POST', '/subjects/red.r/versions', { schema: '"Inner"', references: direct })).status, 403);
    const transitive = [{ name: 'Outer', subject: 'blue.shared', version: 1 }];
    expectDenied(await red.send('POST', '/subjects/red.r/versions', { schema: '"Outer"', references: transitive }));
    const record = Buffer.alloc(6);
    record.writeInt32BE(id, 1);
    await topicWith(red, 'red.outer', record);
    expectDenied(await readAvro(red, 'red.outer'));
    const probe = { schema: JSON.stringify({ ...outer, fields: [{ name: 'inner', type: 'string' }] }) };
    for (const path of ['/compatibility/subjects/blue.shared/versions?verbose=true', '/subjects/blue.shared/versions']) {
      assert.match((await red.send('POST', path, probe)).text, /The details involve a reference that the user may not read"/);
      assert.match((await blue.send('POST', path, probe)).text, /string cannot read the record/);
    }
  },

  'Choose a schema id, or set the mode `IMPORT`': async ({ red, admin, grant, revoke }) => {
    const imported = { schema: '"float"', id: 2 ** 31 - 1, version: 1 };
    expectDenied(await red.send('PUT', '/mode/red.import', { mode: 'import' }));
    assert.equal((await admin.send('PUT', '/mode/red.import', { mode: 'IMPORT' })).status, 200);
    expectDenied(await red.send('POST', '/subjects/red.import/versions', imported));
    const onCluster = allow('red', 'ALTER_CONFIGS', 'CLUSTER:kafka-cluster');
    await grant(onCluster);
    assert.equal((await red.send('POST', '/subjects/red.import/versions', imported)).status, 200);
    await revoke(onCluster);
    assert.ok((await red.register('red.next', 'double')).id < 1_000);
  },

  'Encode a record in the gateway': async (tenants) => {
    const { red, blue, cluster, grant, revoke } = tenants;
    const { id, subject, read } = await schemaOfBlue(tenants, 'Encoded');
    assert.deepEqual([await red.createTopic('red.encoded'), await blue.createTopic('blue.encoded')], ['NONE', 'NONE']);
    await tenants.settle();
    const body = JSON.stringify({ value_schema_id: id, records: [{ value: { hidden_field: 1 } }] });
    const write = (user: User): Promise<Reply> => user.http.request('POST', `/topics/${user.name}.encoded`, { body, type: avro });
    assert.equal((await write(blue)).status, 200, 'this puts the schema into the cache');
    expectDenied(await write(red));
    const path = `/v3/clusters/${cluster.broker(1).broker?.clusterId}/topics/red.encoded/records`;
    for (const schema of [{ schema_id: id }, { subject }, { subject, type: 'AVRO', schema: '"int"' }]) {
      const { text } = await red.send('POST', path, { value: { ...schema, data: {} } });
      assert.match(text, /"error_code":403/);
      assert.doesNotMatch(text, /hidden_field/);
    }
    await grant(read);
    assert.equal((await write(red)).status, 200);
    await revoke(read);
    expectDenied(await write(red));
  },

  'Decode a record in the gateway': async (tenants) => {
    const { red, blue, grant, revoke } = tenants;
    const { record, read } = await schemaOfBlue(tenants, 'Decoded');
    await topicWith(blue, 'blue.decoded', record);
    await topicWith(red, 'red.decoded', record);
    assert.match((await readAvro(blue, 'blue.decoded')).text, /hidden_field/);
    expectDenied(await readAvro(red, 'red.decoded'));
    await grant(read);
    assert.match((await readAvro(red, 'red.decoded')).text, /hidden_field/);
    const events = red.http.events('/topics/red.decoded/events?from=earliest');
    assert.match(JSON.stringify((await events.next()).value), /hidden_field/);
    await revoke(read);
    await red.produce('red.decoded', record);
    assert.match(JSON.stringify((await events.next()).value), /"value_error":"The user is not authorized to read schema \d+"/);
    await events.return();
    expectDenied(await readAvro(red, 'red.decoded'));
  },

  'Decode a record in the console': async (tenants) => {
    const { red, blue, grant, revoke } = tenants;
    const { record, read } = await schemaOfBlue(tenants, 'Shown');
    await topicWith(blue, 'blue.shown', record);
    await topicWith(red, 'red.shown', record);
    const isDecoded = async (user: User): Promise<boolean> => {
      const { messages } = await user.console.get<{ messages: unknown[] }>(`/topics/${user.name}.shown/messages?from=start`);
      assert.equal(messages.length, 1);
      return JSON.stringify(messages).includes('hidden_field');
    };
    assert.deepEqual([await isDecoded(blue), await isDecoded(red)], [true, false]);
    await grant(read);
    assert.equal(await isDecoded(red), true);
    await revoke(read);
    assert.equal(await isDecoded(red), false);
  },

  'Validate a produced record’s schema id': async (tenants) => {
    const { red } = tenants;
    const { record, schema } = await schemaOfBlue(tenants, 'Validated');
    assert.equal(await red.createTopic('red.checked', { 'confluent.value.schema.validation': 'true' }), 'NONE');
    await tenants.settle();
    await assert.rejects(red.produce('red.checked', record), (error: Error) => {
      assert.doesNotMatch(error.message, /hidden/);
      return /not registered for red.checked-value/.test(error.message);
    });
    await red.register('red.checked-value', schema);
    await red.produce('red.checked', record);
  },
};
