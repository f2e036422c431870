/**
 * The manual's programs that run for minutes or hours. Their arguments are only parsed here, with each program's real parser,
 * to catch wrong options or names. CI steps run the programs themselves.
 */
import { choose as chooseClients } from '../clients/matrix/table.ts';
import { readOptions as readClients } from '../clients/matrix/options.ts';
import { readOptions as readFaults } from '../faults/program-options.ts';
import { chooseRows } from '../faults/table.ts';
import { readOptions as readFuzz } from '../fuzz/options.ts';
import { readOptions as readMutants } from '../mutants/options.ts';
import { root } from './manual.ts';

export interface LongProgram {
  readonly step: string;
  /** Matches the arguments with which the program finishes in about a second and is run verbatim. */
  readonly short?: RegExp;
  /** Parses the arguments, and throws if the program would reject them. */
  readonly read: (args: readonly string[]) => unknown;
}

/** Imports a compiled module whose sources are not part of this TypeScript project. */
async function compiled<Module>(path: string): Promise<Module> {
  return (await import(root + path)) as Module;
}

type Bench = { readCommandLine(args: readonly string[]): unknown };
type Simulator = { readCommand(args: readonly string[], cores: number): { readonly kind: string; readonly message?: string } };

const bench = await compiled<Bench>('dist/bench/run/command-line.js');
const simulator = await compiled<Simulator>('packages/sim/dist/src/batch/command-line.js');

/** The long-running programs, keyed by their script names in package.json. */
export const longPrograms: ReadonlyMap<string, LongProgram> = new Map<string, LongProgram>([
  ['faults', { step: 'faults: killed brokers', read: (args) => chooseRows(readFaults(args).only) }],
  ['clients', { step: 'client matrix: a slice', read: (args) => chooseClients(readClients(args)) }],
  ['fuzz', { step: 'fuzz: every target', read: readFuzz }],
  ['mutants', { step: 'mutants: a sample', read: readMutants }],
  ['bench', { step: 'bench: micro and P1, short', read: (args) => bench.readCommandLine(args) }],
  ['sim', { step: 'simulator: seeds', short: /^--seed \d+( --trace)?$/, read: readSimulator }],
]);

function readSimulator(args: readonly string[]): void {
  const { kind, message } = simulator.readCommand(args, 1);
  if (kind === 'wrong') throw new Error(message);
}
