/** CI runs the whole matrix, and not only its slice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { steps } from '../../docs/ci-steps.ts';
import { readOptions } from './options.ts';
import { canAuthenticate } from './secured.ts';
import { choose, type Chosen } from './table.ts';

const nameOf = ({ client, version }: Chosen): string => `${client.name} ${version}`;
const all = choose(readOptions([]));
const fullRuns = [...steps.values()]
  .flatMap((command) => command.split('dist/test/clients/matrix/main.js ').slice(1))
  .map((args) => readOptions(args.split(/ +/)))
  .filter(({ isSlice, isQuick, features }) => !isSlice && !isQuick && features.length === 0);

function unscheduled(requested: readonly Chosen[], isSecure: boolean): string[] {
  const runs = fullRuns.filter((options) => options.isSecure === isSecure);
  const scheduled = new Set(runs.flatMap(choose).map(nameOf));
  return requested.map(nameOf).filter((name) => !scheduled.has(name));
}

test('a step tests every feature of every client version', () => {
  assert.deepEqual(unscheduled(all, false), []);
});

test('a step tests every client version that can log in over TLS', () => {
  assert.deepEqual(unscheduled(all.filter(canAuthenticate), true), []);
});
