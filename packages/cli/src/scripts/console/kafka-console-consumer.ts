/**
 * `kafka-console-consumer`: prints records in the format of Kafka's DefaultMessageFormatter.
 *
 * As with Kafka's tool, the exit code is 0 after --timeout-ms, and after a broker has rejected a request. Unlike Kafka's tool, a
 * group does not commit a record that could not be deserialized or printed, and a null is never passed to a deserializer.
 */
import { errorMessageOf } from '@jackdaw/base';
import { KafkaError, type ConsumedRecord } from '@jackdaw/client';
import type { Context } from '../../command.ts';
import { printRecords } from '../../consume/print-records.ts';
import { CommandError, describeFailure, exitCodes, failureLines } from '../../failure.ts';
import { formatterProperties, kafkaWriter, terminalWriter, type RecordWriter } from '../../output/record-format.ts';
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
import { chooseSource } from './consumer-source.ts';
import { deserializerProperties, deserializersOf } from './deserializers.ts';
import { waitForCluster } from './wait-for-cluster.ts';

const renames: Renames = new Map([
  ['command-property', 'consumer-property'],
  ['command-config', 'consumer.config'],
  ['formatter-property', 'property'],
]);

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT (--topic NAME | --include REGEX) [OPTION…]',
  options: {
    'bootstrap-server': { takes: 'value', describe: "The cluster's bootstrap servers, as host:port,…" },
    topic: { takes: 'value', describe: 'The topic to read' },
    include: { takes: 'value', describe: 'Read all topics that match this regular expression', aliases: ['whitelist'] },
    'from-beginning': { takes: 'nothing', describe: 'Start at the earliest offset, unless the group has committed one' },
    group: { takes: 'value', describe: 'Consume as a member of this group, and commit offsets' },
    partition: { takes: 'value', describe: 'Read only this partition, without a group' },
    offset: { takes: 'value', describe: 'With --partition: a number, earliest or latest' },
    'max-messages': { takes: 'value', describe: 'Exit after this many records' },
    'timeout-ms': { takes: 'value', describe: 'Exit if no record arrives for this long' },
    'isolation-level': { takes: 'value', describe: 'read_uncommitted or read_committed' },
    'formatter-property': { takes: 'value', describe: `What to print, as name=value: ${formatterProperties.join(', ')}` },
    'formatter-config': { takes: 'value', describe: 'A file with formatter properties' },
    formatter: { takes: 'value', describe: "Only Kafka's DefaultMessageFormatter" },
    'key-deserializer': { takes: 'value', describe: "One of Kafka's built-in deserializers, for keys" },
    'value-deserializer': { takes: 'value', describe: "One of Kafka's built-in deserializers, for values" },
    'skip-message-on-error': { takes: 'nothing', describe: 'Report a record that cannot be deserialized, and continue' },
    'command-property': { takes: 'value', describe: 'A client property, as name=value' },
    'command-config': { takes: 'value', describe: 'A file with client properties' },
    ...deprecatedOptions(renames),
    'enable-systest-events': { alternative: "omit it; it serves only Kafka's system tests" },
    zookeeper: { alternative: "use --bootstrap-server with a broker's address; there is no ZooKeeper" },
  },
  connection: (args) => consoleConnection(args, renames, propertiesOfOptions(args, { 'isolation-level': 'isolation.level' })),
  hasGracefulShutdown: true,
  run: async (args, context) => {
    warnOfOperands(args, context);
    const { out, signal } = context;
    const config = new ClientConfig(context);
    const openSource = chooseSource(args, config, (text) => out.warn(text));
    const format = writerOf(args, context);
    const limits = limitsOf(args);
    printDeprecations(context, args, renames, 'Option');
    let count = 0;
    const write: RecordWriter = (record) => {
      count++;
      return format(record);
    };
    const defaults = { clientId: 'console-consumer', deadlineMs: config.durationMs('default.api.timeout.ms', 60_000) };
    await config.withClient(defaults, async (cluster) => {
      try {
        if (await waitForCluster(context, cluster, limits.timeoutMs)) {
          const source = await openSource(cluster);
          for (const warning of source.warnings) out.warn(warning);
          const printer = { write, matches: () => true };
          await printRecords(context, { source, printer, limits, whenWaiting: 'waiting for records; press Ctrl-C to stop' });
        }
        if (count < limits.maxMessages && !signal.aborted && out.failure === undefined)
          out.note(`no record arrived within the timeout of ${limits.timeoutMs} ms`);
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        out.errorLines(failureLines(describeFailure(error)));
      } finally {
        out.note(`Processed a total of ${count} messages`);
      }
    });
    return signal.aborted ? exitCodes.interrupted : exitCodes.done;
  },
};

function limitsOf(args: ScriptArgs): { maxMessages: number; timeoutMs: number; ends: undefined } {
  const [maxMessages = -1, timeoutMs = -1] = [args.integer('max-messages'), args.integer('timeout-ms')];
  return {
    maxMessages: maxMessages === -1 ? Infinity : maxMessages,
    timeoutMs: timeoutMs < 0 ? Infinity : timeoutMs,
    ends: undefined,
  };
}

function writerOf(args: ScriptArgs, context: Context): RecordWriter {
  expectDefaultClass(
    args,
    'formatter',
    ['org.apache.kafka.tools.consumer.DefaultMessageFormatter', 'kafka.tools.DefaultMessageFormatter'],
    'use --formatter-property, or `jackdaw consume` with --format; for committed offsets, use kafka-consumer-groups --describe',
  );
  const option = givenName(args, renames, 'formatter-property');
  const classes = propertiesOfOptions(args, {
    'key-deserializer': 'key.deserializer',
    'value-deserializer': 'value.deserializer',
  });
  const properties = mergeProperties(args.value('formatter-config'), [...classes, ...args.values(option)], `--${option}`);
  warnOfUnknown(context, properties.keys(), [...formatterProperties, ...deserializerProperties], `--${option}`);
  const isOn = (name: string): boolean =>
    (properties.get(name) ?? String(name === 'print.value')).trim().toLowerCase() === 'true';
  // Without any field, Kafka's tool omits the line separator too.
  if (!formatterProperties.some((name) => name.startsWith('print.') && isOn(name))) properties.set('line.separator', '');
  const plain = kafkaWriter(properties, deserializersOf(properties));
  const write = context.out.isTerminal ? terminalWriter(plain) : plain;
  return (record) => {
    try {
      // Kafka's tool drops the leader epoch before it formats a record.
      return write({ ...record, leaderEpoch: -1 });
    } catch (error) {
      if (!args.has('skip-message-on-error')) {
        const hint = 'choose another deserializer, or add --skip-message-on-error';
        throw new CommandError('DESERIALIZATION', describeProblem(record, error), { hint });
      }
      context.out.warn(`${describeProblem(record, error)}; skipping it`);
      return [];
    }
  };
}

function describeProblem({ topic, partition, offset }: ConsumedRecord, error: unknown): string {
  return `cannot deserialize the record at offset ${offset} of ${topic}-${partition}: ${errorMessageOf(error)}`;
}
