/**
 * Compares every schema with Kafka's own message definitions, field by field.
 *
 * The definitions come from Kafka's jars, which test/clients/java/run.sh downloads and CLIENTS_KAFKA_LIBS can point to. Without
 * them, the test prints a notice and is skipped.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { apiDefinitions } from '../src/apis.ts';
import { allSchemas, firstOwnKey } from './support/all-schemas.ts';
import { comparableSchema, jarDirectory, kafkaVersion, loadDefinitions } from './support/kafka-definitions.ts';

const directory = jarDirectory();
const absent = `SKIPPED: no table was compared with Kafka's message definitions: the jars of Kafka ${kafkaVersion} are not here`;
if (directory === null) console.log(absent);
const options = { skip: directory === null ? absent : false };

/** The minimum versions that Jackdaw still serves although Kafka 4 removed them. golden.test.ts checks them against Kafka 3.9. */
const keptFrom: ReadonlyMap<string, number> = new Map([
  ['ListOffsets', 0],
  ['OffsetCommit', 0],
  ['OffsetFetch', 0],
]);

test('every schema matches the Kafka definition of its message, field by field', options, async (context) => {
  const definitions = loadDefinitions(directory ?? '');
  for (const schema of allSchemas) {
    await context.test(`${schema.name} matches its definition`, () => {
      const definition = definitions.get(schema.name);
      assert.ok(definition !== undefined, 'Kafka defines no such message');
      const [firstVersion] = definition.versions;
      assert.equal(schema.versions[0], keptFrom.get(schema.name.replace(/Request$|Response$/, '')) ?? firstVersion);
      assert.deepEqual(comparableSchema(schema, firstVersion), definition);
    });
  }
});

test('no schema is missing: requests, responses, group payloads, coordinator and metadata records', () => {
  const others = allSchemas.filter(({ name }) => !name.endsWith('Request') && !name.endsWith('Response'));
  const ofKafka = [...apiDefinitions.keys()].filter((key) => key < firstOwnKey);
  assert.equal(ofKafka.length, 85);
  assert.equal(others.length, 74);
  assert.equal(allSchemas.length, ofKafka.length * 2 + others.length);
  assert.equal(new Set(allSchemas.map(({ name }) => name)).size, allSchemas.length);
});
