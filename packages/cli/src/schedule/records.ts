/**
 * Parses scheduled record arguments in the PARTITION:OFFSET form that `schedule list` prints.
 */
import type { Argv } from 'yargs';
import type { GlobalArgs } from '../command.ts';
import { UsageError } from '../failure.ts';

interface RecordArgs extends GlobalArgs {
  readonly topic: string;
  readonly records: string[];
}

export interface NamedRecord {
  readonly partition: number;
  readonly offset: number;
}

export function withRecords(yargs: Argv<GlobalArgs>): Argv<RecordArgs> {
  return yargs
    .positional('topic', { type: 'string', demandOption: true, describe: 'The topic in which they wait' })
    .positional('records', { type: 'string', array: true, demandOption: true, describe: 'PARTITION:OFFSET of each' });
}

/** Parses PARTITION:OFFSET arguments, dropping duplicates. */
export function waitingRecords(words: readonly string[]): NamedRecord[] {
  return [...new Set(words.flatMap((word) => word.split(',')))].map((word) => {
    const [, partition, offset] = /^(\d{1,9}):(\d{1,15})$/.exec(word) ?? [];
    if (partition === undefined || offset === undefined) {
      throw new UsageError(`"${word}" names no record`, 'PARTITION:OFFSET, such as 0:15; `jackdaw schedule list` shows them');
    }
    return { partition: Number(partition), offset: Number(offset) };
  });
}
