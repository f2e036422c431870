/** Tests the log directory lock with real processes, both running and killed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { lockDirectory, systemProcesses } from '../../src/directories/directory-lock.ts';
import { NodeFs } from '../../src/disk/node-fs.ts';
import { temporaryDirectory } from '../support.ts';

/** The `.lock` file alone. An OS lock would belong to this process, and so would outlive the child that it is taken for. */
function withoutOsLock(): ReturnType<typeof systemProcesses> {
  return { ...systemProcesses(), hold: () => null };
}

test('the lock is held while its process runs, and is stale after the process is killed', async () => {
  const fs = new NodeFs();
  const directory = temporaryDirectory();
  const child = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1000)']);
  await once(child, 'spawn');
  const mine = withoutOsLock();
  const theirs = { ...mine, self: { ...mine.self, processId: child.pid ?? 0 } };
  // Use the child's start time, so that another process with the same id is not mistaken for it.
  const identity = { ...theirs.self, startTime: mine.startTimeOf(child.pid ?? 0) };
  lockDirectory(fs, directory, { processes: { ...theirs, self: identity }, token: 'child' });
  assert.throws(() => lockDirectory(fs, directory, { processes: mine, token: 'me' }), /in use/);
  child.kill('SIGKILL');
  await once(child, 'exit');
  lockDirectory(fs, directory, { processes: mine, token: 'me' }).release();
});

const needsProc = { skip: !existsSync('/proc/self/stat') && 'needs /proc to recognize a zombie' };

test('the lock of a zombie process is stale', needsProc, async () => {
  // The parent blocks its event loop and therefore never reaps its child, which stays a zombie once it is killed.
  const parent = spawn(process.execPath, [
    '-e',
    `fs.writeSync(1, String(child_process.spawn('sleep', ['60']).pid));
     Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);`,
  ]);
  const [line] = (await once(parent.stdout, 'data')) as [Buffer];
  const processId = Number(line.toString());
  const fs = new NodeFs();
  const directory = temporaryDirectory();
  const mine = withoutOsLock();
  const zombie = { ...mine.self, processId, startTime: mine.startTimeOf(processId) };
  try {
    lockDirectory(fs, directory, { processes: { ...mine, self: zombie }, token: 'child' });
    assert.ok(mine.isAlive(zombie));
    process.kill(processId, 'SIGKILL');
    while (mine.isAlive(zombie)) await new Promise((resolve) => setImmediate(resolve));
    assert.equal(mine.startTimeOf(processId), zombie.startTime);
    lockDirectory(fs, directory, { processes: mine, token: 'me' }).release();
  } finally {
    parent.kill('SIGKILL');
  }
});
