/**
 * The libraries of the failover measurement: the newest version of each one in the client matrix, and NestJS.
 *
 * An application's program takes the bootstrap servers, a topic, a group, the library's name, and `producer` or `consumer`. It
 * uses default settings, and no error handling beyond what the library's README shows. A producer sends each line of its
 * standard input as a record's key and value, and prints `sent ID` or `failed ID ERROR`. A consumer prints
 * `record PARTITION OFFSET ID`.
 */
import { fileURLToPath } from 'node:url';
import { expectDefined } from '@jackdaw/base';
import { withDriver, withJava, type Library as Installable } from '../live-reset/consumers.ts';
import type { Client, Command } from '../matrix/client.ts';
import { franz, installGoApplication, kafkaGo, sarama } from '../matrix/clients/go.ts';
import { java } from '../matrix/clients/java.ts';
import { confluentJavascript, installNest, kafkajs, nodeRdkafka, platformatic } from '../matrix/clients/node.ts';
import { aiokafka, confluent, kafkaPython } from '../matrix/clients/python.ts';
import { rdkafka } from '../matrix/clients/rust.ts';

export interface Library {
  /** The identifier used by `--only`, by the programs and in the results. */
  readonly name: string;
  readonly title: string;
  readonly install: () => Promise<Command>;
  /** The longer of the library's default heartbeat interval and fetch wait. */
  readonly longestWaitMs: number;
  /** If set, each call to send gets this many records, as one line with spaces between their ids. */
  readonly recordsPerSend?: number;
}

const nestVersion = '12.9.0';
const withNode = withDriver(fileURLToPath(new URL('../matrix/drivers/application.js', import.meta.url)));
const withPython = withDriver('application.py');

function newest(client: Client, install: Installable['install'], longestWaitMs: number): Library {
  const { version } = expectDefined(client.versions.at(-1), 'every client has a version');
  const title = `${client.title.replace(/,.*/, '')} ${version}`;
  return { name: client.name, title, install: () => install(client, version), longestWaitMs };
}

const plainKafkajs = newest(kafkajs, withNode, 5_000);
const plainPlatformatic = newest(platformatic, withNode, 5_000);
const plainKafkaGo = newest(kafkaGo, installGoApplication, 10_000);

export const libraries: readonly Library[] = [
  plainKafkajs,
  { ...plainKafkajs, name: 'kafkajs-batches', title: 'kafkajs, several partitions in each `send`', recordsPerSend: 6 },
  { ...plainKafkajs, name: 'kafkajs-threshold', title: 'kafkajs, with `autoCommitThreshold: 1`' },
  { name: 'nestjs', title: `NestJS ${nestVersion}, on kafkajs`, install: () => installNest(nestVersion), longestWaitMs: 5_000 },
  plainPlatformatic,
  { ...plainPlatformatic, name: 'platformatic-loop', title: '@platformatic/kafka, with the recommended loop' },
  newest(confluentJavascript, withNode, 3_000),
  newest(nodeRdkafka, withNode, 3_000),
  newest(java, withJava('org.apache.kafka', 'kafka-clients', 'Application'), 3_000),
  newest(confluent, withPython, 3_000),
  newest(kafkaPython, withPython, 3_000),
  newest(aiokafka, withPython, 3_000),
  newest(franz, installGoApplication, 5_000),
  newest(sarama, installGoApplication, 3_000),
  plainKafkaGo,
  { ...plainKafkaGo, name: 'kafka-go-tuned', title: 'kafka-go, with the recommended settings' },
  newest(rdkafka, withDriver('application'), 3_000),
];
