/**
 * Writes and reads records with Confluent's Protobuf serializer for Node.js, using the descriptors that protoc compiled into the
 * file `DESCRIPTORS`. The commands are described in test/schema-registry/public-protos/main.ts.
 */
import { readFileSync } from 'node:fs';
import type { Sample } from '../../../schema-registry/public-protos/samples.ts';
import { requireClient } from './driver-support.ts';

interface SchemaInfo {
  readonly schema: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

interface RegistryClient {
  getSchemaMetadata(subject: string, version: number, deleted: boolean, format: string): Promise<SchemaInfo>;
}

interface Deserializer {
  deserialize(topic: string, record: Buffer): Promise<object>;
  parseFileDesc(client: RegistryClient, info: SchemaInfo): Promise<unknown>;
}

interface FileRegistry {
  getMessage(name: string): unknown;
  getFile(name: string): unknown;
}

type Serde<Made> = new (client: object, type: number, config: object) => Made;

/** The packages are installed only when the test runs, so their type declarations are not available at compile time. */
const confluent = requireClient('@confluentinc/schemaregistry') as {
  readonly SchemaRegistryClient: new (config: { readonly baseURLs: readonly string[] }) => object;
  readonly SerdeType: { readonly VALUE: number };
  readonly ProtobufSerializer: Serde<{ serialize(topic: string, message: object): Promise<Buffer> }>;
  readonly ProtobufDeserializer: Serde<Deserializer>;
};
const buf = requireClient('@bufbuild/protobuf') as {
  createFileRegistry(files: object): FileRegistry;
  create(type: unknown, fields: object): object;
  fromBinary(type: unknown, bytes: Uint8Array): object;
  fromJson(type: unknown, json: unknown): object;
  toJson(type: unknown, message: object): unknown;
};
const { FileDescriptorProtoSchema, FileDescriptorSetSchema } = requireClient('@bufbuild/protobuf/wkt') as Record<string, unknown>;

const [, , command, url = '', samples = ''] = process.argv;
const registry = buf.createFileRegistry(buf.fromBinary(FileDescriptorSetSchema, readFileSync(process.env['DESCRIPTORS'] ?? '')));
const { VALUE } = confluent.SerdeType;

const given = JSON.parse(samples) as readonly (Sample & { readonly record?: string })[];
process.stdout.write(JSON.stringify(await Promise.all(given.map(convert))));

async function convert({ topic, file, type: name, value, record = '' }: (typeof given)[number]): Promise<unknown> {
  const client = new confluent.SchemaRegistryClient({ baseURLs: [url] });
  const type = registry.getMessage(name);
  if (command === 'write') {
    const serializer = new confluent.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: false, registry });
    return (await serializer.serialize(topic, buf.fromJson(type, value))).toString('base64');
  }
  const deserializer = new confluent.ProtobufDeserializer(client, VALUE, {});
  if (file.startsWith('opentelemetry/')) deserializer.parseFileDesc = loadWithImports;
  return buf.toJson(type, await deserializer.deserialize(topic, Buffer.from(record, 'base64')));
}

/**
 * Loads a schema's descriptors from the registry. The deserializer's own method fails if an import has imports: it requests those
 * without `format=serialized`, and adds the files in the wrong order.
 */
async function loadWithImports(client: RegistryClient, root: SchemaInfo): Promise<unknown> {
  const files = new Map<string, object>();
  const add = async (name: string, { schema, references = [] }: SchemaInfo): Promise<void> => {
    for (const one of references)
      await add(one.name, await client.getSchemaMetadata(one.subject, one.version, true, 'serialized'));
    files.set(name, { ...buf.fromBinary(FileDescriptorProtoSchema, Buffer.from(schema, 'base64')), name });
  };
  await add('root', root);
  return buf.createFileRegistry(buf.create(FileDescriptorSetSchema, { file: [...files.values()] })).getFile('root');
}
