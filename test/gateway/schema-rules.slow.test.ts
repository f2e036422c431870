/** Tests that the CLI, the gateway and the console do not write with a schema whose rules they would skip. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { jackdawBin, TestProcess } from '@jackdaw/harness';
import { startCluster, type TestCluster } from '@jackdaw/testing';

const schema = JSON.stringify({ type: 'record', name: 'Person', fields: [{ name: 'ssn', type: 'string' }] });
const value = { ssn: '123' };
const encrypt = { name: 'pii', type: 'ENCRYPT', tags: ['PII'] };
let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ config: { 'schema.registry.port': 0, 'admin.port': 0 } });
});
after(() => cluster.stop());

async function post(port: number | undefined, path: string, body: object, type = 'application/json'): Promise<string> {
  const headers = { 'content-type': type, 'x-jackdaw-console': '1' };
  return (await fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', headers, body: JSON.stringify(body) })).text();
}

/** Registers the rules for a new topic, writes one record with each writer, and returns their responses. */
async function writeWith(topic: string, ruleSet: object): Promise<string[]> {
  const { registryPort, adminPort } = cluster.broker(1).broker ?? {};
  await cluster.createTopic(topic);
  const { id } = JSON.parse(await post(registryPort, `/subjects/${topic}-value/versions`, { schema, ruleSet })) as { id: number };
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
  return [
    await post(
      registryPort,
      `/topics/${topic}`,
      { value_schema_id: id, records: [{ value }] },
      'application/vnd.kafka.avro.v2+json',
    ),
    await post(registryPort, `/v3/clusters/${clusterId}/topics/${topic}/records`, { value: { data: value } }),
    await post(adminPort, `/api/v1/topics/${topic}/messages`, { value: { text: JSON.stringify(value) } }),
    await produce('latest'),
    await produce(String(id)),
    await produce(schema),
  ];
}

test('every writer rejects a schema with a write rule, and stores nothing', async () => {
  const ruleSets = { domain: { domainRules: [encrypt] }, encoding: { encodingRules: [{ ...encrypt, mode: 'WRITE' }] } };
  for (const [topic, ruleSet] of Object.entries(ruleSets)) {
    for (const response of await writeWith(topic, ruleSet)) assert.match(response, /cannot execute them: pii \(ENCRYPT\)/);
    await cluster.produce(topic, ['first']);
    assert.deepEqual(await cluster.values(topic, { count: 1 }), ['first']);
  }
});

test('disabled rules, and rules for readers, do not prevent writes', async () => {
  const responses = await writeWith('harmless', {
    domainRules: [
      { ...encrypt, disabled: true },
      { name: 'mask', type: 'CEL', mode: 'READ' },
    ],
    migrationRules: [{ name: 'up', type: 'JSONATA', mode: 'UPGRADE' }],
  });
  assert.equal((await cluster.values('harmless', { count: responses.length })).length, responses.length);
});
