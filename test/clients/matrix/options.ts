/** Parses the command line of `npm run clients`. */
import { parseArgs } from 'node:util';

export interface ProgramOptions {
  readonly isHelp: boolean;
  readonly isListing: boolean;
  readonly isOnlyPage: boolean;
  readonly only: readonly string[];
  readonly versions: readonly string[];
  readonly features: readonly string[];
  readonly isQuick: boolean;
  readonly isSlice: boolean;
  readonly isSecure: boolean;
  /** No further client is started after this much time. */
  readonly budgetMs: number;
  readonly jobs: number;
  /** Whether the results are saved to docs/start/clients.md. False for quick runs and for other clusters. */
  readonly isSaved: boolean;
}

export const usage = `npm run clients -- [options]
  --list               clients and versions, and nothing else
  --page               writes docs/start/clients.md and docs/internals/client-matrix.md from the stored results
  --only NAME,…        these clients
  --versions 3.7.2,…   these versions
  --features NAME,…    these features; on the page the others stay as they are
  --quick              only what most programs do: records, headers, groups; the page stays as it is
  --slice              old and new of each family, as CI runs it; the page stays as it is
  --secure             at a cluster whose clients log in over TLS; the page stays as it is
  --minutes N          after so long no further client is begun, and the rest is named as skipped
  --jobs 2             so many clients at a time
BOOTSTRAP=HOST:PORT,…  a running cluster to try in place of one started here; the page stays as it is

Exit codes: 0 everything worked, 1 something failed, 77 nothing could be run here.`;

export function readOptions(args: readonly string[]): ProgramOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      help: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      page: { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      versions: { type: 'string', default: '' },
      features: { type: 'string', default: '' },
      quick: { type: 'boolean', default: false },
      slice: { type: 'boolean', default: false },
      secure: { type: 'boolean', default: false },
      minutes: { type: 'string', default: '600' },
      jobs: { type: 'string', default: '2' },
    },
  });
  const isPart = values.quick || values.slice || values.secure;
  return {
    isHelp: values.help,
    isListing: values.list,
    isOnlyPage: values.page,
    only: splitList(values.only),
    versions: splitList(values.versions),
    features: splitList(values.features),
    isQuick: values.quick,
    isSlice: values.slice,
    isSecure: values.secure,
    budgetMs: wholeNumber('minutes', values.minutes) * 60_000,
    jobs: wholeNumber('jobs', values.jobs),
    isSaved: !isPart && process.env['BOOTSTRAP'] === undefined,
  };
}

const splitList = (text: string): string[] => text.split(',').filter((item) => item !== '');

function wholeNumber(name: string, text: string): number {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < 1)
    throw new RangeError(`--${name} ${text}: it must be a whole number, 1 or more`);
  return number;
}
