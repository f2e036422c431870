/** Tests requested and unexpected exits, and the cleanup at exit. Small Node programs stand in for brokers. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { makeDirectory, RestartableProcess, TestProcess, until, type Crash, type LaunchCommand } from '../src/index.ts';

function commandOf(program: string): LaunchCommand {
  return { file: process.execPath, args: ['--input-type=module', '-e', program], env: process.env };
}

function start(context: TestContext, program: string) {
  const outputFile = join(makeDirectory('harness'), 'output.log');
  const crashes: Crash[] = [];
  const broker = new RestartableProcess({ name: 'broker 1', outputFile, onCrash: (crash) => crashes.push(crash) });
  context.after(() => broker.stop('SIGKILL'));
  broker.start(commandOf(program));
  return { broker, outputFile, crashes };
}

test('stop resolves after the process has exited, and the exit is not treated as a crash', async (context) => {
  const { broker, crashes } = start(context, 'setInterval(() => {}, 1000)');
  const pid = broker.pid ?? assert.fail('no process id');
  await broker.stop('SIGTERM');
  assert.equal(broker.isRunning, false);
  broker.expectAlive();
  assert.deepEqual(crashes, []);
  assert.throws(() => process.kill(pid, 0), /ESRCH/);
});

test('a process that ignores SIGTERM can be killed while stop is still waiting', async (context) => {
  const { broker, outputFile } = start(
    context,
    "process.on('SIGTERM', () => {}); setInterval(() => {}, 1000); console.log('up')",
  );
  await until('the signal handler', () => readFileSync(outputFile, 'utf8').includes('up'));
  const stopped = broker.stop('SIGTERM');
  await broker.stop('SIGKILL');
  await stopped;
  assert.equal(broker.isRunning, false);
});

test('an unexpected exit is reported as a crash, with the end of the output', async (context) => {
  const { broker, crashes } = start(context, "console.log('no disk'); process.exitCode = 3");
  await until('the exit', () => !broker.isRunning);
  assert.deepEqual(crashes, [{ name: 'broker 1', reason: 'exit code 3' }]);
  assert.throws(() => broker.expectAlive(), /broker 1 ended by itself \(exit code 3\); it said: no disk/);
});

test('whenReady fails as soon as the process exits', async () => {
  const broker = new TestProcess(commandOf("console.error('port in use'); process.exitCode = 2"));
  await assert.rejects(
    broker.whenReady(() => false),
    /ended by itself \(exit code 2\); it said: port in use/,
  );
});

const needsSignals = { skip: process.platform === 'win32' && 'Windows cannot handle SIGTERM' };

test('SIGTERM makes a program kill its processes and remove its directories', needsSignals, async () => {
  // The grandchild inherits the output pipe, so `ended` resolves only after it has exited too.
  const parent = new TestProcess(
    commandOf(`
      import { spawn } from 'node:child_process';
      import { adopt, makeDirectory } from '${new URL('../src/index.js', import.meta.url).href}';
      adopt(spawn(process.execPath, ['-e', 'setTimeout(() => {}, 60000)'], { stdio: 'inherit' }));
      console.log(makeDirectory('harness'));`),
  );
  await parent.whenReady(() => parent.stdout.endsWith('\n'));
  assert.ok(existsSync(parent.stdout.trim()));
  assert.equal((await parent.stop('SIGTERM', 30_000)).code, 130);
  assert.ok(!existsSync(parent.stdout.trim()));
});
