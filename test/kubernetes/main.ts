/**
 * Runs Helm operations on a real Kubernetes under write load, and prints the records lost and the longest wait for a write.
 * run.sh starts the cluster, loads the images and calls this program on the node.
 *
 *   main.js [--several-nodes] [--only NAME,…] [--jobs N] [--slack FACTOR] [--keep]
 *
 * --several-nodes selects the scenarios for four workers in three zones. --jobs runs scenarios concurrently, which needs a single
 * node. --slack multiplies the limits for a write's wait, and --keep leaves a failed scenario running.
 */
import { parseArgs } from 'node:util';
import { resetNodes } from './nodes.ts';
import { Release } from './release.ts';
import { changeValues } from './scenarios/change-values.ts';
import { keepProtocol, respectNetworkPolicies } from './scenarios/choose-defaults.ts';
import { growQuorum, loseOnlyVoter } from './scenarios/grow-quorum.ts';
import { keepLogins, restartWithBrokerDown, restartWithUnreadyPods } from './scenarios/guard-restarts.ts';
import { drainNodes, loseNode, loseZone, powerOffNode } from './scenarios/node-failures.ts';
import { resize } from './scenarios/resize.ts';
import { restoreBackup } from './scenarios/restore-backup.ts';
import { rotatePassword } from './scenarios/rotate-password.ts';
import { secure } from './scenarios/secure.ts';
import { installByDefault, installWithCertificate } from './scenarios/secure-by-default.ts';
import { spreadWithoutZones } from './scenarios/spread.ts';
import { keepTruncatedName, upgradeFromLowLevel, upgradeLastRelease, upgradeSecuredRelease } from './scenarios/earlier-charts.ts';
import { applyPlainManifest, applyTemplates } from './scenarios/without-helm.ts';
import { Trial, type Row } from './trial.ts';

type Scenario = (trial: Trial) => Promise<void>;

const onOneNode = new Map<string, Scenario>([
  ['new', installByDefault],
  ['new-tls', installWithCertificate],
  ['protocol', keepProtocol],
  ['policy', respectNetworkPolicies],
  ['values', changeValues],
  ['logins', keepLogins],
  ['broker-down', restartWithBrokerDown],
  ['unready', restartWithUnreadyPods],
  ['secure', secure],
  ['last-release', upgradeLastRelease],
  ['last-secured', upgradeSecuredRelease],
  ['low-level', upgradeFromLowLevel],
  ['long-name', keepTruncatedName],
  ['rotation', rotatePassword],
  ['resize', resize],
  ['quorum', growQuorum],
  ['only-voter', loseOnlyVoter],
  ['template', applyTemplates],
  ['manifest', applyPlainManifest],
  ['restore', restoreBackup],
]);

const onSeveralNodes = new Map<string, Scenario>([
  ['spread', spreadWithoutZones],
  ['drains', drainNodes],
  ['power-off', powerOffNode],
  ['lost-node', loseNode],
  ['lost-zone', loseZone],
  ['last-release', upgradeLastRelease],
]);

const { values: flags } = parseArgs({
  options: {
    'several-nodes': { type: 'boolean', default: false },
    only: { type: 'string' },
    jobs: { type: 'string', default: '1' },
    slack: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
  },
});
const hasWorkers = flags['several-nodes'];
const scenarios = hasWorkers ? onSeveralNodes : onOneNode;
const slack = Number(flags.slack);
const maxWaitsMs = { online: 2_000 * slack, rejected: 2_000 * slack, failover: 15_000 * slack, downtime: Infinity };
const queue = flags.only?.split(',') ?? [...scenarios.keys()];
const table = new Map(queue.map((name): [string, string[]] => [name, []]));
const failures: string[] = [];

if (queue.some((name) => !scenarios.has(name)) || !(slack > 0) || !(Number(flags.jobs) >= 1)) {
  console.error(`--only takes ${[...scenarios.keys()].join(', ')}; --jobs and --slack take positive numbers`);
  process.exit(2);
}

if (hasWorkers && flags.jobs !== '1') {
  console.error('--jobs cannot be combined with --several-nodes, whose scenarios take nodes away from each other');
  process.exit(2);
}

await Promise.all(
  Array.from({ length: Number(flags.jobs) }, async () => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) await runScenario(name);
  }),
);
console.log('\n| scenario | operation | result | records written | lost | longest wait | health |');
console.log('|---|---|---|---:|---:|---:|---|');
console.log([...table.values()].flat().join('\n'));
for (const failure of failures) console.error(`FAILED ${failure}`);
process.exit(failures.length === 0 ? 0 : 1);

async function runScenario(name: string): Promise<void> {
  const release = new Release(`${name}-${Date.now().toString(36)}`);
  const trial = new Trial(release, (row) => record(name, row));
  let isKept = false;
  try {
    if (hasWorkers) await resetNodes();
    await release.createNamespace();
    await scenarios.get(name)?.(trial);
  } catch (error) {
    console.error(`${name} failed:`, error, `\n${await release.describe()}`);
    failures.push(`${name}: ${String(error).split('\n')[0]}`);
    isKept = flags.keep;
  } finally {
    await trial.close();
    if (!isKept) await release.kubectl('delete', 'namespace', release.namespace, '--wait=false');
  }
}

function record(name: string, { operation, kind, written, lost, duplicated, errors, longestWaitMs, healthNotes }: Row): void {
  const wait = `${(longestWaitMs / 1_000).toFixed(1)} s`;
  const line = `| ${[name, operation, kind, written, lost, wait, healthNotes.join('<br>')].join(' | ')} |`;
  console.log(line);
  table.get(name)?.push(line);
  const fail = (problem: string): void => void failures.push(`${name}, ${operation}: ${problem}`);
  if (written === 0) fail('nothing was written');
  if (lost > 0 || duplicated > 0) fail(`${lost} records were lost, and ${duplicated} duplicated`);
  if (errors.length > 0) fail(`${errors.length} writes failed: ${errors[0]}`);
  if (longestWaitMs > maxWaitsMs[kind]) fail(`a write waited for more than ${maxWaitsMs[kind]} ms`);
}
