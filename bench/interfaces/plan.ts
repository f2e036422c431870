/** Turns the command line into the sections of a run. A section measures some rows with one shape of input. */
import { parseArgs } from 'node:util';
import { BenchError } from '../run/bench-error.ts';
import { minRecordBytes, type Shape } from './orders.ts';
import type { Row } from './row.ts';
import { avroRows } from './rows/avro-rows.ts';
import { cliRows } from './rows/cli-rows.ts';
import { httpRows } from './rows/http-rows.ts';
import { queueRows } from './rows/queue-rows.ts';
import { storageRows } from './rows/storage-rows.ts';

export interface Section {
  readonly shape: Shape;
  readonly rows: readonly Row[];
  readonly warmUps: number;
  readonly rounds: number;
}

export interface Plan {
  readonly sections: readonly Section[];
  /** The directory of a second checkout to measure. */
  readonly checkout: string | undefined;
  readonly outputFile: string;
}

export const allRows: readonly Row[] = [...cliRows, ...avroRows, ...httpRows, ...storageRows, ...queueRows];

/** The rows whose cost depends on the size of the records and on the number of partitions, with one codec for all four. */
const shapeRows = [
  'produce-lines,produce-keyed,produce-zstd,consume-lines,consume-json,search,copy,avro',
  'gateway,console,backup,restore,tier,mirror',
].join();
/** The rows that must stream any amount in constant memory, and are fast enough for ten times the volume. */
const streamRows = 'produce-lines,consume-lines,consume-slow-pipe,copy,gateway-events';
/** The default limit on a batch is 1 MiB. */
const maxRecordBytes = 512 * 1_024;

export function readPlan(args: readonly string[]): Plan {
  const { values } = parseArgs({
    args: [...args],
    options: {
      only: { type: 'string' },
      'record-bytes': { type: 'string', default: '300' },
      partitions: { type: 'string', default: '6' },
      volume: { type: 'string', default: '1' },
      rounds: { type: 'string', default: '3' },
      matrix: { type: 'boolean', default: false },
      checkout: { type: 'string' },
      out: { type: 'string', default: 'tmp/interfaces.md' },
    },
  });
  const wholeNumber = (name: 'record-bytes' | 'partitions' | 'rounds', min: number, max: number): number => {
    const number = Number(values[name]);
    if (Number.isInteger(number) && number >= min && number <= max) return number;
    throw new BenchError(`--${name} ${values[name]}: it must be a whole number from ${min} to ${max}`);
  };
  const volume = Number(values.volume);
  if (!Number.isFinite(volume) || volume <= 0) throw new BenchError(`--volume ${values.volume}: it must be a number above 0`);
  const main: Section = {
    shape: {
      recordBytes: wholeNumber('record-bytes', minRecordBytes, maxRecordBytes),
      partitions: wholeNumber('partitions', 1, 1_000),
      volume,
    },
    rows: values.only === undefined ? allRows : selectRows(values.only),
    warmUps: 1,
    rounds: wholeNumber('rounds', 1, 100),
  };
  return { sections: values.matrix ? [main, ...variationsOf(main)] : [main], checkout: values.checkout, outputFile: values.out };
}

/** A word selects the row with that name. If there is none, it selects the rows whose names start with the word and a hyphen. */
function selectRows(list: string): Row[] {
  const selected = list.split(',').flatMap((word) => {
    const named = allRows.filter(({ name }) => name === word);
    const rows = named.length > 0 ? named : allRows.filter(({ name }) => name.startsWith(`${word}-`));
    if (rows.length > 0) return rows;
    throw new BenchError(`--only has no "${word}"`, `choose from ${allRows.map(({ name }) => name).join(', ')}`);
  });
  return allRows.filter((row) => selected.includes(row));
}

/** Varies one property of the shape at a time. The main section has warmed up the brokers, so these have no warm-up round. */
function variationsOf({ shape, rows, rounds }: Section): Section[] {
  const vary = (change: Partial<Shape>, list: string): Section => ({
    shape: { ...shape, ...change },
    rows: selectRows(list).filter((row) => rows.includes(row)),
    warmUps: 0,
    rounds: Math.ceil(rounds / 3),
  });
  // Half the volume keeps the whole matrix within 45 minutes.
  const volume = shape.volume / 2;
  return [
    ...[50, 1_024, 100 * 1_024].map((recordBytes) => vary({ recordBytes, volume }, shapeRows)),
    ...[1, 100].map((partitions) => vary({ partitions, volume }, shapeRows)),
    vary({ volume: shape.volume / 100 }, `${shapeRows},${streamRows}`),
    vary({ volume: shape.volume * 10 }, streamRows),
  ].filter((section) => section.rows.length > 0);
}
