/**
 * Parses scheduled record arguments in the PARTITION:OFFSET form that `schedule list` prints.
 */
import type { Cluster } from '@jackdaw/client';
import type { Argv } from 'yargs';
import { UsageError } from '../failure.ts';
import { selectPartitions } from '../find-topic.ts';
import type { GlobalArgs } from '../global-args.ts';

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
    .positional('topic', { type: 'string', demandOption: true, describe: 'The schedule or retry topic' })
    .positional('records', {
      type: 'string',
      array: true,
      demandOption: true,
      describe: 'The records, each as PARTITION:OFFSET',
    });
}

/** Parses PARTITION:OFFSET arguments, dropping duplicates. `listCommand` is the command that prints them. */
export function parseRecordArgs(args: readonly string[], listCommand = 'schedule list'): NamedRecord[] {
  return [...new Set(args.flatMap((arg) => arg.split(',')))].map((arg) => {
    const [, partition, offset] = /^(\d{1,9}):(\d{1,15})$/.exec(arg) ?? [];
    if (partition === undefined || offset === undefined) {
      throw new UsageError(
        `"${arg}" is not a valid record position`,
        `use PARTITION:OFFSET, such as 0:15; see \`jackdaw ${listCommand}\``,
      );
    }
    return { partition: Number(partition), offset: Number(offset) };
  });
}

/** Throws if the topic or a record's partition does not exist. The client would wait for it to appear. */
export async function expectPartitions(cluster: Cluster, topic: string, records: readonly NamedRecord[]): Promise<void> {
  await selectPartitions(cluster, `${topic}:${records.map(({ partition }) => partition).join(',')}`);
}
