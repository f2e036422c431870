/**
 * `jackdaw produce`: produces one record per line of standard input or a file, the same record --count times, or tombstones.
 */
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { skipJsonSpace } from '@jackdaw/base';
import { oldTimestampWarning, readRetentionConfigs, type Cluster, type RetentionConfigs } from '@jackdaw/client';
import type { CompressionName, Delivery, PartitionerName, ProducerOptions, ProducerRecord } from '@jackdaw/client';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { defineCommand, type Context } from '../command.ts';
import { CommandError, describeFailure, exitCodes, MissingName, UsageError, type ExitCode } from '../failure.ts';
import { expectTarget } from '../find-topic.ts';
import { duration, flag, integer, repeated, text } from '../input/options.ts';
import { jsonRecordParser, type JsonRecord } from '../input/json-records.ts';
import { keyFieldReader, type KeyOfValue } from '../input/key-field.ts';
import { lineBatches, openLines, withoutByteOrderMark } from '../input/lines.ts';
import { readerOptions, type ReaderOptions } from '../input/reader-options.ts';
import { lineParser, parseHeader } from '../input/record-reader.ts';
import { readTombstoneKeys, type TombstoneKey } from '../input/tombstone-keys.ts';
import { jsonText } from '../output/output.ts';
import { avroEncodingOption } from '../schema/decoder-options.ts';
import { registryOption } from '../schema/registry-client.ts';
import { SchemaDecoder } from '../schema/schema-decoder.ts';
import { schemaArguments, schemaEncoder, type Encode } from '../schema/schema-encoder.ts';
import { SendWindow } from '../send-window.ts';
import { openSink, type ProduceSink } from '../produce-sink.ts';
import { sizeOptions } from '../produce-sizes.ts';
import { planTombstones } from '../produce-tombstones.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topic', { type: 'string', describe: 'Name' })
      .option('topic', text('topic', 'Topic to write to, as in kafka-console-producer'))
      .option('key', { ...text('key', 'The key for all records'), alias: 'k' })
      .option('key-field', text('key-field', 'Take the key from this field of the JSON value, such as id or customer.id'))
      .option('value', text('value', 'Send this value instead of reading standard input'))
      .option('header', { ...repeated('A header for all records, as name:value'), alias: 'H' })
      .option('partition', {
        ...integer('partition', 'Write to this partition instead of partitioning by key', { min: 0 }),
        alias: 'p',
      })
      .option('partitioner', text('partitioner', 'Partition keys as this client does: java (default) or librdkafka'))
      .option('compression', {
        ...text('compression', 'none, gzip, snappy, lz4 or zstd'),
        alias: ['z', 'compression-codec'],
        default: 'none',
      })
      .option('acks', { ...text('acks', 'all, 1 or 0'), alias: 'request-required-acks', default: 'all' })
      .option('format', { ...text('format', 'json, or a line format such as "%k %v"'), alias: 'f' })
      .option('repartition', flag("With -f json: partition by key, instead of keeping each record's partition"))
      .option('key-separator', {
        ...text('key-separator', 'The separator between the key and the value on each line'),
        alias: 'K',
      })
      .option('null-marker', { ...text('null-marker', 'The text that represents null, for tombstones'), alias: 'Z' })
      .option('file', text('file', 'Read lines from this file'))
      .option('rate', integer('rate', 'The maximum number of records per second', { min: 1 }))
      .option('count', {
        ...integer('count', 'With --value or --tombstone: the number of records to send', { min: 1 }),
        alias: 'n',
      })
      .option('tombstone', flag('Delete --key, or the key on each line, in the partitions that hold it'))
      .option('linger', duration('linger', 'How long to wait for a batch to fill; default 5ms'))
      .option('transactional-id', text('transactional-id', 'Write all records in one transaction with this transactional id'))
      .option('sync', flag('Wait for each acknowledgement before sending the next record'))
      .option(
        'value-schema',
        text('value-schema', 'Serialize JSON values with this schema: latest, an id, a file or an inline schema'),
      )
      .option('key-schema', text('key-schema', 'Serialize JSON keys with this schema'))
      .option('value-message', text('value-message', 'The Protobuf message of the values; default the first in the file'))
      .option('key-message', text('key-message', 'The Protobuf message of the keys'))
      .option('schema-type', text('schema-type', 'avro, json or protobuf, if the type cannot be inferred from the schema'))
      .option('avro-json-encoding', avroEncodingOption)
      .option('schema-registry', registryOption)
      .option('reader-property', { ...repeated('parse.key=true, key.separator=…, null.marker=…'), alias: 'property' }),
  run: async (args, context) => {
    const topic = args.topic;
    if (topic === undefined) throw new MissingName('topic');
    expectFormatOptions(args);
    const reader = readerOptions(args);
    const fixedHeaders = (args.header ?? []).map(parseHeader);
    // A cancellation of a scheduled record is routed by its id, and needs no key.
    const isDeletingKeys = args.tombstone && !fixedHeaders.some(({ key }) => key === 'deliver-id');
    const isReadingKeys = isDeletingKeys && args.key === undefined;
    expectKeyOptions(args, reader, isReadingKeys);
    const partitioner = partitionerNamed(args.partitioner ?? 'java');
    const hasFixedValue = args.tombstone || args.value !== undefined;
    if (hasFixedValue && !isReadingKeys && args.file !== undefined)
      context.out.warn('--file is ignored with --value or --tombstone');
    if (args.tombstone && args.value !== undefined) context.out.warn('--value is ignored with --tombstone');
    if (!hasFixedValue && args.count !== undefined) context.out.warn('--count is ignored without --value or --tombstone');
    if (args.sync && Number(args.linger) > 0) context.out.warn('--linger is ignored with --sync, which sends each record alone');
    const cluster = await context.connect({ withCodecs: true });
    await expectTarget(cluster, { topic, partition: args.partition }, ({ partitions }) =>
      context.out.note(`topic "${topic}" was auto-created with ${partitions.length} partition(s)`),
    );
    const times = { lingerMs: args.sync ? 0 : Number(args.linger ?? 5), timeoutMs: context.timeoutMs };
    const options = producerOptions(args.compression ?? 'none', args.acks ?? 'all', times);
    const isOneRecord = hasFixedValue && !isReadingKeys && (args.count ?? 1) === 1;
    const sinkOptions = { ...options, partitioner, ...(await sizeOptions(cluster, topic, context.properties, isOneRecord)) };
    for (const warning of reader.warnings) context.out.warn(warning);
    const base = { topic, ...(args.partition === undefined ? {} : { partition: args.partition }) };
    const schemas = schemaArguments(args, reader.properties);
    const encode = await schemaEncoder(context, topic, schemas);
    const hasKeySchema = schemas['key-schema'] !== undefined;
    const keyOfValue = args['key-field'] === undefined ? null : keyFieldReader(args['key-field'], hasKeySchema);
    const send = async (source: Sending['source'], inspect?: Sending['inspect']): Promise<ExitCode> => {
      const producer = await openSink(cluster, sinkOptions, args['transactional-id']);
      return sendAll(context, producer, { source, inspect, topic, isSync: args.sync, rate: args.rate });
    };
    if (isDeletingKeys) {
      const toKey = (text: Uint8Array): TombstoneKey => ({
        text,
        encoded: hasKeySchema ? encode?.({ key: text, value: null, headers: fixedHeaders }).key : undefined,
      });
      const keys =
        args.key === undefined
          ? await readTombstoneKeys(openInput(context, args.file, 'key'), context.signal, keyOfValue, toKey)
          : [toKey(Buffer.from(args.key))];
      const plan = await planTombstones(context, cluster, {
        topic,
        keys,
        headers: fixedHeaders,
        decoder: new SchemaDecoder(context, { ...schemas, 'any-schema': false }),
        expectsSchemas: schemas['schema-registry'] !== 'off',
        partition: args.partition,
        hasPartitioner: args.partitioner !== undefined,
      });
      const exitCode = await send([repeatEach(base, plan.records, args.count ?? 1)]);
      if (exitCode !== exitCodes.done) return exitCode;
      if (context.out.isHumanReadable) for (const line of plan.report) context.out.note(line);
      return plan.isIncomplete ? exitCodes.partial : exitCode;
    }
    const keepsPartitions = !args.repartition && (args.partition ?? args.partitioner ?? args['key-field']) === undefined;
    const source = records(context, {
      base,
      encode,
      ...reader,
      partitionCount: keepsPartitions ? (await cluster.topic(topic)).partitions.length : null,
      file: args.file,
      fixedKey: args.key,
      keyOfValue,
      fixedHeaders,
      value: args.tombstone ? null : args.value,
      count: args.count,
    });
    return send(source, timestampWarner(context, cluster, topic));
  },
});

/** Rejects the options that the input format would ignore. */
function expectFormatOptions(args: Readonly<Record<string, unknown>>): void {
  const isGiven = (name: string): boolean => args[name] !== undefined && args[name] !== false;
  if (args['format'] === 'csv') {
    throw new UsageError(
      'CSV cannot be imported',
      'export with consume -f json --raw, and import with -f json; for lines of key,value use --key-separator ,',
    );
  }
  if (args['format'] !== 'json') {
    if (isGiven('repartition')) throw new UsageError('--repartition requires -f json');
    return;
  }
  const names = ['value', 'tombstone', 'count', 'key-separator', 'null-marker', 'reader-property'];
  const other = names.find(isGiven);
  if (other !== undefined) throw new UsageError(`--${other} cannot be combined with -f json, whose lines describe whole records`);
}

interface KeyArguments {
  readonly key: string | undefined;
  readonly 'key-field': string | undefined;
  readonly partition: number | undefined;
  readonly partitioner: string | undefined;
}

/** Rejects options that disagree about a record's key or its partition. */
function expectKeyOptions(args: KeyArguments, reader: ReaderOptions, isReadingKeys: boolean): void {
  if (args.partition !== undefined && args.partitioner !== undefined)
    throw new UsageError('--partitioner cannot be combined with --partition');
  const hasKeyInLine = reader.keySeparator !== undefined || reader.format?.includes('%k') === true;
  if (args['key-field'] !== undefined && (args.key !== undefined || hasKeyInLine))
    throw new UsageError('--key-field cannot be combined with --key, a key separator or %k, which also set the key');
  if (isReadingKeys && (reader.keySeparator ?? reader.format ?? reader.headers ?? reader.nullMarker) !== undefined)
    throw new UsageError('--tombstone reads one key per line, so it takes no separators or format', 'for JSON, use --key-field');
}

/** Also accepts the hashes' names, and those that librdkafka has for the two partitioners. */
function partitionerNamed(name: string): PartitionerName {
  if (['java', 'murmur2', 'murmur2_random'].includes(name)) return 'java';
  if (['librdkafka', 'crc32', 'consistent_random'].includes(name)) return 'librdkafka';
  throw new UsageError(`--partitioner: unknown partitioner "${name}"`, 'java (murmur2), or librdkafka (CRC-32)');
}

function producerOptions(compression: string, acks: string, times: { lingerMs: number; timeoutMs: number }): ProducerOptions {
  const names: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
  const codec = names.find((name) => name === compression);
  if (codec === undefined) throw new UsageError(`--compression: unknown codec "${compression}"`, `one of ${names.join(', ')}`);
  const level = new Map<string, -1 | 0 | 1>([
    ['all', -1],
    ['-1', -1],
    ['1', 1],
    ['0', 0],
  ]).get(acks);
  if (level === undefined) throw new UsageError(`--acks: invalid value "${acks}"`, 'one of all, 1, 0');
  return {
    acks: level,
    compression: codec,
    lingerMs: times.lingerMs,
    deliveryTimeoutMs: times.timeoutMs,
  };
}

/** The topic, and the partition from `--partition`. */
type Destination = Pick<ProducerRecord, 'topic' | 'partition'>;

interface Source extends ReaderOptions {
  readonly base: Destination;
  /** Serializes records with a schema. Null if the bytes are sent unchanged. */
  readonly encode: Encode | null;
  /** The topic's partition count, or null if the partitions in JSON lines are ignored. */
  readonly partitionCount: number | null;
  readonly file: string | undefined;
  readonly fixedKey: string | undefined;
  /** Set by `--key-field`. */
  readonly keyOfValue: KeyOfValue | null;
  readonly fixedHeaders: readonly { readonly key: string; readonly value: string }[];
  /** The fixed value for every record, or null for tombstones. Undefined if records are read from input lines. */
  readonly value: string | null | undefined;
  readonly count: number | undefined;
}

interface InputRecord {
  readonly record: ProducerRecord;
  /** Null for a record from --value or --tombstone. */
  readonly line: number | null;
}

const carriageReturn = 13;
/** The first byte of UTF-8's byte-order mark. */
const markStart = 0xef;

/** Lines that are probably not meant as they are read. Each kind is reported once, and the records are sent unchanged. */
const lineWarnings = [
  {
    applies: (line: Buffer, number: number): boolean => number === 1 && getBOMEncoding(line) !== null,
    text: 'starts with a byte-order mark, but plain lines are sent unchanged; to read the input as text, add -f %v',
  },
  {
    applies: (line: Buffer, number: number): boolean => number === 1 && getBOMEncoding(line) === null && line.includes(0),
    text: 'has a NUL byte, and is sent unchanged; if the input is text in UTF-16, convert it to UTF-8',
  },
  {
    applies: (line: Buffer): boolean => line.includes(carriageReturn),
    text: "has a carriage return, which does not end a record; if it should, pipe the input through tr '\\r' '\\n'",
  },
  {
    applies: (line: Buffer): boolean => line.length === 0,
    text: "is empty, and every such line becomes a record; to skip them, pipe the input through grep '[^[:space:]]'",
  },
  {
    applies: (line: Buffer): boolean => line.length > 0 && skipJsonSpace(line, 0) === line.length,
    text: "has only whitespace, and is not skipped; to skip such lines, pipe the input through grep '[^[:space:]]'",
  },
];

/** Yields the records of the lines that have arrived together. Each is parsed only after the one before it has been sent. */
async function* records(context: Context, source: Source): AsyncGenerator<Iterable<InputRecord>, void> {
  const { base, fixedHeaders } = source;
  const encode: Encode = source.encode ?? ((record) => record);
  if (source.value !== undefined) {
    const key = source.keyOfValue?.(source.value) ?? source.fixedKey ?? null;
    yield repeatEach(base, [encode({ headers: fixedHeaders, key, value: source.value })], source.count ?? 1);
    return;
  }
  const parse: (line: Buffer) => JsonRecord =
    source.format === 'json' ? jsonRecordParser(source.partitionCount) : lineParser(source);
  const input = openInput(context, source.file, 'record');
  const hasParts = (source.keySeparator ?? source.format ?? source.headers ?? source.encode ?? source.keyOfValue) !== null;
  let warnings = source.format === 'json' || (source.file === undefined && context.stdin.isTTY) ? [] : lineWarnings;
  let number = 0;
  const toRecord = (line: Buffer): ProducerRecord => {
    const { headers: headersInLine, key: keyInLine, value, partition = base.partition, timestamp } = parse(line);
    const key = source.keyOfValue?.(value) ?? source.fixedKey ?? keyInLine;
    const headers = headersInLine.length === 0 ? fixedHeaders : [...fixedHeaders, ...headersInLine];
    return encode({ topic: base.topic, partition, timestamp, headers, key, value });
  };
  function* recordsOf(lines: Iterable<Buffer>): Generator<InputRecord, void> {
    for (const bytes of lines) {
      number++;
      // Concatenated files have a byte-order mark on a later line too, where it would become part of a key.
      const line = hasParts && bytes[0] === markStart && getBOMEncoding(bytes) === 'utf-8' ? bytes.subarray(3) : bytes;
      // Skip empty lines, which often end a file, when lines must be parsed for a key, headers or JSON.
      if (source.format === 'json' ? skipJsonSpace(line, 0) === line.length : line.length === 0 && hasParts) continue;
      for (const warning of warnings) {
        if (!warning.applies(line, number)) continue;
        warnings = warnings.filter((other) => other !== warning);
        context.out.warn(`line ${number} ${warning.text}`);
      }
      yield { record: atLine(number, toRecord, line), line: number };
    }
  }
  for await (const lines of lineBatches(input, context.signal, hasParts ? withoutByteOrderMark : undefined))
    yield recordsOf(lines);
}

function* repeatEach(
  base: Destination,
  fixed: readonly Omit<ProducerRecord, 'topic'>[],
  count: number,
): Generator<InputRecord, void> {
  for (const record of fixed) {
    const input = { record: { ...base, ...record }, line: null };
    for (let i = 0; i < count; i++) yield input;
  }
}

function openInput({ stdin, out }: Context, file: string | undefined, content: 'record' | 'key'): Readable {
  if (file === undefined && stdin.isTTY) out.note(`type one ${content} per line; press Ctrl-D to finish`);
  return openLines(stdin, file);
}

/** Returns a check that warns once, before the first record that retention would delete. */
function timestampWarner({ out }: Context, cluster: Cluster, topic: string): Inspect {
  let configs: RetentionConfigs | undefined;
  let warning: string | null = null;
  const inspect: Inspect = (input) => {
    const { timestamp } = input.record;
    if (timestamp === undefined || warning !== null) return null;
    if (configs === undefined) return readConfigsFor(input);
    warning = oldTimestampWarning(topic, configs, timestamp, Date.now());
    if (warning !== null) out.warn(`line ${input.line}: ${warning}`);
    return null;
  };
  const readConfigsFor = async (input: InputRecord): Promise<void> => {
    configs = await readRetentionConfigs(cluster, topic);
    await inspect(input);
  };
  return inspect;
}

/** Thrown for an input line that cannot be parsed as a record. */
class BadLineError extends UsageError {
  readonly line: number;

  constructor(line: number, { message, hint }: UsageError) {
    super(`line ${line}: ${message}`, hint);
    this.line = line;
  }
}

function atLine<T>(number: number, parse: (line: Buffer) => T, line: Buffer): T {
  try {
    return parse(line);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new BadLineError(number, error);
  }
}

/** Examines a record before it is sent. Returns a promise only if it has to wait. */
type Inspect = (input: InputRecord) => Promise<void> | null;

interface Sending {
  readonly source: AsyncIterable<Iterable<InputRecord>> | Iterable<Iterable<InputRecord>>;
  readonly inspect: Inspect | undefined;
  readonly topic: string;
  readonly isSync: boolean;
  readonly rate: number | undefined;
}

async function sendAll(context: Context, producer: ProduceSink, sending: Sending): Promise<ExitCode> {
  const { source, inspect, topic, isSync, rate } = sending;
  const { out, signal } = context;
  const window = new SendWindow(producer, {
    ...(isSync && { maxRecords: 1 }),
    onDelivered: (delivery) => printDelivery(context, delivery),
    explain: (error, line) => explainDenial(explainSize(error, line), topic),
  });
  const startMs = performance.now();
  let lastLine: number | null = null;
  const sendSource = async (): Promise<void> => {
    for await (const inputs of source) {
      if (signal.aborted) return;
      for (const input of inputs) {
        const inspecting = inspect?.(input) ?? null;
        if (inspecting !== null) await inspecting;
        window.send(input.record, input.line);
        lastLine = input.line;
        if (window.isFull) await window.waitForRoom();
        // With -o json, each acknowledgement prints a line, and a slow reader must not make them pile up.
        if (out.isPending) await out.flush(signal);
        if (rate !== undefined) await keepRate(window.sent, rate, startMs);
        if (window.failure !== undefined || signal.aborted) return;
      }
    }
  };
  let badLine: BadLineError | undefined;
  let isInterrupted = false;
  try {
    await sendSource();
    isInterrupted = context.signal.aborted;
  } catch (error) {
    if (!(error instanceof BadLineError)) throw error;
    badLine = error;
  } finally {
    await producer.finish(badLine === undefined && !isInterrupted && window.failure === undefined);
  }
  if (producer.isTransactional && (badLine !== undefined || isInterrupted || window.failure !== undefined)) {
    throw aborted(badLine ?? window.failure);
  }
  if (window.delivered < window.sent && window.failure !== undefined) {
    if (window.delivered === 0) throw window.failure;
    throw partlySent(window, window.failure, lastLine);
  }
  if (badLine !== undefined) throw stoppedAt(badLine, window.delivered);
  const ending = isInterrupted ? ', and was interrupted' : '';
  if (context.out.isHumanReadable) context.out.note(`produced ${window.delivered} record(s) to ${topic}${ending}`);
  return isInterrupted ? exitCodes.interrupted : exitCodes.done;
}

/** Adds the line number to the error for a record that is too large. */
function explainSize(error: Error, line: number | null): Error {
  const { code, message, hint, exitCode } = describeFailure(error);
  if (line === null || code !== 'MESSAGE_TOO_LARGE') return error;
  return new CommandError(code, `line ${line}: ${message}`, { ...(hint !== undefined && { hint }), exitCode, cause: error });
}

/**
 * Names the topic that needs an ACL. A producer that may write to no topic is denied its producer id, with an error that only
 * mentions the cluster. A scheduled record also needs access to the topic that it will be delivered to.
 */
function explainDenial(error: Error, topic: string): Error {
  const { code, message } = describeFailure(error);
  if (code !== 'CLUSTER_AUTHORIZATION_FAILED' && code !== 'TOPIC_AUTHORIZATION_FAILED') return error;
  const target = message.endsWith('dead-letter topic') ? 'DEAD_LETTER_TOPIC' : /target topic (\S+)$/.exec(message)?.[1];
  const hint = `an administrator can allow it with: acl allow USER write --topic ${target ?? topic}`;
  const text = target === undefined ? `not authorized to write to topic "${topic}"` : message;
  return new CommandError(code, text, { hint, cause: error });
}

/** Builds the error for an aborted transaction. Nothing was committed, so the whole input can be sent again. */
function aborted(cause: Error | undefined): Error {
  const exitCode = cause === undefined ? exitCodes.interrupted : exitCodes.failed;
  const reason = cause === undefined ? 'interrupted' : cause.message;
  return new CommandError('ABORTED', `the transaction was aborted, so nothing was written: ${reason}`, { exitCode, cause });
}

/** Builds the error for a bad input line. If earlier records were written, the hint says where to resume to avoid duplicates. */
function stoppedAt(badLine: BadLineError, delivered: number): Error {
  if (delivered === 0) return badLine;
  return new CommandError('BAD_LINE', `${badLine.message}; the preceding ${delivered} record(s) were written`, {
    hint: `fix that line and resume from it (tail -n +${badLine.line}); starting over would duplicate the earlier ` + 'records',
    exitCode: exitCodes.partial,
  });
}

/** Builds the error for records that failed. Later ones were already on their way, so the hint says where the input stopped. */
function partlySent({ sent, delivered }: SendWindow, failure: Error, lastLine: number | null): Error {
  return new CommandError('PARTIAL', `${sent - delivered} of ${sent} record(s) were not acknowledged: ${failure.message}`, {
    ...(lastLine !== null && {
      hint: `the other records up to line ${lastLine} were written, and no later one was sent (tail -n +${lastLine + 1})`,
    }),
    exitCode: exitCodes.partial,
  });
}

function printDelivery(context: Context, delivery: Delivery): void {
  const { out } = context;
  if (out.format === 'json' || out.format === 'ndjson') out.line(jsonText(delivery));
  else if (out.isVerbose) out.note(`Produced to partition ${delivery.partition} at offset ${delivery.offset}`);
}

async function keepRate(sent: number, rate: number, startMs: number): Promise<void> {
  const aheadMs = startMs + (sent / rate) * 1000 - performance.now();
  if (aheadMs > 1) await sleep(aheadMs);
}
