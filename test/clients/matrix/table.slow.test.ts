/** Tests the client table: unique names, ordered versions, and selection from the command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readOptions } from './options.ts';
import { choose, clients } from './table.ts';

test('client names are unique and versions are in chronological order', () => {
  const names = clients.map(({ name }) => name);
  assert.deepEqual(names, [...new Set(names)]);
  for (const { name, versions } of clients) {
    const years = versions.map(({ year }) => year);
    assert.deepEqual(
      years,
      years.toSorted((one, other) => one - other),
      name,
    );
    assert.equal(new Set(versions.map(({ version }) => version)).size, versions.length, name);
  }
});

test('the table has a Java client from every year since 2018', () => {
  const years = new Set(clients.find(({ name }) => name === 'java')?.versions.map(({ year }) => year));
  assert.deepEqual([...years], [2018, 2019, 2020, 2021, 2022, 2023, 2024, 2025, 2026]);
});

test('options select clients, versions and the CI subset, and unknown names are rejected', () => {
  const { only, versions } = readOptions(['--only', 'java,kafkajs', '--versions', '3.7.2']);
  assert.deepEqual(
    choose({ only, versions, isSlice: false }).map(({ client, version }) => `${client.name} ${version}`),
    ['java 3.7.2'],
  );
  const slice = choose({ only: [], versions: [], isSlice: true });
  assert.ok(slice.length > 5 && slice.length < choose({ only: [], versions: [], isSlice: false }).length);
  const begun = new Set(slice.map(({ client }) => client.name));
  assert.equal(new Set(slice.slice(0, begun.size).map(({ client }) => client.name)).size, begun.size, 'one of each comes first');
  assert.equal(slice[0]?.version, clients[0]?.versions.at(-1)?.version);
  assert.throws(() => choose({ only: ['jawa'], versions: [], isSlice: false }), /no such client; there are java/);
  assert.throws(() => choose({ only: ['java'], versions: ['9.9'], isSlice: false }), /--versions 9.9/);
  assert.throws(() => readOptions(['--jobs', '0']), /--jobs 0/);
});
