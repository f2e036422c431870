/** Checks that docs/operate/upgrades.md lists the feature levels that a broker supports. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { describeFeatures } from '@jackdaw/client';
import { startCluster } from '@jackdaw/testing';
import { root } from './manual.ts';

test('the documented feature levels match those of a broker', async (context) => {
  const cluster = await startCluster();
  context.after(() => cluster.stop());
  const { features } = await describeFeatures(await cluster.client());
  const supported = features.map(({ name, minSupported, maxSupported }) => `${name} ${minSupported}–${maxSupported}`);
  const page = readFileSync(`${root}docs/operate/upgrades.md`, 'utf8');
  const rows = [...page.matchAll(/^\| `([a-z.]+\.version)` \| (\S+) \|/gm)].map(([, name, levels]) => `${name} ${levels}`);
  assert.deepEqual(rows.toSorted(), supported.toSorted());
});
