/** Tests what `quota set` and `quota remove` print if the broker does not list the change yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withChanges } from '../src/access/alter-quotas.ts';

const entity = { user: 'alice' };

test('a quota that was set is shown before the broker lists it', () => {
  assert.deepEqual(withChanges([], entity, { producer_byte_rate: 5 }), [{ entity, values: { producer_byte_rate: 5 } }]);
});

test('a quota that was removed is not shown while the broker still lists it', () => {
  const listed = [
    { entity: { ...entity, 'client-id': 'app' }, values: { request_percentage: 1 } },
    { entity, values: { producer_byte_rate: 5, consumer_byte_rate: 7 } },
  ];
  assert.deepEqual(withChanges(listed, entity, { producer_byte_rate: null }), [{ entity, values: { consumer_byte_rate: 7 } }]);
  assert.deepEqual(withChanges(listed, entity, { producer_byte_rate: null, consumer_byte_rate: null }), []);
});
