/**
 * `jackdaw consume`: prints records, either from given partitions and offsets or as a member of a consumer group or share
 * group.
 *
 * Runs until Ctrl-C, --max-messages, the end of the log (--exit, or a search), or --timeout-ms without a record.
 */
import {
  csvHeader,
  csvRowOf,
  listOffsets,
  listTopics,
  partitionKey,
  type Cluster,
  type ConsumedRecord,
  type TopicPartition,
} from '@jackdaw/client';
import { defineCommand, type Context } from '../command.ts';
import { filterOptions, latestOption, selectionOptions } from '../consume/filter-options.ts';
import { openLatest } from '../consume/latest-source.ts';
import { printRecords } from '../consume/print-records.ts';
import { openRanges } from '../consume/range-source.ts';
import { parseReadPlan } from '../consume/read-plan.ts';
import { RecordFilter } from '../consume/record-filter.ts';
import { openGroup, openPartitions, type RecordSource, type SourceOptions } from '../consume/record-source.ts';
import { openShare, shareChoiceOf } from '../consume/share-source.ts';
import { markedSource, openTransactionWarnings, withStatusWarnings } from '../consume/transaction-warnings.ts';
import { exitCodes, MissingName, UsageError } from '../failure.ts';
import { flag, integer, namesFrom, repeated, text } from '../input/options.ts';
import { watchTopics } from '../input/pin-topics.ts';
import { parseLong, parsePairs, parsePattern } from '../input/quantities.ts';
import { parseOffsetRanges } from '../input/offset-ranges.ts';
import { unescapeValues } from '../input/record-reader.ts';
import { unknownNames } from '../input/suggest.ts';
import {
  formatterProperties,
  formatterSeparators,
  formatWriter,
  jsonWriter,
  kafkaWriter,
  terminalWriter,
  type RecordWriter,
} from '../output/record-format.ts';
import { decoderOptions } from '../schema/decoder-options.ts';
import { SchemaDecoder } from '../schema/schema-decoder.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topics', { type: 'string', array: true, describe: 'Names' })
      .option('topic', repeated('Topic to read, as in kafka-console-consumer'))
      .option('include', text('include', 'Read all topics that match this regular expression'))
      .option('from-beginning', flag('Start at the earliest offset'))
      .option('offset', text('offset', 'start, end, N, +N, -N, @time, @time:@time; a time can be relative, as in @-1h'))
      .option('partition', { ...repeated('Read only this partition; can be repeated'), alias: 'p' })
      .option('group', { ...text('group', 'Consume as a member of this group'), alias: 'g' })
      .option('share', flag('Join the group as a share group'))
      .option('reject', flag('With --share: reject the records, so that they are not redelivered'))
      .option('release', flag('With --share: release the records, so that they are redelivered'))
      .option('max-messages', { ...integer('max-messages', 'Exit after this many records', { min: 1 }), alias: 'n' })
      .option('exit', { ...flag('Exit at the current end of the log'), alias: 'e' })
      .option('timeout-ms', integer('timeout-ms', 'Exit if no record arrives for this long', { min: 1 }, parseLong))
      .option('format', { ...text('format', 'json, csv, or a format string such as "%t[%p]@%o %k=%v"'), alias: 'f' })
      .options(selectionOptions)
      .option('latest', latestOption)
      .options(filterOptions)
      .option('range', repeated('Read only these offsets, such as 0:17-42,2:5, in timestamp order, and exit'))
      .option(
        'isolation-level',
        text('isolation-level', 'read_committed (default) or read_uncommitted; overrides isolation.level'),
      )
      .option('raw', flag('Print the stored bytes: do not decode schemas, or escape control characters on a terminal'))
      .options(decoderOptions)
      .option('formatter-property', { ...repeated('print.key=true, print.offset=true, key.separator=…'), alias: 'property' }),
  run: async (args, context) => {
    if (args.exit && args.group !== undefined)
      throw new UsageError('--exit cannot be combined with --group', 'use --timeout-ms with --group');
    const share = shareChoiceOf({ ...args });
    const names = namesFrom(args.topics, args.topic);
    if (names.length === 0 && args.include === undefined) throw new MissingName('topic');
    const requestedLevel = args['isolation-level'] ?? (args.latest ? undefined : configuredIsolationLevel(context.properties));
    const isolationLevel = requestedLevel ?? 'read_committed';
    if (isolationLevel !== 'read_uncommitted' && isolationLevel !== 'read_committed')
      throw new UsageError('--isolation-level must be read_uncommitted or read_committed');
    if (share !== null && requestedLevel !== undefined)
      context.out.warn('--share ignores isolation.level: set the group config share.isolation.level instead');
    const ranges = parseOffsetRanges(args);
    const warn = (message: string): void => context.out.warn(message);
    const { range, selection, endsAtMs, warnings } = parseReadPlan(args);
    const decoder = new SchemaDecoder(context, args);
    const filter = await RecordFilter.compile(args, selection, decoder, warn);
    const csv = args.format === 'csv' ? csvFormat(context) : null;
    for (const warning of warnings) warn(warning);
    const cluster = await context.connect({ withCodecs: true });
    const topics = await topicNames(cluster, names, args.include);
    const setup = { cluster, topics, range, isolationLevel, partitions: partitionNumbers(args.partition), warn } as const;
    const maxMessages = args['max-messages'] ?? Infinity;
    const open = async (): Promise<RecordSource> => {
      if (share !== null) {
        return openShare(cluster, { ...share, topics, maxMessages, warn });
      }
      return args.group === undefined ? openPartitions(setup, filter.prefilter) : openGroup(setup, args.group);
    };
    const stopsAtEnd = endsAtMs <= Date.now();
    const findReplaced = stopsAtEnd ? await watchTopics(cluster, topics) : null;
    const latest = args.latest ? await openLatest(setup, { decoder, filter, signal: context.signal }) : null;
    const opened = latest ?? (await (ranges === null ? open() : openRanges(setup, ranges)));
    const isMarking = share === null && isolationLevel === 'read_uncommitted';
    const stored = isMarking ? markedSource(cluster, opened) : opened;
    const source = filter.source(stored, { isDecoding: !args.raw, isCandidate: latest?.takeCurrent });
    for (const warning of source.warnings) context.out.warn(warning);
    const plain =
      csv?.write ?? recordWriter(context, { format: args.format, properties: args['formatter-property'] ?? [], decoder });
    const write = context.out.isTerminal ? terminalWriter(plain) : plain;
    const writeRecord = args.raw ? plain : (record: ConsumedRecord) => write(decoder.shown(record));
    const printer = {
      write:
        isMarking && csv === null && !isJsonFormat(context, args.format) ? withStatusWarnings(writeRecord, warn) : writeRecord,
      matches: filter.matches,
    };
    const findOpen = async (): Promise<string[]> =>
      share === null && !isMarking ? openTransactionWarnings(cluster, { topics, partitions: source.partitions, ranges }) : [];
    const isBounded = stopsAtEnd || ranges !== null;
    let openAtEnd = isBounded ? await findOpen() : [];
    const findEnds = async (): Promise<ReadonlyMap<string, number>> => {
      if (!isBounded) openAtEnd = await findOpen();
      return endOffsets(setup, source.partitions);
    };
    const limits = {
      maxMessages,
      timeoutMs: args['timeout-ms'] ?? Infinity,
      ends: source.ends ?? (stopsAtEnd ? await findEnds() : undefined),
      laterEnds: { atMs: endsAtMs, find: findEnds },
    };
    const whenWaiting = waitingText({ group: args.group, isFromEnd: range.start === 'latest' && ranges === null });
    if (csv !== null) context.out.raw(csv.header);
    const count = await printRecords(context, {
      source,
      printer,
      limits,
      whenWaiting,
      explainIdle: isBounded ? undefined : findOpen,
    });
    const isAtEnd = count < maxMessages && !context.signal.aborted && !context.outputClosed.aborted;
    const missing = isAtEnd ? (latest?.explainMissing() ?? null) : null;
    if (isAtEnd) for (const text of openAtEnd) warn(text);
    if (missing !== null) warn(missing);
    filter.reportTotals();
    if (context.out.format === 'kafka') context.out.note(`Processed a total of ${count} messages`);
    const replaced = context.signal.aborted ? undefined : await findReplaced?.();
    if (replaced !== undefined) {
      context.out.warn(`topic "${replaced}" was deleted or recreated during the export, which may mix old and new records`);
      return exitCodes.partial;
    }
    if (decoder.isIncomplete) return exitCodes.failed;
    if (latest !== null && context.signal.aborted) return exitCodes.interrupted;
    return filter.isIncomplete || missing !== null ? exitCodes.partial : exitCodes.done;
  },
});

export function waitingText({ group, isFromEnd }: { readonly group: string | undefined; readonly isFromEnd: boolean }): string {
  if (group !== undefined) return `waiting for records that group ${group} has not read yet`;
  return isFromEnd
    ? 'waiting for new records; use --from-beginning to include existing ones'
    : 'waiting for new records; use --exit to stop at the end of the log';
}

async function topicNames(cluster: Cluster, names: readonly string[], include: string | undefined): Promise<string[]> {
  if (include === undefined) return [...names];
  const pattern = parsePattern(include, '--include');
  const found = (await listTopics(cluster))
    .filter((topic) => !topic.isInternal && pattern.test(topic.name))
    .map((topic) => topic.name);
  if (found.length === 0 && names.length === 0) throw new UsageError(`--include: no topic matches ${include}`);
  return [...new Set([...names, ...found])];
}

function partitionNumbers(given: readonly string[] | undefined): number[] | undefined {
  return given
    ?.flatMap((list) => list.split(','))
    .map((number) => {
      if (!/^\d+$/.test(number)) throw new UsageError(`--partition: "${number}" is not a partition number`);
      return Number(number);
    });
}

function csvFormat({ out }: Context): { readonly header: string; readonly write: RecordWriter } {
  if (out.format === 'json' || out.format === 'ndjson')
    throw new UsageError(`--format csv cannot be combined with --output ${out.format}`, 'remove one of them');
  return { header: csvHeader, write: (record) => [csvRowOf(record)] };
}

interface WriterChoice {
  readonly format: string | undefined;
  readonly properties: readonly string[];
  readonly decoder: SchemaDecoder;
}

function recordWriter(context: Context, { format, properties, decoder }: WriterChoice): RecordWriter {
  if (isJsonFormat(context, format)) return jsonWriter(decoder.isJson);
  if (format !== undefined) return formatWriter(format);
  const given = parsePairs(properties, '--formatter-property');
  for (const warning of unknownNames(given.keys(), formatterProperties, '--formatter-property')) context.out.warn(warning);
  return kafkaWriter(unescapeValues(given, formatterSeparators));
}

function isJsonFormat({ out }: Context, format: string | undefined): boolean {
  return [format, out.format].some((name) => name === 'json' || name === 'ndjson');
}

function configuredIsolationLevel(properties: ReadonlyMap<string, string>): string | undefined {
  const configured = properties.get('isolation.level')?.trim() ?? '';
  if (configured === '') return undefined;
  const level = configured.toLowerCase();
  if (level === 'read_uncommitted' || level === 'read_committed') return level;
  throw new UsageError(`isolation.level is ${JSON.stringify(configured)}, but must be read_uncommitted or read_committed`);
}

/** With `read_committed`, a partition ends at its last stable offset. */
async function endOffsets(
  { cluster, isolationLevel }: Pick<SourceOptions, 'cluster' | 'isolationLevel'>,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  const found = await listOffsets(
    cluster,
    partitions.map((one) => ({ ...one, at: 'latest' as const })),
    { isolationLevel },
  );
  return new Map(found.map((one) => [partitionKey(one.topic, one.partition), one.offset]));
}
