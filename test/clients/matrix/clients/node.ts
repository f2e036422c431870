/** The JavaScript clients in the matrix. */
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached } from '../cache.ts';
import { failsWithKafkaToo, type Client, type Command } from '../client.ts';
import { assignedGroups, plainFeatures } from '../features.ts';
import { install } from '../run-program.ts';

export const kafkajs: Client = {
  name: 'kafkajs',
  title: 'Node.js: kafkajs',
  features: plainFeatures,
  install: (version) => installPackages(`kafkajs@${version}`, '../drivers/kafkajs.js', { extras: ['kafkajs-snappy@1.1.0'] }),
  versions: [
    { version: '1.11.0', year: 2019, lacks: { zstd: 'it marks such batches as not compressed' } },
    { version: '1.15.0', year: 2020, isInSlice: true },
    { version: '2.0.2', year: 2022 },
    { version: '2.2.4', year: 2023, isInSlice: true },
  ],
};

export const platformatic: Client = {
  name: 'platformatic',
  title: 'Node.js: @platformatic/kafka',
  features: plainFeatures,
  install: (version) => installPackages(`@platformatic/kafka@${version}`, '../drivers/platformatic.js'),
  versions: [
    {
      version: '1.11.0',
      year: 2025,
      lacks: Object.fromEntries(['gzip', 'snappy', 'lz4', 'zstd', 'groups'].map((feature) => [feature, failsWithKafkaToo])),
    },
    { version: '1.20.0', year: 2025, lacks: { groups: failsWithKafkaToo } },
    { version: '1.35.0', year: 2026, isInSlice: true, lacks: { transactions: failsWithKafkaToo } },
    { version: '2.15.0', year: 2026 },
    { version: '2.20.0', year: 2026, isInSlice: true },
  ],
};

export const nodeRdkafka: Client = {
  name: 'node-rdkafka',
  title: 'Node.js: node-rdkafka',
  features: plainFeatures,
  install: (version) => installPackages(`node-rdkafka@${version}`, '../drivers/node-rdkafka.js'),
  versions: [{ version: '3.6.1', year: 2026, lacks: { zstd: 'only where it is compiled beside the headers of libzstd' } }],
};

/** Compiles the bundled librdkafka with the system's libraries, because the prebuilt binaries are not in the npm registry. */
const sourceBuild = [
  'npm_config_build_from_source=true',
  `npm_config_nodedir=${dirname(dirname(process.execPath))}`,
  'CKJS_LINKING=dynamic',
];

export const confluentJavascript: Client = {
  name: 'confluent-javascript',
  title: 'Node.js: @confluentinc/kafka-javascript',
  features: [...plainFeatures, assignedGroups],
  install: (version) =>
    installPackages(`@confluentinc/kafka-javascript@${version}`, '../drivers/confluent-javascript.js', { env: sourceBuild }),
  versions: [{ version: '1.11.1', year: 2026 }],
};

/** Installs Confluent's schema registry client. It is not in the matrix, because it only talks to the registry. */
export function installConfluentRegistry(version: string): Promise<Command> {
  return installPackages(`@confluentinc/schemaregistry@${version}`, '../drivers/confluent-registry.js');
}

/** Installs the same client, with the driver for public .proto files. */
export function installConfluentProtobuf(version: string): Promise<Command> {
  return installPackages(`@confluentinc/schemaregistry@${version}`, '../drivers/public-protos.js');
}

/** Installs NestJS with its Kafka transport, and the application of the failover measurement. */
export function installNest(version: string): Promise<Command> {
  const extras = [`@nestjs/core@${version}`, `@nestjs/common@${version}`, 'kafkajs@2.2.4', 'reflect-metadata@0.2', 'rxjs@7'];
  return installPackages(`@nestjs/microservices@${version}`, '../drivers/application.js', { extras });
}

/** Installs a package into the cache, and loads it. For test clients that `npm ci` does not install. */
export async function loadPackage<Exports>(name: string, version: string): Promise<Exports> {
  return createRequire(`${await installIntoCache(`${name}@${version}`)}/`)(name) as Exports;
}

interface InstallOptions {
  /** Further packages to install. */
  readonly extras?: readonly string[];
  /** Environment variables for npm, as NAME=value. */
  readonly env?: readonly string[];
}

async function installPackages(packageSpec: string, driver: string, options?: InstallOptions): Promise<Command> {
  const directory = await installIntoCache(packageSpec, options);
  const program = fileURLToPath(new URL(driver, import.meta.url));
  return { file: process.execPath, args: [program], cwd: directory, runtime: `Node.js ${process.versions.node.split('.')[0]}` };
}

function installIntoCache(packageSpec: string, { extras = [], env = [] }: InstallOptions = {}): Promise<string> {
  // The test runner passes NODE_EXTRA_CA_CERTS on under this name.
  const certificates = process.env['TEST_EXTRA_CA_CERTS'];
  return cached(`node/${packageSpec.replace('/', '-')}`, (prefix) =>
    install(packageSpec, [
      'env',
      ...env,
      ...(certificates === undefined ? [] : [`NODE_EXTRA_CA_CERTS=${certificates}`]),
      'npm',
      'install',
      '--prefix',
      prefix,
      '--no-audit',
      '--no-fund',
      '--legacy-peer-deps',
      packageSpec,
      ...extras,
    ]),
  );
}
