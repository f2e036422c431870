/** Tests that the CLI, the gateway and the console do not write with a schema whose rules they would skip. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { jackdawBin, TestProcess } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';

const schema = JSON.stringify({ type: 'record', name: 'Person', fields: [{ name: 'ssn', type: 'string' }] });
const taggedSchema = schema.replace('"string"', '"string","confluent:tags":["PII"]');
const value = { ssn: '123' };
const encrypt = { name: 'pii', type: 'ENCRYPT', tags: ['PII'] };
const check = { name: 'size', kind: 'CONDITION', type: 'CEL', mode: 'WRITE', expr: 'size(message.ssn) == 9' };
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ config: { 'schema.registry.port': 0, 'admin.port': 0 } });
});
after(() => cluster.stop());

async function post(port: number | undefined, path: string, body: object, type = 'application/json'): Promise<string> {
  const headers = { 'content-type': type, 'x-jackdaw-console': '1' };
  return (await fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', headers, body: JSON.stringify(body) })).text();
}

/** The responses of the writers, by the way in which they chose the schema. */
type Responses = Readonly<Record<'byId' | 'byText' | 'latest', readonly string[]>>;

/** Registers the versions for a new topic, and writes one record with each writer. Ids and texts are the first version's. */
async function writeWith(topic: string, ...versions: readonly object[]): Promise<Responses> {
  const { registryPort, adminPort } = cluster.broker(1).broker ?? {};
  await cluster.createTopic(topic);
  const ids: number[] = [];
  for (const version of versions)
    ids.push((JSON.parse(await post(registryPort, `/subjects/${topic}-value/versions`, version)) as { id: number }).id);
  assert.equal(new Set(ids.filter(Number.isInteger)).size, versions.length);
  const [id] = ids;
  const clusterId = (await (await cluster.client()).fetchMetadata([])).clusterId;
  const produce = async (choice: string): Promise<string> => {
    const options = [
      '--value-schema',
      choice,
      '--value',
      JSON.stringify(value),
      '--schema-registry',
      `127.0.0.1:${registryPort}`,
    ];
    const args = [jackdawBin, 'produce', topic, '-b', cluster.bootstrapServers, ...options];
    return (await new TestProcess({ file: process.execPath, args, env: process.env }).ended).output;
  };
  const v2 = (fields: object): Promise<string> =>
    post(registryPort, `/topics/${topic}`, { ...fields, records: [{ value }] }, 'application/vnd.kafka.avro.v2+json');
  const v3 = (fields: object): Promise<string> =>
    post(registryPort, `/v3/clusters/${clusterId}/topics/${topic}/records`, { value: { ...fields, data: value } });
  const fromConsole = await post(adminPort, `/api/v1/topics/${topic}/messages`, { value: { text: JSON.stringify(value) } });
  return {
    byId: [await v2({ value_schema_id: id }), await v3({ schema_id: id }), await produce(String(id))],
    byText: [await v2({ value_schema: schema }), await v3({ type: 'AVRO', schema }), await produce(schema)],
    latest: [fromConsole, await v3({}), await produce('latest')],
  };
}

async function expectRecords(topic: string, count: number): Promise<void> {
  await cluster.produce(topic, ['end']);
  assert.equal((await cluster.values(topic, { count: count + 1 })).indexOf('end'), count);
}

test('every writer rejects a schema with a write rule, and stores nothing', async () => {
  const ruleSets = { domain: { domainRules: [encrypt] }, encoding: { encodingRules: [{ ...encrypt, mode: 'WRITE' }] } };
  for (const [topic, ruleSet] of Object.entries(ruleSets)) {
    for (const response of Object.values(await writeWith(topic, { schema, ruleSet })).flat())
      assert.match(response, /cannot execute them: pii \(ENCRYPT\)/);
    await expectRecords(topic, 0);
  }
});

test("a schema's text does not evade the rules of the latest version, but its id selects the older version", async () => {
  const laterVersions = {
    'added-encryption': { ruleSet: { domainRules: [encrypt] } },
    'added-check': { ruleSet: { domainRules: [check] } },
    'added-tag': { schema: taggedSchema, ruleSet: { domainRules: [encrypt] } },
  };
  for (const [topic, later] of Object.entries(laterVersions)) {
    const { byId, byText } = await writeWith(topic, { schema }, later);
    for (const response of byText) assert.match(response, /latest version has rules.*by its schema id, \d+/);
    await expectRecords(topic, byId.length);
  }
});

test("another schema's validation rule does not stop the writers of an older version", async () => {
  const { byId, byText } = await writeWith('evolved', { schema }, { schema: taggedSchema, ruleSet: { domainRules: [check] } });
  await expectRecords('evolved', byId.length + byText.length);
});

test('disabled rules, and rules for readers, do not prevent writes', async () => {
  const ruleSet = {
    domainRules: [
      { ...encrypt, disabled: true },
      { name: 'mask', type: 'CEL', mode: 'READ' },
    ],
    migrationRules: [{ name: 'up', type: 'JSONATA', mode: 'UPGRADE' }],
  };
  await expectRecords('harmless', Object.values(await writeWith('harmless', { schema, ruleSet })).flat().length);
});
