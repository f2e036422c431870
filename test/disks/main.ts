/**
 * Runs three brokers on loop devices with XFS, ext4 and btrfs, and injects the faults of real volumes under a checked load.
 *
 *   node dist/test/disks/main.js [--only xfs,ext4-crash] [--program PATH] [--cycles N] [--seed N] [--keep]
 *
 * `--only` takes file systems, faults, and rows such as `xfs-full`. `--program` is the `jackdaw.js` of another build, whose
 * brokers are tested instead. Exits with 1 if a check fails, and with 77 if this machine cannot mount any of the file systems.
 */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { tableOf, verdictOf } from '../faults/report.ts';
import { runRow, type RowOutcome } from '../faults/run-row.ts';
import { jackdaw, jackdawSide } from '../faults/sides/jackdaw.ts';
import { fullVolumeFaults } from './full-volumes.ts';
import { lostWriteFaults } from './lost-writes.ts';
import { volumeRow } from './volume-row.ts';
import { fileSystems } from './volumes.ts';

// Exit explicitly, because a failed row may have left handles open.
process.exit(runInOwnNamespace() ?? (await main()));

/**
 * Runs this program again in a mount namespace of its own, and returns its exit code. Returns null if that is done or impossible.
 * Otherwise a service that starts meanwhile could get a copy of the mounts, which would keep their page cache after an unmount.
 */
function runInOwnNamespace(): number | null {
  const marker = 'DISKS_TEST_HAS_NAMESPACE';
  if (marker in process.env || spawnSync('unshare', ['--mount', 'true']).status !== 0) return null;
  const env = { ...process.env, [marker]: 'true' };
  return spawnSync('unshare', ['--mount', ...process.argv], { env, stdio: 'inherit' }).status ?? 1;
}

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      only: { type: 'string' },
      program: { type: 'string' },
      cycles: { type: 'string' },
      seed: { type: 'string', default: '1' },
      keep: { type: 'boolean', default: false },
    },
  });
  const all = fileSystems.flatMap((fileSystem) =>
    [...lostWriteFaults, ...fullVolumeFaults].map((fault) => {
      const row = volumeRow(fileSystem, fault);
      return { row, names: [fileSystem, fault.name, row.name] };
    }),
  );
  const only = values.only?.split(',') ?? fileSystems;
  const known = new Set(all.flatMap(({ names }) => names));
  const unknown = only.find((name) => !known.has(name));
  if (unknown !== undefined) throw new RangeError(`--only ${unknown}: it must be one of ${[...known].join(', ')}`);

  const outcomes: RowOutcome[] = [];
  for (const { row } of all.filter(({ names }) => only.some((name) => names.includes(name)))) {
    const outcome = await runRow(row, {
      row: { side: 'jackdaw', brokers: 3, seed: integerOf('seed', values.seed), text: (_name, otherwise) => otherwise },
      side: values.program === undefined ? jackdaw : jackdawSide(resolve(values.program)),
      cycles: values.cycles === undefined ? row.cycles : integerOf('cycles', values.cycles),
      settings: [],
      partitions: 6,
      slack: 1,
      expectsLoss: false,
      keepsFiles: values.keep,
      print: console.log,
    });
    for (const problem of outcome.problems) console.log(`${row.name}: ${outcome.verdict}: ${problem}`);
    outcomes.push(outcome);
  }
  for (const line of tableOf(outcomes)) console.log(line);
  const { verdict, exitCode } = verdictOf(outcomes);
  console.log(`verdict: ${verdict}`);
  return exitCode;
}

function integerOf(option: string, text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new RangeError(`--${option} ${text}: it must be a positive integer`);
  return Number(text);
}
