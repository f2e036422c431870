/** Tests the container image's health check (deploy/Dockerfile) against a broker process. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { brokerCommand, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const healthCheck = fileURLToPath(new URL('../../../../deploy/healthcheck.mjs', import.meta.url));

function check(pid: number): Promise<{ code: number | null; text: string }> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [healthCheck, String(pid)], (_error, stdout, stderr) => {
      resolve({ code: child.exitCode, text: stdout + stderr });
    });
  });
}

const needsProc = existsSync('/proc/self/cmdline') ? {} : { skip: 'this system has no /proc, and no container runs on it' };

test('the health check uses the admin port from the broker config file', needsProc, async (context) => {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-health-'));
  const port = (await freePorts(1))[0] as number;
  const lines = ['listeners=PLAINTEXT://127.0.0.1:0', `admin.port=${port}`, `log.dirs=${directory.replaceAll('\\', '/')}/data`];
  writeFileSync(join(directory, 'broker.properties'), lines.join('\n'));
  const broker = new TestProcess(brokerCommand({ args: ['-c', 'broker.properties'] }), { cwd: directory });
  context.after(async () => {
    await broker.stop('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  });
  await broker.whenReady(() => broker.stderr.includes(' is serving on port '));
  assert.match(broker.stderr, new RegExp(`admin server on port ${port}`));
  assert.deepEqual(await check(broker.pid), { code: 0, text: '{"status":"ok"}\n' });
});
