/** Parses the command line of `npm run fuzz`. */
import { parseArgs } from 'node:util';
import { targets } from './targets/table.ts';

const known = {
  target: { type: 'string', default: 'all' },
  executions: { type: 'string', default: '100000' },
  seed: { type: 'string', default: '1' },
  seconds: { type: 'string', default: '86400' },
  jobs: { type: 'string', default: '1' },
  list: { type: 'boolean', default: false },
  'save-corpus': { type: 'boolean', default: false },
  'no-save': { type: 'boolean', default: false },
  record: { type: 'boolean', default: false },
  ledger: { type: 'boolean', default: false },
  'full-cost': { type: 'boolean', default: false },
  quiet: { type: 'boolean', default: false },
} as const;

/** Throws for an unknown option or target. */
export function readOptions(args: readonly string[]) {
  const { values } = parseArgs({ args: [...args], options: known });
  return { ...values, targets: chosenTargets(values.target) };
}

function chosenTargets(text: string): readonly string[] {
  const names = targets.map(({ name }) => name);
  if (text === 'all') return names;
  const selectors = text.split(',');
  const chosen = names.filter((name) => selectors.some((selector) => name === selector || name.startsWith(`${selector}-`)));
  if (chosen.length > 0) return chosen;
  throw new Error(`no target ${text}; there are: ${names.join(', ')}`);
}
