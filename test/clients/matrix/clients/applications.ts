/** Applications built on Kafka clients, such as Streams and Connect. Each is tested with its typical use case. */
import { fileURLToPath } from 'node:url';
import type { Client, Command } from '../client.ts';
import { connectLibraries, javaDriver, javaRuntime } from './java.ts';

/** A long timeout, because these drivers start one or more JVMs before their first feature completes. */
const timeoutMs = 240_000;

export const streams: Client = {
  name: 'streams',
  title: 'Kafka Streams',
  silenceTimeoutMs: timeoutMs,
  features: [
    { name: 'count', title: 'word count', meaning: 'counts words at least once, in a store with a changelog' },
    { name: 'restart', title: 'restart', meaning: 'continues with its counts after a restart without its local files' },
  ],
  install: (version) => {
    const artifacts = [`org.apache.kafka:kafka-streams:${version}`];
    return javaDriver({ name: `kafka-streams-${version}`, artifacts, driver: 'Streams' });
  },
  versions: [
    { version: '2.8.2', year: 2021 },
    { version: '3.7.2', year: 2024 },
    { version: '4.4.0', year: 2026 },
  ],
};

export const connect: Client = {
  name: 'connect',
  title: 'Kafka Connect',
  // The exactly-once source test starts a worker three times.
  silenceTimeoutMs: 2 * timeoutMs,
  features: [
    { name: 'source', title: 'file source', meaning: 'a distributed worker starts, and a file source is created over REST' },
    { name: 'sink', title: 'file sink', meaning: 'a file sink writes the lines' },
    {
      name: 'restart',
      title: 'restart',
      meaning: 'after a worker was killed, source and sink continue where they were, without duplicates',
    },
    {
      name: 'exactly-once',
      title: 'exactly-once source',
      meaning: 'a transactional file source whose worker is killed twice writes every line once, in order',
    },
  ],
  install: (version) => withConnect(version, '../drivers/connect.js'),
  versions: [
    { version: '3.7.2', year: 2024 },
    { version: '4.3.1', year: 2026 },
    { version: '4.4.0', year: 2026 },
  ],
};

export const mirrorMaker: Client = {
  name: 'mirror-maker',
  title: 'MirrorMaker 2',
  silenceTimeoutMs: timeoutMs,
  features: [
    { name: 'mirror', title: 'records', meaning: 'a topic is copied to a second cluster' },
    { name: 'group-offsets', title: 'offsets of groups', meaning: 'what a group committed is committed there as well' },
    { name: 'restart', title: 'restart', meaning: 'continues after it was killed' },
  ],
  install: (version) => withConnect(version, '../drivers/mirror.js'),
  versions: [
    { version: '3.7.2', year: 2024 },
    { version: '4.3.1', year: 2026 },
    { version: '4.4.0', year: 2026, isInSlice: true },
  ],
};

export const spring: Client = {
  name: 'spring',
  title: 'Spring Kafka',
  silenceTimeoutMs: timeoutMs,
  features: [
    {
      name: 'listener',
      title: 'listener',
      meaning: 'a template sends records, and a listener with two threads receives them all',
    },
    { name: 'retry', title: 'retry', meaning: 'a record whose listener fails is delivered again' },
  ],
  install: (version) => {
    const artifacts = [`org.springframework.kafka:spring-kafka:${version}`];
    return javaDriver({ name: `spring-kafka-${version}`, artifacts, driver: 'Spring' });
  },
  versions: [
    { version: '2.9.13', year: 2023 },
    { version: '3.1.2', year: 2024 },
    { version: '4.0.9', year: 2026 },
    { version: '4.2.1', year: 2026 },
  ],
};

/** The JDK internals that Spark and Flink access, which Java encapsulates by default. */
const opened = ['lang', 'lang.invoke', 'lang.reflect', 'io', 'net', 'nio', 'util', 'util.concurrent', 'util.concurrent.atomic']
  .map((name) => `java.${name}`)
  .concat('sun.nio.ch', 'sun.nio.cs', 'sun.security.action', 'sun.util.calendar')
  .map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`);

export const spark: Client = {
  name: 'spark',
  title: 'Spark Structured Streaming',
  silenceTimeoutMs: timeoutMs,
  features: [
    { name: 'copy', title: 'stream', meaning: 'a query copies one topic into another' },
    { name: 'restart', title: 'restart', meaning: 'continues from its checkpoint' },
    { name: 'table', title: 'batch', meaning: 'a topic is read as a table' },
  ],
  install: (version) => {
    const scala = version.startsWith('3.') ? '2.12' : '2.13';
    const artifacts = ['spark-sql', 'spark-sql-kafka-0-10'].map((name) => `org.apache.spark:${name}_${scala}:${version}`);
    // The Hadoop of these versions calls Subject.getSubject, which throws on Java 25.
    const needsJava17 = /^(3|4\.0)\./.test(version);
    return javaDriver({ name: `spark-${version}`, artifacts, driver: 'Spark', flags: opened, needsJava17 });
  },
  versions: [
    { version: '3.5.10', year: 2023 },
    { version: '4.0.5', year: 2025 },
    { version: '4.3.0', year: 2026 },
  ],
};

/** The Kafka connector version for each Flink version. Each connector release targets one Flink series. */
const flinkConnectors = new Map([
  ['1.20.5', '3.4.0-1.20'],
  ['2.0.2', '4.0.1-2.0'],
  ['2.2.1', '5.0.0-2.2'],
]);

export const flink: Client = {
  name: 'flink',
  title: 'Flink: KafkaSource and KafkaSink',
  silenceTimeoutMs: timeoutMs,
  features: [
    { name: 'copy', title: 'job', meaning: 'a job copies one topic into another, at least once' },
    { name: 'restart', title: 'restart', meaning: 'a new job continues from the offsets committed by checkpoints' },
    {
      name: 'exactly-once',
      title: 'exactly-once sink',
      meaning: 'a job that fails and continues from its checkpoint writes every record once, in transactions',
    },
  ],
  install: (version) => {
    const own = ['flink-streaming-java', 'flink-clients', 'flink-connector-base'].map(
      (name) => `org.apache.flink:${name}:${version}`,
    );
    const artifacts = [...own, `org.apache.flink:flink-connector-kafka:${flinkConnectors.get(version) ?? version}`];
    return javaDriver({ name: `flink-${version}`, artifacts, driver: 'Flink', flags: opened });
  },
  versions: [
    { version: '1.20.5', year: 2024 },
    { version: '2.0.2', year: 2025 },
    { version: '2.2.1', year: 2026 },
  ],
};

async function withConnect(version: string, driver: string): Promise<Command> {
  const libs = await connectLibraries(version);
  const program = fileURLToPath(new URL(driver, import.meta.url));
  return { file: process.execPath, args: [program], env: { CLIENT_LIBS: libs }, runtime: javaRuntime() };
}
