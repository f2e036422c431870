/** Checks that the Grafana dashboard queries only metrics that brokers expose. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';

const root = resolve(import.meta.dirname, '../../..');

test('every metric in the Grafana dashboard is documented', () => {
  const board = readFileSync(join(root, 'deploy/helm/jackdaw/dashboards/jackdaw.json'), 'utf8');
  const manual = readFileSync(join(root, 'docs/reference/metrics.md'), 'utf8');
  const names = new Set(board.match(/\b(?:kafka|jackdaw|process)_[a-z_]+/g));
  assert.ok(names.size > 15);
  // The process metrics come from the Prometheus client library.
  const unknown = [...names].filter((name) => !name.startsWith('process_') && !manual.includes(`\`${name}\``));
  assert.deepEqual(unknown, []);
});
