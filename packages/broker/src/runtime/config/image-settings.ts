/**
 * The settings that apply only in the container image, so that it can replace Kafka's images: where the data goes, and the
 * listeners of a container without any config.
 */
import { accessSync, constants, readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import type { Settings } from './settings.ts';

type Env = Readonly<Record<string, string | undefined>>;

export interface ContainerFiles {
  /** The contents of /proc/self/mountinfo. */
  readonly mountInfo: () => string;
  /** Returns no names for a directory that cannot be read. */
  readonly list: (directory: string) => readonly string[];
  readonly isWritable: (directory: string) => boolean;
}

/** The image declares a volume here, and sets JACKDAW_LOG_DIRS to it. */
const imageDirectory = '/var/lib/jackdaw';
const bitnamiDirectory = '/bitnami/kafka/data';
/** The default data directories of Confluent's, Bitnami's and Apache's images. */
const kafkaDirectories = ['/var/lib/kafka/data', bitnamiDirectory, '/tmp/kafka-logs', '/tmp/kraft-combined-logs'];
/** The wurstmeister and Debezium images keep their data under /kafka. Only a file with ZooKeeper is taken for one of theirs. */
const zooKeeperEraDirectory = '/kafka/data';
/**
 * The images that use these directories run as root or as user 1001, and keep their data on a volume that user 1000 may be
 * unable to write to. The start must then fail, because any other directory would lose records that Kafka would have kept.
 */
const alwaysUsedDirectories = [bitnamiDirectory, zooKeeperEraDirectory];
/** A mount at one of these is not meant for a broker's data. */
const generalMounts: ReadonlySet<string> = new Set(['/', '/dev', '/dev/shm', '/run', '/tmp', '/var', '/var/lib']);
/** Matches the mountinfo line of the image's directory if its volume has a generated name. */
const anonymousVolume = /\/[\da-f]{64}(\/_data)? \/var\/lib\/jackdaw /;
const networkKeys = [
  'listeners',
  'advertised.listeners',
  'process.roles',
  'controller.listener.names',
  'controller.quorum.voters',
  'controller.quorum.bootstrap.servers',
];

export function isInImage(env: Env): boolean {
  return Boolean(env['JACKDAW_IMAGE']);
}

/** Whether JACKDAW_LOG_DIRS has the image's value, which is only a default. */
export function hasImageDirectory(env: Env): boolean {
  return isInImage(env) && env['JACKDAW_LOG_DIRS'] === imageDirectory;
}

export function hasNetworkSettings(settings: Settings): boolean {
  return networkKeys.some((key) => settings.values.has(key));
}

export function applyImageSettings(settings: Settings, env: Env, files: ContainerFiles = systemFiles): void {
  if (!isInImage(env)) return;
  if (hasImageDirectory(env) && settings.origins.get('log.dirs')?.source !== 'flag') chooseDirectory(settings, files);
  if (hasNetworkSettings(settings)) return;
  // `docker run -p 9092:9092` cannot reach a listener on the container's loopback address.
  put(settings, 'listeners', 'PLAINTEXT://:9092,CONTROLLER://localhost:9192');
  put(settings, 'advertised.listeners', `PLAINTEXT://localhost:${settings.take('advertised.port') ?? 9092}`);
}

/**
 * Keeps the data on a volume: a Compose file for Kafka mounts one at Kafka's directory, and one for Jackdaw at the image's.
 * Existing data in the image's directory wins, because release 0.4.0 used that directory whatever `log.dirs` said.
 */
function chooseDirectory(settings: Settings, files: ContainerFiles): void {
  const configured = settings.values.get('log.dirs') ?? settings.values.get('log.dir');
  const volumeOf = volumeFinder(files.mountInfo());
  const unwritable: string[] = [];
  const isUsable = (dir: string): boolean => {
    const volume = volumeOf(dir);
    if (volume === undefined) return false;
    if (alwaysUsedDirectories.includes(dir) || files.list(dir).length > 0) return true;
    // A file for Apache's image may mount an unwritable directory that Kafka never uses.
    if (files.isWritable(volume) || files.isWritable(dir)) return true;
    settings.warn(
      `the volume at ${volume} is not used, because this user cannot write to it; change its owner to keep data there`,
    );
    unwritable.push(dir);
    return false;
  };
  const isConfiguredOnVolume = configured?.split(',').some((dir) => volumeOf(dir) !== undefined);
  const candidates = settings.values.has('zookeeper.connect') ? [...kafkaDirectories, zooKeeperEraDirectory] : kafkaDirectories;
  const mounted = isConfiguredOnVolume === true ? configured : candidates.find(isUsable);
  const hasData = files.list(imageDirectory).some((name) => name !== 'lost+found');
  const chosen = hasData || mounted === undefined ? imageDirectory : mounted;
  const unused = [...new Set([configured ?? chosen, mounted ?? chosen])].filter((dirs) => dirs !== chosen);
  if (unused.length > 0) {
    const reason = mounted === undefined || !hasData ? 'which is not on a volume' : `because ${chosen} already has data`;
    settings.warn(`the data is in ${chosen} and not in ${unused.join(' or ')}, ${reason}; JACKDAW_LOG_DIRS overrides this`);
  }
  if (chosen !== settings.values.get('log.dirs')) put(settings, 'log.dirs', chosen);
  const warnings = wurstmeisterWarnings(chosen, files);
  const intended = mounted ?? unwritable[0];
  const isEphemeral = volumeOf(imageDirectory) === undefined || anonymousVolume.test(files.mountInfo());
  if (chosen === imageDirectory && isEphemeral && intended !== undefined && volumeOf(intended) !== imageDirectory)
    warnings.unshift(dataLossWarning(intended, mounted !== undefined));
  if (warnings.length > 0) put(settings, 'jackdaw.volume.warning', warnings.join('. '));
}

function dataLossWarning(intended: string, isWritable: boolean): string {
  return (
    'records will be lost when this container is removed, as by `docker compose down`: they are in an anonymous volume at ' +
    `${imageDirectory}, not in ${intended}. Add JACKDAW_LOG_DIRS=${intended} to the service's environment` +
    (isWritable ? '' : ', and either add `user: root` to the service or run `sudo chown -R 1000` on the host directory') +
    `. To keep the existing records, first stop the container and copy the contents of ${imageDirectory} there`
  );
}

/** The wurstmeister image names its directory after the host. This is no error, because release 0.5.0 starts beside such data. */
function wurstmeisterWarnings(chosen: string, files: ContainerFiles): string[] {
  const isKafkaData = (dir: string): boolean => {
    const names = files.list(dir);
    return names.includes('meta.properties') && !names.includes('last-registration.json') && !chosen.includes(dir);
  };
  const directories = files.list('/kafka').filter((name) => name.startsWith('kafka-logs'));
  const found = directories.map((name) => `/kafka/${name}`).find(isKafkaData);
  if (found === undefined) return [];
  return [
    `${found} holds the data of Apache Kafka, which Jackdaw cannot use, so this broker lacks its topics and records. ` +
      'Copy them from a running Kafka cluster (docs/operate/migration.md), and move that directory out of the volume',
  ];
}

/** Returns a function that finds a path's volume. A tmpfs counts, because it may be a directory of the host. */
function volumeFinder(mountInfo: string): (path: string) => string | undefined {
  const mountPoints = new Set(mountInfo.split('\n').map((line) => line.split(' ')[4]?.replaceAll('\\040', ' ')));
  return (path) => {
    let mountPoint = posix.resolve('/', path.trim());
    while (mountPoint !== '/' && !mountPoints.has(mountPoint)) mountPoint = posix.dirname(mountPoint);
    return generalMounts.has(mountPoint) ? undefined : mountPoint;
  };
}

function put(settings: Settings, name: string, value: string): void {
  settings.values.set(name, value);
  settings.origins.set(name, { source: 'env', place: name === 'log.dirs' ? 'JACKDAW_LOG_DIRS' : 'JACKDAW_IMAGE' });
}

const systemFiles: ContainerFiles = {
  mountInfo: () => readFileSync('/proc/self/mountinfo', 'utf8'),
  list: (directory) => {
    try {
      return readdirSync(directory);
    } catch {
      return [];
    }
  },
  isWritable: (directory) => {
    try {
      accessSync(directory, constants.W_OK);
      return true;
    } catch {
      return false;
    }
  },
};
