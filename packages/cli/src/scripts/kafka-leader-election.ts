/**
 * `kafka-leader-election`: runs preferred or unclean leader elections. Like Kafka's tool, it asks for no confirmation.
 */
import { errorMessageOf } from '@jackdaw/base';
import { electLeaders, type TopicPartition } from '@jackdaw/client';
import { ErrorCode, int32Max } from '@jackdaw/protocol';
import { readFileSync } from 'node:fs';
import { CommandError, UsageError } from '../failure.ts';
import { validText } from '../input/valid-text.ts';
import { parseInteger } from '../input/quantities.ts';
import { isId, isRecord } from '../moves/plan-file.ts';
import { adminConnection, connectionOptions } from './connection-options.ts';
import { javaExceptionText } from './groups/group-errors.ts';
import { distinctPartitions, inPartitionHashOrder } from './groups/group-selection.ts';
import { expectOneAction, expectWith, expectWithout, warnOfOperands } from './option-rules.ts';
import type { ScriptArgs } from './script-args.ts';
import type { KafkaScript } from './script.ts';

const exampleFile = '{"partitions":[{"topic":"orders","partition":0}]}';

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --election-type TYPE --all-topic-partitions | --topic NAME --partition N',
  options: {
    ...connectionOptions,
    'admin.config': { takes: 'value', describe: 'The old name of --command-config' },
    'election-type': { takes: 'value', describe: 'preferred, or unclean, which can lose acknowledged records' },
    'all-topic-partitions': { takes: 'nothing', describe: 'Elect a leader for every partition that needs one' },
    topic: { takes: 'value', describe: 'The topic of one partition' },
    partition: { takes: 'value', describe: 'The number of that partition' },
    'path-to-json-file': { takes: 'value', describe: `A file such as ${exampleFile}` },
  },
  connection: (args) => {
    expectWithout(args, 'admin.config', ['command-config']);
    return { ...adminConnection(args), 'command-config': args.value('command-config') ?? args.value('admin.config') };
  },
  run: async (args, context) => {
    warnOfOperands(args, context);
    const { out } = context;
    const type = args.required('election-type').toLowerCase();
    if (type !== 'preferred' && type !== 'unclean')
      throw new UsageError(`--election-type: "${type}" is not an election type`, 'use preferred or unclean');
    const partitions = partitionsOf(args);
    if (args.has('admin.config'))
      out.line(
        'Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead.',
      );
    const outcomes = await electLeaders(await context.connect(), type, partitions);
    const namesWith = (code: ErrorCode | undefined): string =>
      inPartitionHashOrder(outcomes.filter(({ error }) => error?.code === code))
        .map(({ name }) => name)
        .join(', ');
    const election = `leader election (${type.toUpperCase()})`;
    const [elected, unchanged] = [namesWith(undefined), namesWith(ErrorCode.ELECTION_NOT_NEEDED)];
    if (elected !== '') out.line(`Successfully completed ${election} for partitions ${elected}`);
    if (unchanged !== '') out.line(`Valid replica already elected for partitions ${unchanged}`);
    const failed = outcomes.flatMap(({ error, ...outcome }) =>
      error === undefined || error.code === ErrorCode.ELECTION_NOT_NEEDED ? [] : [{ ...outcome, error }],
    );
    for (const { name, error } of inPartitionHashOrder(failed))
      out.line(`Error completing ${election} for partition: ${name}: ${javaExceptionText(error, error.message)}`);
    if (failed.length > 0) throw new CommandError('NOT_ELECTED', `${failed.length} replica(s) could not be elected`);
  },
};

/** Returns null for all partitions. */
function partitionsOf(args: ScriptArgs): TopicPartition[] | null {
  const option = expectOneAction(args, ['topic', 'all-topic-partitions', 'path-to-json-file']);
  expectWith(args, 'partition', ['topic']);
  if (option === 'all-topic-partitions') return null;
  if (option === 'path-to-json-file') return readPartitions(args.required(option));
  const partition = parseInteger(args.required('partition'), '--partition', { min: 0, max: int32Max });
  return [{ topic: args.required('topic'), partition }];
}

function readPartitions(file: string): TopicPartition[] {
  const text = validText(readFileSync(file), file);
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${file} is not valid JSON: ${errorMessageOf(error)}`, exampleFile);
  }
  const partitions = isRecord(json) ? json['partitions'] : undefined;
  if (!Array.isArray(partitions) || !partitions.every(isTopicPartition))
    throw new UsageError(`${file} must list partitions, each with a topic and a partition number`, exampleFile);
  if (distinctPartitions(partitions).length < partitions.length) throw new UsageError(`${file} lists a partition twice`);
  return partitions;
}

function isTopicPartition(entry: unknown): entry is TopicPartition {
  return isRecord(entry) && typeof entry['topic'] === 'string' && isId(entry['partition']) && entry['partition'] <= int32Max;
}
