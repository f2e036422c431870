/** Runs every row of the privilege table in docs/reference/acls.md against three brokers with two tenants. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { skipWithoutSecondLoopback } from '@jackdaw/harness';
import { root } from '../tidy/source-tree.ts';
import { clientRows } from './client-rows.ts';
import { allowedTokenUrl, configRows } from './config-rows.ts';
import { deliveryRows } from './delivery-rows.ts';
import { groupRows } from './group-rows.ts';
import { httpRows } from './http-rows.ts';
import { schemaRows } from './schema-rows.ts';
import { startTenants, type Tenants } from './tenants.ts';

const rows = { ...configRows, ...groupRows, ...deliveryRows, ...schemaRows, ...httpRows, ...clientRows };
const skips = new Map([['Use the cookie of a console session from another address', await skipWithoutSecondLoopback()]]);
let tenants: Tenants;

before(async () => {
  tenants = await startTenants(3, { 'jackdaw.mirror.allowed.urls': allowedTokenUrl });
});
after(() => tenants.stop());

test('the documented privilege table has exactly the tested rows', () => {
  const page = readFileSync(`${root}docs/reference/acls.md`, 'utf8');
  const actions = Array.from(page.matchAll(/^\| (.+?) \| .+ \| .+ \|$/gm), ([, action]) => action);
  assert.deepEqual(
    actions.filter((action) => action !== 'action'),
    Object.keys(rows),
  );
});

for (const [action, check] of Object.entries(rows)) {
  test(action, { timeout: 120_000, skip: skips.get(action) ?? false }, () => check(tenants));
}
