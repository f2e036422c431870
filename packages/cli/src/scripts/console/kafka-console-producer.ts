/**
 * `kafka-console-producer`: produces one record per line of standard input.
 *
 * It differs from Kafka's tool in two ways that protect records. Bytes that are not UTF-8 are sent unchanged, where Kafka
 * replaces them. And if a record is not acknowledged, the exit code is 1 even without --sync.
 */
import { errorMessageOf } from '@jackdaw/base';
import { Producer, ScheduleRouter, type Cluster } from '@jackdaw/client';
import type { Context } from '../../command.ts';
import { CommandError, describeFailure, exitCodes, failureLines, UsageError } from '../../failure.ts';
import { lineBatches, openLines, withJavaLineEnds } from '../../input/lines.ts';
import { lineFormatOf, lineProperties } from '../../input/reader-options.ts';
import { lineParser, type LineRecord } from '../../input/record-reader.ts';
import { SendWindow } from '../../send-window.ts';
import { warnOfOperands } from '../option-rules.ts';
import type { ScriptArgs } from '../script-args.ts';
import type { KafkaScript } from '../script.ts';
import { ClientConfig } from './client-config.ts';
import {
  consoleConnection,
  deprecatedOptions,
  expectDefaultClass,
  givenName,
  mergeProperties,
  printDeprecations,
  propertiesOfOptions,
  warnOfUnknown,
  type Renames,
} from './console-args.ts';
import { producerOptionsOf, recordOverheadBytes, waitForTopic, type ScriptProducerOptions } from './producer-setup.ts';

const renames: Renames = new Map([
  ['command-property', 'producer-property'],
  ['command-config', 'producer.config'],
  ['reader-property', 'property'],
]);

/** The options that set a client property. A later one takes precedence. */
const propertyOptions = {
  'request-required-acks': 'acks',
  timeout: 'linger.ms',
  'batch-size': 'batch.size',
  'max-partition-memory-bytes': 'batch.size',
  'max-memory-bytes': 'buffer.memory',
  'max-block-ms': 'max.block.ms',
  'request-timeout-ms': 'request.timeout.ms',
  'retry-backoff-ms': 'retry.backoff.ms',
  'metadata-expiry-ms': 'metadata.max.age.ms',
};

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT --topic NAME [OPTION…]',
  options: {
    'bootstrap-server': { takes: 'value', describe: "The cluster's bootstrap servers, as host:port,…", aliases: ['broker-list'] },
    topic: { takes: 'value', describe: 'The topic to write to' },
    'reader-property': { takes: 'value', describe: `How to parse a line, as name=value: ${lineProperties.join(', ')}` },
    'reader-config': { takes: 'value', describe: 'A file with reader properties' },
    'line-reader': { takes: 'value', describe: "Only Kafka's LineMessageReader" },
    'command-property': { takes: 'value', describe: 'A client property, as name=value' },
    'command-config': { takes: 'value', describe: 'A file with client properties' },
    sync: { takes: 'nothing', describe: 'Wait for each acknowledgement, and stop at the first failure' },
    'compression-codec': { takes: 'optional', describe: 'none, gzip, snappy, lz4 or zstd; gzip without a value' },
    ...Object.fromEntries(
      Object.entries(propertyOptions).map(([option, name]) => [option, { takes: 'value', describe: `Sets ${name}` } as const]),
    ),
    ...deprecatedOptions(renames),
    'message-send-max-retries': { alternative: 'limit the retries by time, with --command-property delivery.timeout.ms=…' },
    'socket-buffer-size': { alternative: 'omit it; the operating system sizes the socket buffers' },
  },
  connection: (args) => {
    const codec = args.has('compression-codec') ? [`compression.type=${args.value('compression-codec') || 'gzip'}`] : [];
    return consoleConnection(args, renames, [...propertiesOfOptions(args, propertyOptions), ...codec]);
  },
  hasGracefulShutdown: true,
  run: async (args, context) => {
    warnOfOperands(args, context);
    const topic = args.required('topic');
    const parse = parserOf(args, context);
    printDeprecations(context, args, renames, 'Warning:');
    if (args.has('max-partition-memory-bytes')) {
      context.out.line(
        'Warning: --max-partition-memory-bytes is deprecated and will be removed in Apache Kafka 5.0. Use --batch-size instead.',
      );
    }
    const config = new ClientConfig(context);
    config.reject('transactional.id', 'use `jackdaw produce` with --transactional-id');
    const options = producerOptionsOf(config);
    const defaults = { clientId: 'console-producer', deadlineMs: config.durationMs('max.block.ms', 60_000) };
    await config.withClient(defaults, (cluster) =>
      sendLines(context, cluster, { topic, parse, options, isSync: args.has('sync') }),
    );
    return context.signal.aborted ? exitCodes.interrupted : exitCodes.done;
  },
};

function parserOf(args: ScriptArgs, context: Context): (line: Buffer) => LineRecord {
  expectDefaultClass(
    args,
    'line-reader',
    ['org.apache.kafka.tools.LineMessageReader', 'kafka.tools.ConsoleProducer$LineMessageReader'],
    'use --reader-property, or `jackdaw produce` with --format or --value-schema',
  );
  const option = givenName(args, renames, 'reader-property');
  const properties = mergeProperties(args.value('reader-config'), args.values(option), `--${option}`);
  warnOfUnknown(context, properties.keys(), lineProperties, `--${option}`);
  const format = lineFormatOf(properties);
  const separators = [format.keySeparator, ...Object.values<unknown>({ ...format.headers })];
  if (format.nullMarker !== undefined && separators.includes(format.nullMarker))
    throw new UsageError(`--${option}: null.marker "${format.nullMarker}" is also a separator`, 'choose another marker');
  try {
    return lineParser({ ...format, headers: format.headers && { ...format.headers, isSeparatorRegex: true } });
  } catch (error) {
    throw new UsageError(`--${option}: headers.separator: ${errorMessageOf(error)}`, 'escape special characters with \\');
  }
}

interface Sending {
  readonly topic: string;
  readonly parse: (line: Buffer) => LineRecord;
  readonly options: ScriptProducerOptions;
  readonly isSync: boolean;
}

async function sendLines(context: Context, cluster: Cluster, { topic, parse, options, isSync }: Sending): Promise<void> {
  const { out, stdin, signal } = context;
  const producer = new Producer(cluster, options);
  const router = new ScheduleRouter(cluster, producer);
  const prompt = (): void => (stdin.isTTY && out.isTerminal ? out.raw('>') : undefined);
  const window = new SendWindow(router, {
    maxRecords: isSync ? 1 : Math.ceil(options.bufferBytes / recordOverheadBytes),
    maxBytes: options.bufferBytes,
    onFailed: (error, line) => {
      const { code, message } = describeFailure(error);
      out.errorLines(failureLines({ code, message: `line ${line}: ${message}`, hint: undefined, exitCode: 1 }));
    },
  });
  const sendInput = async (): Promise<void> => {
    prompt();
    for await (const lines of lineBatches(openLines(stdin), signal, withJavaLineEnds)) {
      for (const line of lines) {
        const lineNumber = window.sent + 1;
        const { key, value, headers } = parseLine(parse, line, lineNumber);
        if (lineNumber === 1) await waitForTopic(context, cluster, topic);
        window.send({ topic, key, value, headers }, lineNumber);
        if (window.isFull) await Promise.all([window.waitForRoom(), producer.flush()]);
        if (isSync && window.failure !== undefined) return;
        prompt();
        if (signal.aborted) return;
      }
    }
  };
  try {
    await sendInput();
  } finally {
    await router.flush();
    await producer.close();
  }
  const { sent, delivered } = window;
  if (delivered < sent)
    throw new CommandError('NOT_ACKNOWLEDGED', `${sent - delivered} of ${sent} record(s) were not acknowledged`);
}

function parseLine(parse: Sending['parse'], line: Buffer, lineNumber: number): LineRecord {
  try {
    return parse(line);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const hint =
      'this line and the later ones were not sent; check the separators in --reader-property, or add ignore.error=true';
    throw new UsageError(`line ${lineNumber}: ${error.message}`, hint);
  }
}
