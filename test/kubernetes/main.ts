/**
 * Runs Helm operations on a real Kubernetes under write load, and prints the records lost and the longest wait for a write.
 * run.sh starts the cluster, loads the images and calls this program on the node.
 *
 *   main.js [--only NAME,…] [--jobs N] [--slack FACTOR] [--keep]
 *
 * --jobs runs scenarios concurrently, --slack multiplies the limit for a write's wait, and --keep leaves a failed
 * scenario running.
 */
import { parseArgs } from 'node:util';
import { Release } from './release.ts';
import { changeValues } from './scenarios/change-values.ts';
import { growQuorum, loseOnlyVoter } from './scenarios/grow-quorum.ts';
import { keepLogins, restartWithBrokerDown } from './scenarios/guard-restarts.ts';
import { resize } from './scenarios/resize.ts';
import { rotatePassword } from './scenarios/rotate-password.ts';
import { secure } from './scenarios/secure.ts';
import { keepTruncatedName, upgradeOldChart } from './scenarios/upgrade-old-chart.ts';
import { applyPlainManifest, applyTemplates } from './scenarios/without-helm.ts';
import { Trial, type Row } from './trial.ts';

const scenarios = new Map<string, (trial: Trial) => Promise<void>>([
  ['values', changeValues],
  ['logins', keepLogins],
  ['broker-down', restartWithBrokerDown],
  ['secure', secure],
  ['old-chart', upgradeOldChart],
  ['long-name', keepTruncatedName],
  ['rotation', rotatePassword],
  ['resize', resize],
  ['quorum', growQuorum],
  ['only-voter', loseOnlyVoter],
  ['template', applyTemplates],
  ['manifest', applyPlainManifest],
]);

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: [...scenarios.keys()].join(',') },
    jobs: { type: 'string', default: '1' },
    slack: { type: 'string', default: '1' },
    keep: { type: 'boolean', default: false },
  },
});
const maxWaitMs = 2_000 * Number(flags.slack);
const queue = flags.only.split(',');
const table = new Map(queue.map((name): [string, string[]] => [name, []]));
const failures: string[] = [];

if (queue.some((name) => !scenarios.has(name)) || !(maxWaitMs > 0) || !(Number(flags.jobs) >= 1)) {
  console.error(`--only takes ${[...scenarios.keys()].join(', ')}; --jobs and --slack take positive numbers`);
  process.exit(2);
}

await Promise.all(
  Array.from({ length: Number(flags.jobs) }, async () => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) await runScenario(name);
  }),
);
console.log('\n| scenario | operation | result | records written | lost | longest wait |\n|---|---|---|---:|---:|---:|');
console.log([...table.values()].flat().join('\n'));
for (const failure of failures) console.error(`FAILED ${failure}`);
process.exit(failures.length === 0 ? 0 : 1);

async function runScenario(name: string): Promise<void> {
  const release = new Release(`${name}-${Date.now().toString(36)}`);
  const trial = new Trial(release, (row) => record(name, row));
  let isKept = false;
  try {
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

function record(name: string, { operation, kind, written, lost, duplicated, errors, longestWaitMs }: Row): void {
  const line = `| ${name} | ${operation} | ${kind} | ${written} | ${lost} | ${(longestWaitMs / 1_000).toFixed(1)} s |`;
  console.log(line);
  table.get(name)?.push(line);
  const fail = (problem: string): void => void failures.push(`${name}, ${operation}: ${problem}`);
  if (written === 0) fail('nothing was written');
  if (lost > 0 || duplicated > 0) fail(`${lost} records were lost, and ${duplicated} duplicated`);
  if (errors.length > 0) fail(`${errors.length} writes failed: ${errors[0]}`);
  if (kind !== 'downtime' && longestWaitMs > maxWaitMs) fail(`a write waited for more than ${maxWaitMs} ms`);
}
