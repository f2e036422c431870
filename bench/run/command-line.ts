/**
 * Parses the benchmark's command line.
 */
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { jackdaw, jackdawBaseline, jackdawPageCache } from '../cluster/jackdaw.ts';
import { kafka, kafkaFsync } from '../cluster/kafka.ts';
import type { Side } from '../cluster/side.ts';
import { headlineWorks } from '../rows/headline.ts';
import { largeClusters, partitionsPerTopic } from '../rows/p27-large-cluster.ts';
import { rowIds, works, worksFor } from '../rows/table.ts';
import { tailWorks } from '../rows/tail.ts';
import { BenchError } from './bench-error.ts';
import { fixedWarmUp, fullWarmUp, shortWarmUp, type WarmUpPlan } from './warm-up.ts';
import { isMeasuredOn, type Workload } from './workload.ts';

export const usage = `Jackdaw beside Apache Kafka, on this machine, by the same clients.

  npm run bench -- P1 P2 --peer kafka --rounds 3
  npm run bench -- headline              the tables of docs/reference/performance.md, beside Kafka; about 40 minutes
  npm run bench -- headline --from FILE  the same tables from the JSON of an earlier run, even an interrupted one
  npm run bench -- tail                  P26 beside Kafka: seven shapes in every round, the others once; about 100 minutes
  npm run bench -- micro                 hot functions, each against its limit
  npm run bench -- --quick               micro and P1 short, beside the last record of this class of machine; for CI
  npm run bench -- --list                the rows
  npm run bench -- report                writes results.md and the pictures anew from bench/results

ROW…             P1 to P27, load (latency against load), cores (one and two brokers), console, micro, or the name of a
                 work as --list has it; default: all
--peer kafka     measures Apache Kafka too (needs Java and Maven, fetches its jars once)
--peer kafka-fsync  the same with log.flush.interval.messages=1: as durable as Jackdaw
--peer DIR       measures another release of Jackdaw: its tree, built. --peer may be given more than once
--peer jackdaw   measures this checkout a second time, which shows the noise
--peer jackdaw:KEY=VALUE,…  or DIR:KEY=VALUE,…  the same with other broker settings
--sides A,B      which of Jackdaw's modes: jackdaw (fsync, as it ships), page-cache; default both
--rounds N       each side in turn, so many times; default 3
--scale X        multiplies amounts of work, where less still measures the same; default 1
--partitions A,B  the sizes of P27's clusters, in multiples of 10; default 1000,10000
--cold           warms clusters up with 0.05 GB instead of 10 or more: for a quick look, not for a comparison with the peer
--warm-up GB     warms clusters up with this much from the cheap client; 1 is enough to compare two builds of Jackdaw
--profile [DIR]  saves CPU and heap profiles of each of Jackdaw's brokers, and prints what they spent most on
--out FILE       where the JSON goes; default below tmp/bench
--record         keeps the JSON in bench/results, and writes results.md and the pictures
`;

const root = fileURLToPath(new URL('../../../', import.meta.url));
const outputDirectory = join(root, 'tmp', 'bench');

/** The named selections of workloads. By default, each compares Jackdaw as it ships with Kafka. */
const presets = new Map([
  ['headline', headlineWorks],
  ['tail', tailWorks],
]);

export interface Request {
  readonly mode: 'run' | 'headline' | 'quick' | 'list' | 'report' | 'help';
  /** The saved run that `headline` reports instead of measuring. */
  readonly from: string | undefined;
  readonly works: readonly Workload[];
  readonly hasMicro: boolean;
  readonly sides: readonly Side[];
  readonly rounds: number;
  readonly scale: number;
  readonly profileDirectory: string | undefined;
  readonly out: string;
  readonly isRecorded: boolean;
  readonly warmUp: WarmUpPlan;
  readonly command: string;
}

/** Throws a BenchError if the arguments are invalid. */
export function readCommandLine(argv: readonly string[]): Request {
  const { values, positionals } = parse(argv);
  const stamp = new Date().toISOString().replaceAll(/[:.]/g, '-').slice(0, 19);
  const isReport = positionals.length === 1 && positionals[0] === 'report';
  const isHeadline = positionals.includes('headline');
  const preset = positionals.find((name) => presets.has(name));
  if (preset !== undefined && positionals.length > 1) throw new BenchError(`${preset} cannot be combined with other rows`);
  if (!isHeadline && values.from !== undefined) throw new BenchError('--from needs headline');
  const selectors = isReport || preset !== undefined ? [] : positionals;
  const hasMicro = selectors.includes('micro');
  const chosen = new Set(selectors.filter((arg) => arg !== 'micro').flatMap(worksOf));
  const isAll = positionals.length === 0;
  const sides =
    preset !== undefined
      ? sidesOf(values.sides ?? jackdaw.id, values.peer ?? [kafka.id])
      : sidesOf(values.sides ?? 'jackdaw,page-cache', values.peer ?? []);
  for (const work of chosen) expectSideOf(work, sides);
  return {
    mode: values.help
      ? 'help'
      : values.list
        ? 'list'
        : isReport
          ? 'report'
          : isHeadline
            ? 'headline'
            : values.quick
              ? 'quick'
              : 'run',
    from: values.from,
    works: withSizes(presets.get(preset ?? '') ?? (isAll ? works : works.filter((work) => chosen.has(work))), values.partitions),
    hasMicro: isAll || hasMicro,
    sides,
    rounds: positive('rounds', values.rounds),
    scale: positive('scale', values.scale),
    profileDirectory: profileDirectoryOf(values.profile, values['profile-dir'], stamp),
    out: values.out ?? join(outputDirectory, `${stamp}.json`),
    isRecorded: values.record,
    warmUp: warmUpOf(values.cold, values['warm-up']) ?? fullWarmUp,
    command: `npm run bench --${argv.map((arg) => ` ${arg}`).join('')}`,
  };
}

function parse(argv: readonly string[]) {
  // --profile takes an optional value, which parseArgs does not support.
  const at = argv.indexOf('--profile');
  const next = at < 0 ? undefined : argv[at + 1];
  const hasDirectory = next !== undefined && next.includes('/');
  const args = hasDirectory ? argv.toSpliced(at + 1, 1, '--profile-dir', next) : [...argv];
  try {
    return parseArgs({
      args,
      allowPositionals: true,
      options: {
        peer: { type: 'string', multiple: true },
        sides: { type: 'string' },
        rounds: { type: 'string', default: '3' },
        scale: { type: 'string', default: '1' },
        partitions: { type: 'string' },
        profile: { type: 'boolean', default: false },
        'profile-dir': { type: 'string' },
        from: { type: 'string' },
        out: { type: 'string' },
        record: { type: 'boolean', default: false },
        quick: { type: 'boolean', default: false },
        cold: { type: 'boolean', default: false },
        'warm-up': { type: 'string' },
        list: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    });
  } catch (error) {
    throw new BenchError(error instanceof Error ? error.message : String(error), '--help shows what there is', { cause: error });
  }
}

function worksOf(arg: string): Workload[] {
  const found = worksFor(arg);
  if (found.length === 0)
    throw new BenchError(`there is no row "${arg}"`, `there are ${rowIds.join(', ')} and micro; --list shows them`);
  return found;
}

/** Applies `--partitions` to the workloads of P27. */
function withSizes(chosen: readonly Workload[], list: string | undefined): readonly Workload[] {
  if (list === undefined) return chosen;
  if (!chosen.some(({ rows }) => rows.includes('P27'))) throw new BenchError('--partitions needs P27');
  const sizes = list.split(',').map((text) => positive('partitions', text));
  const odd = sizes.find((size) => size % partitionsPerTopic !== 0);
  if (odd !== undefined) throw new BenchError(`--partitions takes multiples of ${partitionsPerTopic}, not ${odd}`);
  const sized = largeClusters([...new Set(sizes)]);
  return chosen.map((work) => sized.find(({ name }) => name === work.name) ?? work);
}

function expectSideOf(work: Workload, chosen: readonly Side[]): void {
  if (chosen.some((side) => isMeasuredOn(work, side))) return;
  const { name, sides } = work;
  throw new BenchError(`${name} is not measured on ${chosen.map(({ id }) => id).join(', ')}`, `it has ${sides.join(', ')}`);
}

function sidesOf(text: string, peers: readonly string[]): Side[] {
  const known = [jackdaw, jackdawPageCache];
  const chosen = text.split(',').map((id) => {
    const side = known.find((one) => one.id === id);
    if (side === undefined)
      throw new BenchError(`there is no side "${id}"`, `there are ${known.map((one) => one.id).join(', ')}`);
    return side;
  });
  const sides = [...chosen, ...peers.map(peerOf)];
  const twice = sides.find(({ id }, at) => sides.findIndex((other) => other.id === id) < at);
  if (twice !== undefined) throw new BenchError(`the side "${twice.id}" is named twice`, 'a run has one column for each');
  return sides;
}

function peerOf(peer: string): Side {
  const named = [kafka, kafkaFsync].find(({ id }) => id === peer);
  if (named !== undefined) return named;
  const [checkout = '', ...rest] = peer.split(':');
  if (checkout !== jackdaw.id && !checkout.includes('/')) {
    const hint = `there is ${kafka.id}, ${kafkaFsync.id}, ${jackdaw.id}, or the directory of a release`;
    throw new BenchError(`there is no peer "${peer}"`, hint);
  }
  // A value may be a list, so a comma separates two settings only if a key follows it.
  const overrides = rest.length === 0 ? [] : rest.join(':').split(/,(?=[\w.]+=)/);
  const malformed = overrides.find((setting) => !/^[\w.]+=/.test(setting));
  if (malformed !== undefined) throw new BenchError(`"${malformed}" is not a setting`, `write --peer ${checkout}:KEY=VALUE`);
  return jackdawBaseline(checkout === jackdaw.id ? null : resolve(checkout), overrides);
}

/** Returns undefined if the command line leaves the warm-up to the default. */
function warmUpOf(isCold: boolean, gigabytes: string | undefined): WarmUpPlan | undefined {
  if (gigabytes === undefined) return isCold ? shortWarmUp : undefined;
  if (isCold) throw new BenchError('--cold and --warm-up exclude each other');
  return fixedWarmUp(positive('warm-up', gigabytes));
}

function positive(name: string, text: string): number {
  const value = Number(text);
  if (!(value > 0)) throw new BenchError(`--${name} takes a positive number, not "${text}"`);
  return value;
}

function profileDirectoryOf(isOn: boolean, directory: string | undefined, stamp: string): string | undefined {
  if (directory !== undefined) return directory;
  return isOn ? join(outputDirectory, `profiles-${stamp}`) : undefined;
}
