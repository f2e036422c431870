/**
 * The consumers that the live reset checker runs: the newest version of every library in the client matrix, with each kind of
 * membership that it offers.
 *
 * A consumer program takes the bootstrap servers, a topic, a group, the library's name, and settings as `key=value`. It prints
 * `record PARTITION OFFSET` and then works for 20 ms, and prints `event TEXT` for each error or callback that an application
 * would see. It crashes on a record whose value is `poison`.
 */
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Client, Command } from '../matrix/client.ts';
import { spring } from '../matrix/clients/applications.ts';
import { franz, installGoBusy, kafkaGo, sarama } from '../matrix/clients/go.ts';
import { java, javaDriver } from '../matrix/clients/java.ts';
import { confluentJavascript, kafkajs, nodeRdkafka, platformatic } from '../matrix/clients/node.ts';
import { aiokafka, confluent, kafkaPython } from '../matrix/clients/python.ts';
import { rdkafka } from '../matrix/clients/rust.ts';

export interface Library {
  readonly client: Client;
  readonly install: (client: Client, version: string) => Promise<Command>;
  /** The settings of each kind of consumer, by the suffix of its name. `MEMBER` stands for the member's number. */
  readonly kinds?: Readonly<Record<string, readonly string[]>>;
}

const nodeDriver = fileURLToPath(new URL('../matrix/drivers/busy.js', import.meta.url));
const kip848 = ['group.protocol=consumer'];
const staticMember = ['group.instance.id=member-MEMBER'];
const manualCommits = ['enable.auto.commit=false'];
const librdkafkaKinds = { cooperative: ['partition.assignment.strategy=cooperative-sticky'], 848: kip848, static: staticMember };
const javaKinds = {
  cooperative: ['partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor'],
  848: kip848,
  static: staticMember,
  'static-848': [...staticMember, ...kip848],
  'commit-sync': manualCommits,
  'commit-sync-848': [...manualCommits, ...kip848],
  transactional: [...manualCommits, 'isolation.level=read_committed'],
};

/** Installs the client as the matrix does, and replaces the matrix's driver with a file beside it. */
export const withDriver =
  (name: string): Library['install'] =>
  async (client, version) => {
    const command = await client.install(version);
    const driver = command.args.at(-1);
    if (driver === undefined) return { ...command, file: join(dirname(command.file), name) };
    return { ...command, args: command.args.with(-1, resolve(dirname(driver), name)) };
  };

export const withJava =
  (group: string, artifact: string, driver: string): Library['install'] =>
  (_client, version) =>
    javaDriver({ name: `${artifact}-${version}`, artifacts: [`${group}:${artifact}:${version}`], driver });

export const libraries: readonly Library[] = [
  { client: java, install: withJava('org.apache.kafka', 'kafka-clients', 'Busy'), kinds: javaKinds },
  { client: spring, install: withJava('org.springframework.kafka', 'spring-kafka', 'BusySpring') },
  { client: confluent, install: withDriver('busy.py'), kinds: librdkafkaKinds },
  { client: kafkaPython, install: withDriver('busy.py') },
  { client: aiokafka, install: withDriver('busy.py') },
  { client: kafkajs, install: withDriver(nodeDriver) },
  { client: platformatic, install: withDriver(nodeDriver) },
  { client: nodeRdkafka, install: withDriver(nodeDriver) },
  { client: confluentJavascript, install: withDriver(nodeDriver) },
  { client: franz, install: installGoBusy, kinds: { 848: kip848 } },
  { client: sarama, install: installGoBusy },
  { client: kafkaGo, install: installGoBusy },
  { client: rdkafka, install: withDriver('busy') },
];
