/** Tests what producers and the operator's tools see while the disk of a development broker is slow or hangs. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { SickBroker } from '@jackdaw/client';
import { makeDirectory, untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import type { DevBroker } from '../../src/dev/state-format.ts';
import { bootstrapOf, expectBroker, expectState } from '../../src/dev/state.ts';
import { jackdaw, type Finished } from '../jackdaw-process.ts';

interface Health {
  readonly healthy: boolean;
  readonly controllerId: number;
  readonly sickBrokers: readonly SickBroker[];
  readonly staleNodes: readonly number[];
}

const directory = makeDirectory('sick-disk');
const until = untilWith({ timeoutMs: 90_000, intervalMs: 500 });
const limits = { timeout: 300_000 };

function run(line: string, input = ''): Promise<Finished> {
  const bootstrap = line.startsWith('dev') || line.includes(' -b ') ? [] : ['-b', bootstrapOf(expectState(directory))];
  return jackdaw([...line.split(' '), ...bootstrap], { input, env: { JACKDAW_DEV_DIR: directory } });
}

/** Runs a command, checks its exit code, and returns everything that it printed. */
async function output(line: string, expectedCode = 0, input = ''): Promise<string> {
  const { code, stdout, stderr } = await run(line, input);
  assert.equal(code, expectedCode, `${line}: ${stdout}${stderr}`);
  return stdout + stderr;
}

const broker = (id: number): DevBroker => expectBroker(expectState(directory), id);
const health = async (): Promise<Health> => JSON.parse(await output('cluster health -o json')) as Health;
const untilHealthy = (): Promise<unknown> => until('a healthy cluster', async () => (await health()).healthy);
const page = async (id: number, path: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${broker(id).adminPort}${path}`)).text();
const produce = (): Promise<string> => output('produce orders', 0, 'record\n');

before(async () => {
  // Retry, because the two ports after each free one may be in use.
  for (let tries = 0; tries < 5 && !existsSync(join(directory, 'dev.json')); tries++) {
    const [port, grpcPort, adminPort] = await freePorts(3);
    await run(
      `dev up --detach --port ${port} --grpc-port ${grpcPort} --admin-port ${adminPort} --set jackdaw.sideline.probation.ms=2000`,
    );
  }
  await output('topic create orders -p 3 -r 3 -c min.insync.replicas=2');
  await untilHealthy();
});

after(() => run('dev down --clean --yes'));

test('writes continue while a disk hangs, the tools name it, and the broker is readmitted afterward', limits, async () => {
  const { controllerId } = await health();
  const sick = (controllerId % 3) + 1;
  const { dataDir } = broker(sick);
  await output(`dev hang-disk ${sick}`);
  await produce();
  const { healthy, sickBrokers } = await health();
  assert.deepEqual([healthy, sickBrokers[0]?.brokerId, sickBrokers[0]?.isSidelined], [false, sick, true]);
  assert.ok(sickBrokers[0]?.detail.includes(dataDir), JSON.stringify(sickBrokers));
  assert.ok((await output('doctor', 1)).includes(dataDir));
  assert.match(await page(sick, '/metrics'), /^jackdaw_log_dir_pending_fsync_seconds\S+ [1-9]/m);
  assert.match(await page(controllerId, '/metrics'), new RegExp(`broker_id="${sick}",reason="disk".* [1-9]`));
  await output(`cluster restart-safe ${controllerId}`, 1);
  await output(`cluster restart-safe ${sick}`);
  await output(`dev restore-disk ${sick}`);
  await untilHealthy();
});

test('without automatic sidelining, only the broker whose disk hangs may be stopped', limits, async () => {
  await output('broker config set default jackdaw.sideline.enable=false');
  const { controllerId } = await health();
  const sick = (controllerId % 3) + 1;
  await output(`dev hang-disk ${sick}`);
  await until('the idle disk to be probed', async () => (await page(controllerId, '/health/settled')).includes('voters is sick'));
  await output(`topic create later -p 1 -r 3 --timeout 60s`);
  assert.deepEqual((await health()).staleNodes, [sick]);
  const viaSick = `-b 127.0.0.1:${broker(sick).port}`;
  assert.match(
    await output(`cluster restart-safe ${controllerId} ${viaSick}`, 1),
    /min.insync.replicas.*: .*orders-0.*voters sick/s,
  );
  await output(`cluster restart-safe ${sick} ${viaSick}`);
  await output(`dev restore-disk ${sick}`);
  await untilHealthy();
});

test('an operator sidelines and readmits a broker', limits, async () => {
  await output('topic create strict -p 1 -r 3 -c min.insync.replicas=3');
  assert.match(await output('broker sideline 2'), /Broker 2 is sidelined.*1 partition has too few .*: strict-0/s);
  assert.match(await output('broker sideline 2'), /already sidelined/);
  assert.match(await output('broker sideline 9', 1), /BROKER_ID_NOT_REGISTERED/);
  await until('the ISRs to shrink', async () => (await page(2, '/health/settled')).includes('would fall below'));
  assert.match(await output('broker list'), /^ *2 .* up .*an operator requested it$/m);
  assert.match(await output('cluster restart-safe 1', 1), /broker readmit 2/);
  await output('cluster restart-safe 2');
  assert.match(await output('broker readmit 2'), /is readmitted/);
  assert.match(await output('broker readmit 2'), /was not sidelined/);
  await untilHealthy();
});
