/** Tests the kafkajs schema registry client by sending Avro, JSON Schema and Protobuf records through a topic. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import { registryConfig, registryUrl } from '../schema-registry/registry-client.ts';
import { evolvingSchemas, readWithNewSchema } from './evolving-schemas.ts';
import { loadPackage } from './matrix/clients/node.ts';

/** The package is installed only when the test runs, so the part of its API that the test uses is declared here. */
interface RegistryPackage {
  readonly SchemaRegistry: new (options: { host: string }) => {
    register(schema: { type: string; schema: string }, options: { subject: string }): Promise<{ id: number }>;
    getLatestSchemaId(subject: string): Promise<number>;
    encode(schemaId: number, value: unknown): Promise<Buffer>;
    decode(bytes: Buffer, options: { AVRO?: { readerSchema: unknown } }): Promise<object>;
  };
}

const { SchemaRegistry } = await loadPackage<RegistryPackage>('@kafkajs/confluent-schema-registry', '4.1.0');

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster({ brokers: 3, topics: [...evolvingSchemas.keys()], config: registryConfig });
});
after(() => cluster.stop());

for (const [type, [old, withNote, incompatible]] of evolvingSchemas) {
  test(`${type}: two schema versions are written through one broker and read through another`, async () => {
    const writer = new SchemaRegistry({ host: registryUrl(cluster, 1) });
    const reader = new SchemaRegistry({ host: registryUrl(cluster, 3) });
    const subject = `${type}-value`;
    const register = async (schema: string): Promise<number> => (await writer.register({ type, schema }, { subject })).id;
    const [first, second] = [await register(old), await register(withNote)];
    await assert.rejects(register(incompatible), { status: 409 });
    const values = [await writer.encode(first, { id: 7 }), await writer.encode(second, readWithNewSchema[1])];
    await cluster.produce(
      type,
      values.map((value) => ({ partition: 0, value })),
    );
    assert.equal(await reader.getLatestSchemaId(subject), second);
    // This client supports a separate reader schema only for Avro.
    const options = type === 'AVRO' ? { AVRO: { readerSchema: JSON.parse(withNote) as unknown } } : {};
    const decoded: object[] = [];
    for (const { value } of await cluster.messages(type)) {
      decoded.push({ ...(await reader.decode(Buffer.from(value ?? []), options)) });
    }
    assert.deepEqual(decoded, type === 'AVRO' ? readWithNewSchema : [{ id: 7 }, readWithNewSchema[1]]);
  });
}
