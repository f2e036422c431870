/**
 * Installs a reader for the newest version of every library in the client matrix.
 *
 * A reader takes the bootstrap servers, topics separated by commas, a group, the library's name, an isolation level and the
 * fetch size for a partition. It reads the topics from their start until it is killed, and prints
 * `record TOPIC OFFSET KEY VALUE`.
 */
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withDriver, withJava, type Library } from '../live-reset/consumers.ts';
import { cached, driverSources, fingerprint } from '../matrix/cache.ts';
import type { Client, Command } from '../matrix/client.ts';
import { franz, installGoReader, kafkaGo, sarama } from '../matrix/clients/go.ts';
import { java } from '../matrix/clients/java.ts';
import { confluentJavascript, kafkajs, nodeRdkafka, platformatic } from '../matrix/clients/node.ts';
import { aiokafka, confluent, kafkaPython } from '../matrix/clients/python.ts';
import { rdkafka } from '../matrix/clients/rust.ts';
import { build } from '../matrix/run-program.ts';

const nodeDriver = fileURLToPath(new URL('../matrix/drivers/reader.js', import.meta.url));

export const readers: readonly Library[] = [
  { client: java, install: withJava('org.apache.kafka', 'kafka-clients', 'LogReader') },
  ...[confluent, kafkaPython, aiokafka].map((client) => ({ client, install: withDriver('reader.py') })),
  ...[kafkajs, platformatic, nodeRdkafka, confluentJavascript].map((client) => ({ client, install: withDriver(nodeDriver) })),
  ...[franz, sarama, kafkaGo].map((client) => ({ client, install: installGoReader })),
  { client: rdkafka, install: installRustReader },
];

/** Links against the crate that the matrix has built, because compiling librdkafka again would take minutes. */
async function installRustReader(client: Client, version: string): Promise<Command> {
  const command = await client.install(version);
  const dependencies = join(dirname(command.file), 'deps');
  const crate = readdirSync(dependencies).find((name) => /^librdkafka-\w+\.rlib$/.test(name)) ?? 'librdkafka.rlib';
  const directory = await cached(`rust/reader-${version}-${fingerprint('rust/reader.rs')}`, (output) => {
    const libraries = ['-L', `dependency=${dependencies}`, '--extern', `rdkafka=${join(dependencies, crate)}`];
    const source = join(driverSources, 'rust/reader.rs');
    return build(`the reader for rdkafka ${version}`, ['rustc', '--edition=2024', ...libraries, source, '--out-dir', output]);
  });
  return { ...command, file: join(directory, 'reader') };
}
