/**
 * Installs Apache Kafka's jars and builds the commands that run its brokers and tools.
 *
 * Maven downloads the jars once, into the cache shared with the client tests (test/clients/java). CLIENTS_KAFKA_LIBS can name a
 * directory that already has them.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MissingProgramError } from './missing-program.ts';

export const kafkaVersion = '4.4.0';
const javaRelease = 25;

/** The JVM flags that Kafka's bin/kafka-run-class.sh sets. */
export const performanceFlags = [
  '-server',
  '-XX:+UseG1GC',
  '-XX:MaxGCPauseMillis=20',
  '-XX:InitiatingHeapOccupancyPercent=35',
  '-XX:+ExplicitGCInvokesConcurrent',
  '-Djava.awt.headless=true',
];
/** The KAFKA_HEAP_OPTS defaults of bin/kafka-server-start.sh and of the tool scripts. */
const heapFlags = { broker: ['-Xmx1G', '-Xms1G'], tool: ['-Xmx512M'] };
const fetchTimeoutMs = 600_000;
const pom = fileURLToPath(new URL('../../../test/clients/java/pom.xml', import.meta.url));

/** Returns the `java` arguments that run a Kafka class with the same heap and flags as Kafka's scripts. */
export function javaArguments(
  kind: 'broker' | 'tool',
  className: string,
  args: readonly string[],
  plugins: readonly string[] = [],
): string[] {
  return [...heapFlags[kind], ...performanceFlags, '-cp', [kafkaLibraries(), ...plugins].join(delimiter), className, ...args];
}

/** Downloads Kafka's jars unless they are cached. Throws if Java is missing or the download fails. */
export function installJava(version = kafkaVersion): void {
  javaVersion();
  const directory = libraryDirectory(version);
  if (existsSync(join(directory, `kafka-tools-${version}.jar`))) return;
  fetchJars(directory, version);
}

/** Whether Java and Kafka's jars are already installed. */
export function hasKafka(): boolean {
  const jar = join(libraryDirectory(kafkaVersion), `kafka-tools-${kafkaVersion}.jar`);
  return spawnSync('java', ['-version']).status === 0 && existsSync(jar);
}

/** Returns the version of the Java in PATH. Throws if it is missing or too old. */
export function javaVersion(): string {
  const { status, stderr } = spawnSync('java', ['-version'], { encoding: 'utf8' });
  const hint = `install JDK ${javaRelease} or newer, and have it in PATH`;
  if (status !== 0)
    throw new MissingProgramError("there is no Java here, and Kafka's own tools are the client of this row", hint);
  const version = /version "([^"]+)"/.exec(stderr)?.[1] ?? 'unknown';
  if (Number.parseInt(version, 10) < javaRelease) throw new MissingProgramError(`Java ${version} is too old`, hint);
  return version;
}

/** Returns the class path of Kafka's jars. */
export function kafkaLibraries(version = kafkaVersion): string {
  return join(libraryDirectory(version), '*');
}

function libraryDirectory(version: string): string {
  const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
  const chosen = version === kafkaVersion ? process.env['CLIENTS_KAFKA_LIBS'] : undefined;
  return chosen ?? join(cache, 'jackdaw', `kafka-${version}`);
}

/** Downloads the jars into a temporary directory and then renames it, so that an interrupted download does not look complete. */
function fetchJars(directory: string, version: string): void {
  mkdirSync(dirname(directory), { recursive: true });
  const partial = mkdtempSync(`${directory}-`);
  const args = ['-q', '-B', '-f', pom, `-Dkafka=${version}`, 'dependency:copy-dependencies', `-DoutputDirectory=${partial}`];
  const { status, error, stdout, stderr } = spawnSync('mvn', args, { encoding: 'utf8', timeout: fetchTimeoutMs });
  if (status !== 0) {
    rmSync(partial, { recursive: true, force: true });
    const lastLine = `${stdout}${stderr}`.trim().split('\n').at(-1) ?? '';
    const hint = `install Maven, or let CLIENTS_KAFKA_LIBS name a directory with the jars of Kafka ${version}`;
    throw new MissingProgramError(`Maven cannot fetch Kafka ${version}: ${error?.message ?? lastLine}`, hint);
  }
  // Keep only one slf4j binding, so that the brokers print nothing beyond the JVM's own output.
  const others = readdirSync(partial).filter((name) => /^(log4j-slf4j|slf4j-(log4j|reload4j))/.test(name));
  for (const name of others) rmSync(join(partial, name));
  rmSync(directory, { recursive: true, force: true });
  renameSync(partial, directory);
}
