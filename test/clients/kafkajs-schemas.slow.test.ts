/** Tests the kafkajs schema registry client by sending Avro, JSON Schema and Protobuf records through a topic. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import * as registryPackage from '@kafkajs/confluent-schema-registry';
import { registryConfig, registryUrl } from '../schema-registry/registry-client.ts';
import { evolvingSchemas, readWithNewSchema } from './evolving-schemas.ts';

const { SchemaRegistry } = registryPackage.default;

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
    const register = async (schema: string): Promise<number> =>
      (await writer.register({ type, schema } as never, { subject })).id;
    const [first, second] = [await register(old), await register(withNote)];
    await assert.rejects(register(incompatible), { status: 409 });
    const values = [await writer.encode(first, { id: 7 }), await writer.encode(second, readWithNewSchema[1])];
    await cluster.produce(
      type,
      values.map((value) => ({ partition: 0, value })),
    );
    assert.equal(await reader.getLatestSchemaId(subject), second);
    // This client supports a separate reader schema only for Avro.
    const options = type === 'AVRO' ? { AVRO: { readerSchema: JSON.parse(withNote) as never } } : {};
    const decoded: object[] = [];
    for (const { value } of await cluster.messages(type)) {
      decoded.push({ ...((await reader.decode(Buffer.from(value ?? []), options)) as object) });
    }
    assert.deepEqual(decoded, type === 'AVRO' ? readWithNewSchema : [{ id: 7 }, readWithNewSchema[1]]);
  });
}
