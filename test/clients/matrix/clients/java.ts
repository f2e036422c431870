/** Apache Kafka's Java client, starting from the oldest version that Kafka 4 supports. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { javaVersion, kafkaVersion } from '../../../peer/java.ts';
import { cached, driverSources, fingerprint } from '../cache.ts';
import { failsWithKafkaToo, type Client, type Command } from '../client.ts';
import { assignedGroups, plainFeatures } from '../features.ts';
import { build, install } from '../run-program.ts';

export const java: Client = {
  name: 'java',
  title: 'Java: kafka-clients',
  features: [...plainFeatures, assignedGroups],
  install: installClient,
  versions: [
    { version: '2.1.1', year: 2018, isInSlice: true },
    { version: '2.2.2', year: 2019 },
    { version: '2.4.1', year: 2019 },
    { version: '2.5.1', year: 2020 },
    { version: '2.7.2', year: 2020 },
    { version: '2.8.2', year: 2021 },
    { version: '3.0.2', year: 2021 },
    { version: '3.1.2', year: 2022 },
    { version: '3.2.3', year: 2022 },
    { version: '3.3.2', year: 2022, isInSlice: true },
    { version: '3.4.1', year: 2023 },
    { version: '3.5.2', year: 2023 },
    { version: '3.6.2', year: 2023 },
    { version: '3.7.2', year: 2024, isInSlice: true, lacks: { 'assigned-groups': failsWithKafkaToo } },
    { version: '3.8.1', year: 2024 },
    { version: '3.9.1', year: 2024 },
    { version: '4.0.0', year: 2025 },
    { version: '4.1.1', year: 2025 },
    { version: '4.2.0', year: 2026 },
    { version: '4.3.1', year: 2026 },
    { version: '4.4.0', year: 2026, isInSlice: true },
  ],
};

function installClient(version: string): Promise<Command> {
  return javaDriver({
    name: `kafka-clients-${version}`,
    artifacts: [`org.apache.kafka:kafka-clients:${version}`],
    driver: 'Driver',
    // The SASL login of these versions calls Subject.getSubject, which throws on Java 25. Older ones are not tested with SASL.
    needsJava17: isAtLeast(version, '2.8') && !isAtLeast(version, '3.9.1'),
  });
}

function isAtLeast(version: string, minimum: string): boolean {
  return version.localeCompare(minimum, 'en', { numeric: true }) >= 0;
}

export interface JavaDriver {
  readonly name: string;
  /** Maven coordinates, as `group:name:version`. */
  readonly artifacts: readonly string[];
  /** The driver's main class, which is also the name of its source file. */
  readonly driver: string;
  readonly flags?: readonly string[];
  /** For a library version that cannot run on the current Java. */
  readonly needsJava17?: boolean;
}

export async function javaDriver({ name, artifacts, driver, flags = [], needsJava17 = false }: JavaDriver): Promise<Command> {
  const jdk = needsJava17 ? await installJdk17() : { java: 'java', javac: 'javac', runtime: javaRuntime() };
  const libs = await mavenLibraries(name, artifacts);
  const sources = ['java/Trying.java', `java/${driver}.java`];
  const classes = await cached(
    `java/${name}/driver-${fingerprint(...sources)}-${jdk.runtime.replace(' ', '-')}`,
    async (directory) => {
      const files = sources.map((source) => join(driverSources, source));
      await build(`the driver for ${name}`, [jdk.javac, '-nowarn', '-d', directory, '-cp', `${libs}/*`, ...files]);
    },
  );
  const quick = ['-Xmx1G', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC'];
  return { file: jdk.java, args: [...quick, ...flags, '-cp', `${classes}:${libs}/*`, driver], runtime: jdk.runtime };
}

async function installJdk17(): Promise<{ java: string; javac: string; runtime: string }> {
  const directory = await cached('java/jdk-17', (into) =>
    install('Java 17', ['micromamba', 'create', '-y', '-q', '-p', join(into, 'prefix'), '-c', 'conda-forge', 'openjdk=17']),
  );
  const bin = join(directory, 'prefix/lib/jvm/bin');
  return { java: join(bin, 'java'), javac: join(bin, 'javac'), runtime: 'Java 17' };
}

export function javaRuntime(): string {
  return `Java ${javaVersion().replace(/\..*/, '')}`;
}

/** The version of Kafka Connect and MirrorMaker that the tests and benchmarks run. */
export const connectVersion = kafkaVersion;

/** Returns a directory with the jars of Kafka Connect, its file connectors and MirrorMaker. */
export function connectLibraries(version = connectVersion): Promise<string> {
  const artifacts = ['connect-runtime', 'connect-file', 'connect-mirror'].map((name) => `org.apache.kafka:${name}:${version}`);
  return mavenLibraries(`connect-${version}`, artifacts);
}

/** Returns a directory with the jars of these artifacts and their transitive dependencies. */
export function mavenLibraries(name: string, artifacts: readonly string[]): Promise<string> {
  return cached(`java/${name}/libs`, async (directory) => {
    const pom = join(directory, 'pom.xml');
    // The binding must match the SLF4J 1.7 that Kafka uses.
    writeFileSync(pom, pomOf([...artifacts, 'org.slf4j:slf4j-nop:1.7.36']));
    await install(name, ['mvn', '-q', '-B', '-f', pom, 'dependency:copy-dependencies', `-DoutputDirectory=${directory}`]);
  });
}

function pomOf(artifacts: readonly string[]): string {
  const dependencies = artifacts.map((artifact) => {
    const [group, name, version] = artifact.split(':');
    return `<dependency><groupId>${group}</groupId><artifactId>${name}</artifactId><version>${version}</version></dependency>`;
  });
  const own = '<modelVersion>4.0.0</modelVersion><groupId>jackdaw</groupId><artifactId>client</artifactId><version>1</version>';
  return `<project>${own}<dependencies>${dependencies.join('')}</dependencies></project>\n`;
}
