/** Tests that an import cannot replace an existing version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { schemaRecord } from '../../src/registry/records.ts';
import { setMode } from '../../src/registry/settings.ts';
import { Ledger } from './ledger.ts';

for (const deleted of [false, true]) {
  test(`an import may repeat a ${deleted ? 'soft-deleted' : 'live'} version, but not replace it`, () => {
    const ledger = new Ledger();
    ledger.write(setMode(ledger.state, 's', { mode: 'IMPORT', isForced: true }));
    const fields = { subject: 's', version: 1, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null, deleted };
    ledger.append(schemaRecord({ ...fields, id: 7, schema: 'a' }));
    for (const text of ['a', 'b']) {
      const expectedError = { code: 42205, message: /already exists with id 7.*delete the version permanently/ };
      assert.throws(() => ledger.register('s', text, { id: 8, version: 1 }), expectedError);
    }
    assert.throws(() => ledger.register('s', 'b', { id: 7, version: 1 }), { code: 42205 });
    assert.equal(ledger.register('s', 'a', { id: 7, version: 1 }).id, 7);
    assert.equal(ledger.state.version('s', 1)?.isDeleted, deleted);
    ledger.register('s', 'a', { id: 7, version: 1, isDeleted: false });
    assert.equal(ledger.state.version('s', 1)?.isDeleted, false);

    // A replacement that another registry wrote still loads.
    ledger.append(schemaRecord({ ...fields, id: 8, schema: 'b' }));
    assert.equal(ledger.state.version('s', 1)?.id, 8);
  });
}

test('a version that is imported as deleted does not become the latest, and cannot delete a live one', () => {
  const ledger = new Ledger();
  ledger.write(setMode(ledger.state, 's', { mode: 'IMPORT', isForced: false }));
  ledger.register('s', 'a', { id: 7, version: 1 });
  for (let i = 0; i < 2; i++) ledger.register('s', 'b', { id: 8, version: 2, isDeleted: true });
  ledger.register('s', 'a', { id: 7, version: 3, isDeleted: true });
  const versions = ledger.state.versions('s').map(({ id, isDeleted }) => `${id} ${isDeleted}`);
  assert.deepEqual(versions, ['7 false', '8 true', '7 true']);
  assert.throws(() => ledger.register('s', 'a', { id: 7, version: 1, isDeleted: true }), { code: 42205, message: /Delete it/ });
});
