/**
 * Checks that the programs in the recipes can run beside a local cluster. The recipes' own test cannot, because it substitutes
 * free ports.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from './manual.ts';

/** `npm start` and `jackdaw dev add` give each further broker the next port of every kind. */
const maxLocalBrokers = 10;

function portsIn(path: string, pattern: RegExp): number[] {
  const ports = [...readFileSync(root + path, 'utf8').matchAll(pattern)].map(([, port]) => Number(port));
  assert.notEqual(ports.length, 0, `nothing in ${path} matches ${pattern}`);
  return ports;
}

const recipes = 'docs/build/recipes.md';
const listening = portsIn(recipes, /(?:listeners=http:\/\/localhost:|listen-address=localhost:|\.port": ")(\d+)/g);

test("the recipes' programs listen on different ports, and on none that npm start or the Compose file uses", () => {
  const defaults = portsIn('docs/operate/install.md', /^\| (\d+) \|/gm);
  const local = defaults.flatMap((first) => Array.from({ length: maxLocalBrokers }, (_, i) => first + i));
  const published = portsIn('docker-compose.yml', /:(\d+):\d+'$/gm);
  assert.deepEqual(
    listening.filter((port, i) => local.includes(port) || published.includes(port) || listening.indexOf(port) !== i),
    [],
  );
});

test('every curl command in the recipes calls a port on which one of their programs listens', () => {
  assert.deepEqual(
    portsIn(recipes, /^curl .*http:\/\/localhost:(\d+)/gm).filter((port) => !listening.includes(port)),
    [],
  );
});
