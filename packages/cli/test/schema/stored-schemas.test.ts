/** Tests how the CLI resolves a schema's references, with a fake registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RegistryError } from '../../src/schema/registry-client.ts';
import { codecFor } from '../../src/schema/schema-choice.ts';
import { StoredSchemas } from '../../src/schema/stored-schemas.ts';

const order = { schema: 'order', references: [{ name: 'Money', subject: 'money', version: 1 }] };

/** Responses are keyed by path. `root` precedes the path of a request that ignores the URL's context. */
function registryWith(responses: Readonly<Record<string, unknown>>): StoredSchemas {
  return new StoredSchemas({
    url: '',
    request: <Result>(path: string, { isWithoutContext = false } = {}) => {
      const response = responses[`${isWithoutContext ? 'root' : ''}${decodeURIComponent(path)}`];
      return response === undefined ? Promise.reject(new RegistryError(40403, path)) : Promise.resolve(response as Result);
    },
  });
}

test('the references that a broker has resolved are used as they are', async () => {
  const resolved = { id: 3, type: 'AVRO', text: 'order', references: [{ name: 'Money', text: 'cents' }] };
  const schemas = registryWith({
    '/schemas/ids/3?subject=t-value&withReferences=true&useTopicContext=true': { ...order, resolved },
    '/schemas/guids/g?subject=t-value&withReferences=true&useTopicContext=true': { ...order, resolved },
    '/subjects/t-value/versions/latest?withReferences=true&useTopicContext=true': { ...order, resolved },
    '/subjects/money/versions/1?deleted=true': { schema: 'the target of an alias' },
  });
  const found = await Promise.all([schemas.withId(3, 't-value'), schemas.withId('g', 't-value'), schemas.latestOf('t-value')]);
  assert.deepEqual(found, [resolved, resolved, resolved]);
});

test('with another registry, a GUID’s references come from the context of the topic’s subject', async () => {
  const schemas = registryWith({
    '/schemas/guids/g?subject=t-value&withReferences=true&useTopicContext=true': order,
    '/schemas/guids/g/ids': ['.', '.a', '.b'].map((context) => ({ context, id: 2 })),
    '/schemas/ids/2?subject=t-value': { ...order, subject: ':.b:t-value' },
    '/schemas/ids/2?subject=:.b:t-value': { ...order, subject: ':.b:t-value' },
    '/subjects/money/versions/1?deleted=true': { schema: 'dollars' },
    '/subjects/:.b:money/versions/1?deleted=true': { schema: 'cents' },
  });
  assert.deepEqual((await schemas.withId('g', 't-value'))?.references, [{ name: 'Money', text: 'cents' }]);
});

test('produce rejects a context’s schema if readers would find another one under its id', async () => {
  const schemas = registryWith({
    '/subjects/t-value/versions/latest?withReferences=true&useTopicContext=true': { id: 1, schema: '"long"' },
    'root/schemas/ids/1?subject=t-value&withReferences=true&useTopicContext=true': { schema: '"string"' },
  });
  await assert.rejects(
    codecFor(
      schemas,
      { topic: 't', part: 'value', warn: assert.fail },
      { option: '--value-schema', text: 'latest', type: undefined },
    ),
    /readers of topic t would find another schema under id 1/,
  );
});

test('with another registry, a schema is foreign unless the subject or its alias has it', async () => {
  const responses = ['t', 'u', 'v'].flatMap((topic): [string, unknown][] => [
    [`/schemas/ids/1?subject=${topic}-value&withReferences=true&useTopicContext=true`, { schema: '"long"' }],
    [`/schemas/ids/1/versions?deleted=true&subject=${topic}-value`, [{ subject: ':.c:t-value', version: 1 }]],
  ]);
  const schemas = registryWith({ ...Object.fromEntries(responses), '/config/u-value': { alias: 't-value' } });
  const found = await Promise.all(['t-value', 'u-value', 'v-value'].map((subject) => schemas.ofRecord(1, subject)));
  assert.deepEqual(
    found.map((schema) => schema?.isForeign),
    [undefined, undefined, true],
  );
});
