/** Tests that every setting, body field and query parameter either takes effect or is rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { post, register, startRegistry, type Version } from './real-formats.ts';

const [int, long, string] = [{ schema: '"int"' }, { schema: '"long"' }, { schema: '"string"' }];

function rule(name: string, type = 'CEL'): object {
  return { name, kind: 'TRANSFORM', mode: 'WRITEREAD', type, disabled: false };
}

test('a version gets the default, then its own or inherited, then the override metadata and rules', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 's', int);
  await brokers.send('PUT', '/config', {
    defaultMetadata: { properties: { owner: 'nobody', team: 'shop' } },
    overrideMetadata: { properties: { region: 'eu' } },
    defaultRuleSet: { domainRules: [rule('check')] },
    overrideRuleSet: { domainRules: [rule('hide', 'ENCRYPT')] },
  });
  const second = await register(brokers, 's', int);
  assert.deepEqual([second.version, second.ruleSet], [2, { domainRules: [rule('check'), rule('hide', 'ENCRYPT')] }]);
  const own = {
    metadata: { properties: { region: 'us', owner: 'anna' } },
    ruleSet: { domainRules: [rule('hide'), rule('own')] },
  };
  const third = await register(brokers, 's', { ...int, ...own });
  assert.deepEqual(third.metadata, { properties: { owner: 'anna', region: 'eu', team: 'shop' } });
  assert.deepEqual(third.ruleSet, { domainRules: [rule('check'), rule('own'), rule('hide', 'ENCRYPT')] });
  assert.deepEqual(await register(brokers, 's', { ...int, ...own }), third);
  assert.deepEqual(await post(brokers, '/subjects/s', { ...int, ...own }), third);
  const fourth = await register(brokers, 's', long);
  assert.deepEqual(fourth.metadata, third.metadata);
  assert.deepEqual(await register(brokers, 's', long), fourth);
  const listed = (await brokers.get('/schemas?ruleType=ENCRYPT')) as readonly Version[];
  assert.deepEqual(
    listed.map(({ version }) => version),
    [2, 3, 4],
  );
});

test('a rule set or metadata alone makes a new version of the latest schema, in any spelling only once', async (context) => {
  const brokers = await startRegistry(context);
  const ruleSet = { domainRules: [rule('a')] };
  assert.equal(await brokers.send('POST', '/subjects/s/versions', { ruleSet }), 42201);
  const json = { schemaType: 'JSON', schema: '{}' };
  await register(brokers, 's', json);
  const second = await register(brokers, 's', { ruleSet });
  assert.deepEqual([second.version, second.id, second.schema, second.ruleSet], [2, 2, '{}', ruleSet]);
  assert.deepEqual(
    await register(brokers, 's', { ruleSet: { migrationRules: [], domainRules: [{ type: 'CEL', name: 'a' }] } }),
    second,
  );
  const third = await register(brokers, 's', { metadata: { tags: { id: ['b', 'a'] } } });
  assert.deepEqual([third.version, third.metadata, third.ruleSet], [3, { tags: { id: ['a', 'b'] } }, ruleSet]);
  assert.equal((await post(brokers, '/subjects/s', json)).version, 1);
});

test('version -1 makes an earlier schema the latest again, and numbers the versions from then on', async (context) => {
  const brokers = await startRegistry(context);
  await brokers.send('PUT', '/config', { compatibility: 'NONE' });
  for (const schema of [int, long]) await register(brokers, 's', schema);
  const again = await register(brokers, 's', { ...int, version: -1 });
  assert.deepEqual([again.version, again.id, again.metadata], [3, 3, { properties: { 'confluent:version': '3' } }]);
  assert.deepEqual(await register(brokers, 's', { ...int, version: -1 }), again);
  const next = await register(brokers, 's', string);
  assert.deepEqual(next.metadata, { properties: { 'confluent:version': '4' } });
  assert.deepEqual(await register(brokers, 's', string), next);
});

test('compatibilityGroup compares only versions with the same property', async (context) => {
  const brokers = await startRegistry(context);
  const major = (value: number): object => ({ metadata: { properties: { major: value } } });
  await brokers.send('PUT', '/config', { compatibilityGroup: 'major' });
  await brokers.send('PUT', '/config/s', { compatibility: 'FULL' });
  await register(brokers, 's', { ...int, ...major(1) });
  await register(brokers, 's', { ...string, ...major(2) });
  assert.equal(await brokers.send('POST', '/subjects/s/versions', { ...string, ...major(1) }), 40901);
  assert.equal(await brokers.send('POST', '/subjects/s/versions', long), 40901);
});

test('compatibilityPolicy LENIENT allows a new optional property in an open JSON Schema', async (context) => {
  const brokers = await startRegistry(context);
  // The description sends the comparison to the worker thread.
  const object = (properties: object): object => ({
    schemaType: 'JSON',
    schema: JSON.stringify({ type: 'object', description: 'x'.repeat(2000), properties }),
  });
  await register(brokers, 's', object({ a: { type: 'string' } }));
  const added = object({ a: { type: 'string' }, b: { type: 'string' } });
  assert.equal(await brokers.send('POST', '/subjects/s/versions', added), 40901);
  await brokers.send('PUT', '/config/s', { compatibilityPolicy: 'lenient' });
  await register(brokers, 's', added);
  assert.equal(await brokers.send('POST', '/subjects/s/versions', object({ a: { type: 'number' } })), 40901);
});

test('validateNewSchemas=false accepts an Avro default of the wrong type', async (context) => {
  const brokers = await startRegistry(context);
  const body = { schema: JSON.stringify({ type: 'record', name: 'R', fields: [{ name: 'f', type: 'string', default: null }] }) };
  assert.equal(await brokers.send('POST', '/subjects/s/versions', body), 42201);
  await brokers.send('PUT', '/config/s', { validateNewSchemas: false });
  assert.equal((await register(brokers, 's', body)).version, 1);
});

test('an alias redirects requests, and needs the permission on both subjects', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 'real', int);
  await brokers.send('PUT', '/config/other', { alias: 'real' });
  assert.equal((await register(brokers, 'other', long)).subject, 'real');
  assert.deepEqual(await brokers.get('/subjects/other/versions'), [1, 2]);
  assert.deepEqual(await brokers.send('POST', '/compatibility/subjects/other/versions', string), { is_compatible: false });
  assert.equal(((await brokers.get('/schemas/ids/1?subject=other')) as Version).subject, 'real');
  const listed = (await brokers.get('/schemas?subjectPrefix=oth&aliases=true&latestOnly=true')) as readonly {
    aliases: string[];
  }[];
  assert.deepEqual(
    listed.map(({ aliases }) => aliases),
    [['other']],
  );
  const registry = brokers.registry(0);
  assert.equal((await registry.versionOf('other', 'latest', brokers.caller))?.id, 2);
  assert.equal(await registry.statusOf(2, { subject: 'other', recordPrefix: null }, 0), 'registered');

  for (const allowed of ['other', 'real']) {
    brokers.caller = { may: (_, subject) => subject === allowed };
    for (const path of ['versions', 'versions/1', 'versions/1/schema', 'versions/1/referencedby', 'metadata']) {
      assert.equal(await brokers.get(`/subjects/other/${path}`), 403, path);
    }
    for (const path of ['/subjects/other', '/subjects/other/versions', '/compatibility/subjects/other/versions']) {
      assert.equal(await brokers.send('POST', path, int), 403, path);
    }
    assert.equal(await brokers.send('DELETE', '/subjects/other'), 403);
    assert.deepEqual(await brokers.get('/schemas?subjectPrefix=oth&aliases=true'), []);
    await assert.rejects(registry.versionOf('other', 'latest', brokers.caller), { status: 403 });
  }
  brokers.caller = { may: (_, subject) => subject !== 'real' };
  assert.equal(await brokers.get('/schemas/ids/1?subject=other'), 403);
  assert.equal(await brokers.send('PUT', '/config/mine', { alias: 'real' }), 403);
  await brokers.send('PUT', '/config/other', { alias: '' });
  assert.equal(await brokers.get('/subjects/other/versions'), 40401);
});

test('misspelled, unsupported and malformed settings are rejected, and nothing is written', async (context) => {
  const brokers = await startRegistry(context);
  const configs: readonly (readonly [object, number])[] = [
    [{ compatability: 'FULL' }, 42205],
    [{ validateFields: true }, 42205],
    [{ validateRules: true }, 42205],
    [{ aliasForDeks: 'x' }, 42205],
    [{ compatibilityPolicy: 'LOGICAL' }, 42205],
    [{ normalize: 'yes' }, 42205],
    [{ alias: 'x' }, 42205],
    [{ defaultMetadata: { propertes: { owner: 'anna' } } }, 42201],
    [{ defaultRuleSet: [rule('a')] }, 42210],
  ];
  for (const [body, code] of configs) assert.equal(await brokers.send('PUT', '/config', body), code, Object.keys(body).join());
  const bodies: readonly (readonly [object, number])[] = [
    [{ schemaTagsToAdd: [{ tags: ['PII'] }] }, 42201],
    [{ propagateSchemaTags: true }, 42201],
    [{ rule_set: { domainRules: [rule('a')] } }, 42201],
    [{ references: 'a' }, 42201],
    [{ schemaType: 1 }, 42201],
    [{ id: 1.5 }, 42201],
    [{ ruleSet: { domainRules: [rule('a'), rule('a')] } }, 42210],
    [{ ruleSet: { migrationRules: [rule('a')] } }, 42210],
    [{ ruleSet: { domainRules: [{ name: 'a' }] } }, 42210],
    [{ ruleSet: { domainRules: [{ ...rule('a'), tag: 'PII' }] } }, 42210],
  ];
  for (const [body, code] of bodies) {
    assert.equal(await brokers.send('POST', '/subjects/s/versions', { ...int, ...body }), code, Object.keys(body).join());
  }
  assert.equal(await brokers.send('POST', '/subjects/s/versions?format=serialised', int), 42205);
  assert.equal(await brokers.get('/schemas?lifecycle=STRONG'), 42205);
  assert.deepEqual(brokers.records, []);
  await register(brokers, 's', { ...int, subject: 's', id: -1, propagateSchemaTags: false, ruleSet: null });
  assert.equal(await brokers.get('/schemas/ids/1?findTags=*'), 42205);
});

test('force, deletedAsNegative, contextPrefix and recursive take effect', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, ':.c:s', int);
  brokers.caller = { may: (right) => right !== 'configure' };
  assert.equal(await brokers.send('POST', '/subjects/:.c:s/versions?force=true', string), 403);
  brokers.caller = { may: () => true };
  await post(brokers, '/subjects/:.c:s/versions?force=true', string);
  await brokers.send('DELETE', '/subjects/:.c:s/versions/1');
  assert.deepEqual(await brokers.get('/subjects/:.c:s/versions?deletedAsNegative=true'), [-1, 2]);
  assert.deepEqual(await brokers.get('/contexts?contextPrefix=.c'), ['.c']);
  for (const scope of [':.c:', ':.c:s', 's']) await brokers.send('PUT', `/mode/${scope}`, { mode: 'READONLY' });
  await brokers.send('DELETE', '/mode/:.c:?recursive=true');
  assert.deepEqual([await brokers.get('/mode/:.c:s'), await brokers.get('/mode/s')], [40409, { mode: 'READONLY' }]);
});

test('the metadata in a config counts toward the size limit until it is deleted', async (context) => {
  const brokers = await startRegistry(context);
  brokers.configure('schema.registry.max.bytes', 100_000);
  await brokers.send('PUT', '/config/a', { defaultMetadata: { properties: { a: 'x'.repeat(60_000) } } });
  assert.equal(await brokers.send('POST', '/subjects/s/versions', int), 42205);
  await brokers.send('DELETE', '/config/a');
  await register(brokers, 's', int);
});

test('the error for a read-only subject names the default context', async (context) => {
  const brokers = await startRegistry(context);
  await brokers.send('PUT', '/mode/s', { mode: 'READONLY' });
  const { body } = await brokers.request('POST', '/subjects/s/versions', { body: { schema: '"int"' } });
  assert.match(JSON.stringify(body), /Subject s in context \. is in read-only mode/);
});

test('a mode or setting that would have no effect on an alias is rejected', async (context) => {
  const brokers = await startRegistry(context);
  await brokers.send('PUT', '/config/real', { compatibility: 'FULL' });
  assert.equal(await brokers.send('PUT', '/config/other', { alias: 'real', compatibility: 'NONE' }), 42205);
  const repeated = { alias: 'real', normalize: false, compatibility: 'FULL' };
  assert.deepEqual(await brokers.send('PUT', '/config/other', repeated), repeated);
  for (const body of [{ compatibility: 'NONE' }, { normalize: true }, { overrideMetadata: { properties: { a: 'b' } } }]) {
    assert.equal(await brokers.send('PUT', '/config/other', body), 42205);
  }
  assert.equal(await brokers.send('PUT', '/mode/other', { mode: 'READONLY' }), 42205);
  assert.equal((await brokers.request('PUT', '/config/other', { body: { alias: null, compatibility: 'NONE' } })).status, 200);
});

test('an alias in a context can name a subject of the default context', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 'real', int);
  await register(brokers, ':.sales:real', string);
  await brokers.send('PUT', '/config/:.sales:other', { alias: ':.:real' });
  for (const path of ['/contexts/.sales/subjects/other/versions/1', '/contexts/.sales/schemas/ids/1?subject=other']) {
    assert.equal(((await brokers.get(path)) as Version).subject, 'real');
  }
});

test('a null mode clears the mode, and a recursive deletion needs no mode on the context', async (context) => {
  const brokers = await startRegistry(context);
  for (const subject of [':.sales:a', ':.sales:b']) await brokers.send('PUT', `/mode/${subject}`, { mode: 'READONLY' });
  assert.deepEqual(await brokers.send('PUT', '/mode/:.sales:a', { mode: null }), { mode: null });
  assert.deepEqual([await brokers.get('/mode/:.sales:a'), await brokers.get('/mode/:.sales:b')], [40409, { mode: 'READONLY' }]);
  assert.deepEqual(await brokers.send('DELETE', '/mode/:.sales:?recursive=true'), { mode: null });
  assert.equal(await brokers.get('/mode/:.sales:b'), 40409);
});

test('"deleted": true applies only to an import, and the response reports it', async (context) => {
  const brokers = await startRegistry(context, 2);
  await register(brokers, 's', int);
  for (const broker of [0, 1]) {
    for (const schema of [int, long]) {
      await brokers.request('POST', '/subjects/s/versions', { body: { ...schema, deleted: true }, broker });
    }
  }
  assert.deepEqual(await brokers.get('/subjects/s/versions'), [1, 2]);
  assert.equal(await brokers.send('POST', '/subjects/s/versions', { ...long, id: 9, deleted: 'true' }), 42201);
  await brokers.send('PUT', '/mode/s?force=true', { mode: 'IMPORT' });
  const imported = await register(brokers, 's', { schema: '"string"', id: 9, version: 3, deleted: true });
  assert.equal((imported as Version & { deleted?: boolean }).deleted, true);
});

test('a metadata key without a value is rejected, not dropped', async (context) => {
  const brokers = await startRegistry(context);
  await register(brokers, 's', int);
  assert.equal(await brokers.get('/subjects/s/metadata?key=owner'), 400);
});
