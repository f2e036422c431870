/**
 * Runs three brokers in small containers, and checks that the kernel kills none and that nothing is lost (../README.md).
 *
 * Exits with 0 if the run passes, with 1 if it fails, with 2 if it cannot start, with 77 if this machine cannot create cgroups,
 * and with 130 after a signal.
 */
import { AssertionError } from 'node:assert';
import { join } from 'node:path';
import { inspect, parseArgs } from 'node:util';
import { errorMessageOf, expectDefined } from '@jackdaw/base';
import { cleanUpOnExit, removeDirectory } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { FaultCluster } from '../../faults/cluster.ts';
import { Container } from '../../faults/container.ts';
import { storeSettings, type Brokers } from '../brokers.ts';
import { readPlan, type Plan } from '../plan.ts';
import { createRunDirectory, type RunDirectory } from '../run-directory.ts';
import { runCycles } from './cycles.ts';

const usage = 'node dist/test/soak/small/main.js [--minutes 20] [--seed N] [--out DIR]';
const mebibyte = 1024 * 1024;
const limits = { memoryBytes: 256 * mebibyte, cores: 0.25 };
/** A throttled reader can fall far behind during a burst, and retention must not overtake it. */
const retentionMs = 120_000;
/** Room for the bursts, on three replicas and in the backup. */
const diskLimitBytes = 3e9;
const sampleIntervalMs = 100;
const failedCode = 1;

const containers: Container[] = [];
// The harness kills the brokers before the handlers for `exit` run.
cleanUpOnExit();
process.on('exit', () => containers.forEach((container) => container.remove()));
const { plan, directory } = prepare();
process.on('exit', (code) => {
  if (code === failedCode) console.log(`the brokers' output and data are kept in ${directory.root}`);
  else removeDirectory(plan.out === undefined ? directory.root : directory.data);
});
console.log(`seed ${plan.seed}, cgroup v${containers[0]?.version}, output in ${directory.root}`);

const peaks = containers.map(() => 0);
let stepPeakBytes = 0;
const startedMs = performance.now();
setInterval(() => {
  for (const [i, { anonymousBytes, oomKills }] of containers.entries()) {
    peaks[i] = Math.max(peaks[i] ?? 0, anonymousBytes);
    stepPeakBytes = Math.max(stepPeakBytes, anonymousBytes);
    if (oomKills > 0) finish(`the kernel killed broker ${i + 1} for exceeding its memory limit`);
  }
}, sampleIntervalMs);

try {
  const counts = await runCycles(await startBrokers(), plan, onStep);
  for (const [name, count] of Object.entries(counts)) console.log(`${name}: ${count}`);
  finish(null);
} catch (error) {
  finish(error instanceof AssertionError ? error.message : inspect(error));
}

function prepare(): { plan: Plan; directory: RunDirectory } {
  try {
    while (containers.length < 3) containers.push(new Container(limits));
  } catch (error) {
    console.log(`SKIPPED: this machine or user cannot create cgroups: ${errorMessageOf(error)}`);
    process.exit(77);
  }
  try {
    const text = { type: 'string' } as const;
    const { values } = parseArgs({ options: { minutes: { ...text, default: '20' }, seed: text, out: text } });
    const soak = readPlan(['--rate=0.5', ...Object.entries(values).map(([name, value]) => `--${name}=${value}`)]);
    const read = { ...soak, retentionMs, retentionBytes: (soak.bytesPerSecond * retentionMs) / 1_000, diskLimitBytes };
    return { plan: read, directory: createRunDirectory(read) };
  } catch (error) {
    console.error(`${errorMessageOf(error)}\nusage: ${usage}`);
    return process.exit(2);
  }
}

/** No setting limits a broker's memory or threads, so it has to find its limits by itself. */
async function startBrokers(): Promise<Brokers> {
  const adminPorts = await freePorts(containers.length);
  const cluster = await FaultCluster.start({
    directory: directory.root,
    settings: [
      ...storeSettings(directory),
      'default.replication.factor=3',
      'min.insync.replicas=2',
      'remote.log.storage.system.enable=true',
      'remote.log.manager.task.interval.ms=5000',
      'log.retention.check.interval.ms=5000',
      'jackdaw.backup.enable=true',
      'jackdaw.backup.interval.ms=30000',
      'jackdaw.backup.retention.ms=60000',
      // Each relapse doubles the probation, so the default would soon outlast a cycle.
      'jackdaw.sideline.probation.ms=2000',
    ],
    placeData: (nodeId) => join(directory.logs, `broker-${nodeId}`),
    launch: ({ nodeId }, command) => {
      const [file = '', ...prefix] = expectDefined(containers[nodeId - 1], 'every broker has a container').commandPrefix;
      return {
        ...command,
        file,
        args: [...prefix, command.file, ...command.args, '--set', `admin.port=${adminPorts[nodeId - 1]}`],
      };
    },
  });
  return { cluster, adminPorts };
}

function onStep(step: string): void {
  const seconds = Math.round((performance.now() - startedMs) / 1_000);
  console.log(`${String(seconds).padStart(5)} s, at most ${Math.round(stepPeakBytes / mebibyte)} MiB: ${step}`);
  stepPeakBytes = 0;
}

/** Exiting also ends the brokers and the clients. */
function finish(failure: string | null): never {
  const peaksMib = peaks.map((bytes) => Math.round(bytes / mebibyte)).join(', ');
  console.log(`peak memory without cached files: ${peaksMib} of ${limits.memoryBytes / mebibyte} MiB`);
  console.log(failure === null ? 'PASSED: no broker ran out of memory, and every record is right' : `FAILED: ${failure}`);
  process.exit(failure === null ? 0 : failedCode);
}
