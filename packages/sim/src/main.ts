/**
 * The simulator's entry point. Runs one seed, one saved plan, or thousands of seeds on all cores.
 *
 *   npm run sim -- --seed 42 [--trace] [--minimise [--save FILE]]
 *   npm run sim -- --seeds 2000 [--jobs 2] [--until-failure]
 *   npm run sim -- --profile mirror --seeds 100
 *
 * Exits with 1 if a check fails, if two runs of a seed differ, or if a batch misses a required coverage point. `--help` lists
 * the options, and docs/internals/simulation.md explains how to read a failure.
 */
import { availableParallelism } from 'node:os';
import { readCommand, usage } from './batch/command-line.ts';
import { runBatch } from './batch/batch.ts';
import { runSingle } from './batch/single.ts';
import { minimiseCommand } from './batch/minimise-command.ts';

const print = (line: string): void => void process.stdout.write(`${line}\n`);

process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  const command = readCommand(args, availableParallelism());
  switch (command.kind) {
    case 'help':
      print(usage);
      return 0;
    case 'wrong':
      process.stderr.write(`sim: ${command.message} (--help lists the options)\n`);
      return 2;
    case 'single':
      return await runSingle(command, print);
    case 'minimise':
      return await minimiseCommand(command, print);
    case 'batch':
      return await runBatch(command, print);
  }
}
