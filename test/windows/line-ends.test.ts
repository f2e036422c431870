/** Tests the line endings of a clone made on Windows, where git converts them to CRLF by default. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { test } from 'node:test';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const isRepository = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root }).status === 0;

test('a clone on Windows keeps LF line endings in scripts', { skip: !isRepository && 'not in a clone' }, () => {
  const args = ['-c', 'core.autocrlf=true', 'archive', 'HEAD', 'packages/cli/bin', 'deploy', 'test/install'];
  const { status, stdout } = spawnSync('git', args, { cwd: root, maxBuffer: 64 << 20 });
  assert.equal(status, 0);
  assert.ok(stdout.includes('#!/usr/bin/env node\n'));
  assert.equal(stdout.includes('\r\n'), false);
});
