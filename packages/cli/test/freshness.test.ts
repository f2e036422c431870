/** Tests the private interface of Node that bin/freshness.js uses (docs/decisions/0032-private-interfaces.md). */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { statSync, utimesSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeDirectory } from '@jackdaw/harness';

const freshness = fileURLToPath(new URL('../../bin/freshness.js', import.meta.url));

test("Node's binding returns the same change time as statSync, without a warning", () => {
  const path = makeDirectory('ctime');
  utimesSync(path, 1_000, 2_000);
  const args = ['-p', 'require(process.argv[1]).quickCtimeMs(process.argv[2])', freshness, path];
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {} });
  assert.deepEqual({ ctimeMs: Number(stdout), stderr }, { ctimeMs: statSync(path).ctimeMs, stderr: '' });
});
