/**
 * Writes and reads orders with Confluent's serializers for Node.js. The commands are described in schema-clients.slow.test.ts.
 */
import { evolvingSchemas, readWithNewSchema } from '../../evolving-schemas.ts';
import { requireClient } from './driver-support.ts';

interface Order {
  readonly id: number | string;
  readonly note?: string;
}

interface RegistryClient {
  register(subject: string, schema: { readonly schema: string; readonly schemaType: string }): Promise<number>;
}

type Serde<Made> = new (client: RegistryClient, type: number, config: object) => Made;
type Serializer = Serde<{ serialize(topic: string, order: object): Promise<Buffer> }>;
type Deserializer = Serde<{ deserialize(topic: string, record: Buffer): Promise<Order> }>;
type Prefix = 'Avro' | 'Json' | 'Protobuf';

/** The packages are installed only when the test runs, so their type declarations are not available at compile time. */
const confluent = requireClient('@confluentinc/schemaregistry') as {
  readonly SchemaRegistryClient: new (config: { readonly baseURLs: readonly string[] }) => RegistryClient;
  readonly SerdeType: { readonly VALUE: number };
} & Record<`${Prefix}Serializer`, Serializer> &
  Record<`${Prefix}Deserializer`, Deserializer>;
const buf = requireClient('@bufbuild/protobuf') as {
  create(type: unknown, fields: object): object;
  createFileRegistry(file: object, resolve: () => undefined): { getMessage(name: string): unknown };
};
const { FileDescriptorProtoSchema } = requireClient('@bufbuild/protobuf/wkt') as Record<string, unknown>;

const [, , command, url = '', topic = '', format = '', ...given] = process.argv;
const prefix = format === 'AVRO' ? 'Avro' : format === 'JSON' ? 'Json' : 'Protobuf';
const client = new confluent.SchemaRegistryClient({ baseURLs: [url] });
const { VALUE } = confluent.SerdeType;

process.stdout.write(JSON.stringify(command === 'write' ? await write() : await read()));

async function write(): Promise<object> {
  const records = [await serialize(0, { id: 7 }), await serialize(1, readWithNewSchema[1])];
  const refusedWith = await serialize(2, { id: 'nine' }).catch((error: unknown) => {
    const { status } = error as { readonly status?: number };
    if (status === undefined) throw error;
    return status;
  });
  return { records, refusedWith };
}

async function serialize(version: number, order: Order): Promise<string> {
  if (format === 'PROTOBUF') return await serializeMessage(version, order);
  const schema = evolvingSchemas.get(format)?.[version] ?? '';
  const useSchemaId = await client.register(`${topic}-value`, { schema, schemaType: format });
  const serializer = new confluent[`${prefix}Serializer`](client, VALUE, { useSchemaId, validate: true });
  return (await serializer.serialize(topic, order)).toString('base64');
}

/**
 * Serializes a Protobuf message. Applications use generated code rather than schema text, so the serializer registers the
 * descriptor.
 */
async function serializeMessage(version: number, order: Order): Promise<string> {
  const [int32, string, optional] = [5, 9, 1];
  const field = [
    { name: 'id', jsonName: 'id', number: 1, label: optional, type: version === 2 ? string : int32 },
    ...(version === 1 ? [{ name: 'note', jsonName: 'note', number: 2, label: optional, type: string }] : []),
  ];
  const file = { name: 'order.proto', package: 'shop', syntax: 'proto3', messageType: [{ name: 'Order', field }] };
  const registry = buf.createFileRegistry(buf.create(FileDescriptorProtoSchema, file), () => undefined);
  const serializer = new confluent.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: true, registry });
  return (await serializer.serialize(topic, buf.create(registry.getMessage('shop.Order'), order))).toString('base64');
}

async function read(): Promise<Order[]> {
  const deserializer = new confluent[`${prefix}Deserializer`](client, VALUE, { useLatestVersion: true, validate: true });
  const orders = await Promise.all(given.map((record) => deserializer.deserialize(topic, Buffer.from(record, 'base64'))));
  // Only the Avro deserializer fills in defaults for fields that the writer's schema lacks.
  return orders.map(({ id, note }) => ({ id, ...(format === 'AVRO' ? note !== undefined && { note } : { note: note ?? '' }) }));
}
