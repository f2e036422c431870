/** Tests that the name of a JSON Schema's reference is scoped to the schema that declares it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dataCodecOf, InvalidDataError } from '@jackdaw/schemas';
import { register, startRegistry } from './real-formats.ts';

/** Each reference is a name, a subject and a version. */
function json(schema: object, ...references: readonly (readonly [string, string, number?])[]): object {
  return {
    schemaType: 'JSON',
    schema: JSON.stringify(schema),
    references: references.map(([name, subject, version = 1]) => ({ name, subject, version })),
  };
}

const layouts = [
  { title: 'ids', hasIds: true, name: 'types.json', parcel: 'shipping/parcel.json' },
  { title: 'no ids', hasIds: false, name: 'types.json', parcel: 'parcel.json' },
  { title: 'two spellings of one address', hasIds: false, name: './types.json', parcel: 'parcel.json' },
  { title: 'a schema that uses its own name for a reference', hasIds: false, name: 'types.json', parcel: 'types.json' },
];

for (const { title, hasIds, name, parcel } of layouts) {
  test(`each schema gets its own reference, with ${title}`, async (context) => {
    const brokers = await startRegistry(context);
    const idOf = (path: string): object => (hasIds ? { $id: `https://example.com/${path}` } : {});
    const types = (folder: string, type: string): object =>
      json({ ...idOf(`${folder}/types.json`), definitions: { id: { type } } });
    const user = (path: string, $ref: string): object => ({
      ...idOf(path),
      properties: { id: { $ref: `${$ref}#/definitions/id` } },
    });
    const properties = { invoice: { $ref: 'billing/invoice.json' }, parcel: { $ref: parcel } };
    const order = (version: number): object =>
      json({ ...idOf('order.json'), properties }, ['billing/invoice.json', 'invoice'], [parcel, 'parcel', version]);
    await register(brokers, 'billing', types('billing', 'integer'));
    await register(brokers, 'invoice', json(user('billing/invoice.json', 'types.json'), ['types.json', 'billing']));
    await brokers.send('PUT', '/config/parcel', { compatibility: 'NONE' });
    for (const type of ['string', 'boolean']) {
      await register(brokers, type, types('shipping', type));
      await register(brokers, 'parcel', json(user(parcel, name), [name, type]));
    }

    const { id } = await register(brokers, 'order', order(1));
    const stored = await brokers.registry(0).schemaOf(id, brokers.caller);
    assert.ok(stored !== null);
    const codec = dataCodecOf(stored);
    codec.encode({ invoice: { id: 1 }, parcel: { id: 'P-1' } });
    assert.throws(() => codec.encode({ parcel: { id: 1 } }), InvalidDataError);
    assert.throws(() => codec.encode({ invoice: { id: 'I-1' } }), InvalidDataError);
    assert.equal((await brokers.request('POST', '/subjects/order/versions', { body: order(2) })).status, 409);
  });
}
