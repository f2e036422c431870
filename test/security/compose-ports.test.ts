/** The Compose cluster has no authentication, so it must not be reachable from other machines by default. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from '../tidy/source-tree.ts';

test('docker-compose.yml publishes every port on loopback by default', () => {
  const file = readFileSync(`${root}docker-compose.yml`, 'utf8').replaceAll(/\$\{\w+:-([^}]*)\}/g, '$1');
  const ports = [...file.matchAll(/^ +ports:\n((?: +- .*\n)+)/gm)].flatMap(([, list = '']) => list.trim().split('\n'));
  assert.ok(ports.length >= 12);
  assert.deepEqual(
    ports.filter((port) => !/^ *- '127\.0\.0\.1:\d+:\d+'$/.test(port)),
    [],
  );
});
