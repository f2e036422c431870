/** The Go clients in the matrix. A driver is built for each client version. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached, driverSources, fingerprint } from '../cache.ts';
import { failsWithKafkaToo, type Client, type Command } from '../client.ts';
import { assignedGroups, plainFeatures } from '../features.ts';
import { build, install, outputOf } from '../run-program.ts';

/** The kadm version for each franz-go version. The admin module is versioned separately. */
const kadmOf = new Map([
  ['1.6.0', '1.2.0'],
  ['1.15.3', '1.10.0'],
  ['1.18.1', '1.14.0'],
  ['1.22.4', '1.20.1'],
  ['1.22.6', '1.20.1'],
]);

export const franz: Client = {
  name: 'franz-go',
  title: 'Go: franz-go',
  features: [...plainFeatures, assignedGroups],
  install: (version) =>
    buildDriver(['franz.go', 'trying.go', ...(hasServerSide(version) ? ['franz_server_side.go'] : [])], version, [
      `github.com/twmb/franz-go@v${version}`,
      `github.com/twmb/franz-go/pkg/kadm@v${kadmOf.get(version) ?? 'latest'}`,
    ]),
  versions: [
    { version: '1.6.0', year: 2022, lacks: { 'delete-records': failsWithKafkaToo } },
    { version: '1.15.3', year: 2023, isInSlice: true },
    { version: '1.18.1', year: 2025 },
    { version: '1.22.4', year: 2026 },
    { version: '1.22.6', year: 2026, isInSlice: true },
  ],
};

export const sarama: Client = {
  name: 'sarama',
  title: 'Go: sarama',
  features: plainFeatures,
  install: (version) => buildDriver(['sarama.go', 'trying.go'], version, [`${saramaModule(version)}@v${version}`]),
  versions: [
    { version: '1.23.1', year: 2019, lacks: { zstd: failsWithKafkaToo, 'topic-admin': failsWithKafkaToo } },
    { version: '1.30.0', year: 2021 },
    { version: '1.38.1', year: 2023, isInSlice: true },
    { version: '1.43.3', year: 2024 },
    { version: '1.62.0', year: 2026 },
    { version: '1.63.0', year: 2026, isInSlice: true },
  ],
};

export const kafkaGo: Client = {
  name: 'kafka-go',
  title: 'Go: kafka-go',
  features: plainFeatures,
  install: (version) => buildDriver(['kafkago.go', 'trying.go'], version, [`github.com/segmentio/kafka-go@v${version}`]),
  versions: [
    { version: '0.4.42', year: 2023, isInSlice: true },
    { version: '0.4.51', year: 2026, isInSlice: true },
  ],
};

/** Installs franz-go's schema registry client. It is not in the matrix, because it only talks to the registry. */
export function installFranzRegistry(version: string): Promise<Command> {
  const encodings = ['github.com/hamba/avro/v2@v2.31.0', 'google.golang.org/protobuf@v1.36.12'];
  return buildDriver(['franz_registry.go'], version, [`github.com/twmb/franz-go/pkg/sr@v${version}`, ...encodings]);
}

export function installFranzTelemetry(version: string): Promise<Command> {
  return buildDriver(['franz_telemetry.go'], version, [`github.com/twmb/franz-go@v${version}`]);
}

export function installFranzPauses(version: string): Promise<Command> {
  return buildDriver(['franz_pauses.go'], version, [`github.com/twmb/franz-go@v${version}`]);
}

/** Installs the client with its group member for the live reset checker. */
export function installGoBusy(client: Client, version: string): Promise<Command> {
  return installWithDriver(client, version, 'busy');
}

/** Installs the client with its producer and consumer for the failover measurement. */
export function installGoApplication(client: Client, version: string): Promise<Command> {
  return installWithDriver(client, version, 'application');
}

function installWithDriver({ name }: Client, version: string, driver: string): Promise<Command> {
  const buildWith = (prefix: string, module: string): Promise<Command> =>
    buildDriver([`${prefix}_${driver}.go`, `${driver}.go`], version, [`${module}@v${version}`]);
  if (name === 'franz-go') return buildWith('franz', 'github.com/twmb/franz-go');
  if (name === 'sarama') return buildWith('sarama', saramaModule(version));
  return buildWith('kafkago', 'github.com/segmentio/kafka-go');
}

export function installGoContainers(version: string): Promise<Command> {
  return buildDriver(['containers.go'], version, [`github.com/testcontainers/testcontainers-go/modules/kafka@v${version}`]);
}

/** Installs the client with its reader for the kinds of log. */
export function installGoReader({ name }: Client, version: string): Promise<Command> {
  if (name === 'franz-go')
    return buildDriver(['franz_reader.go', 'reader.go'], version, [`github.com/twmb/franz-go@v${version}`]);
  if (name === 'sarama') return buildDriver(['sarama_reader.go', 'reader.go'], version, [`${saramaModule(version)}@v${version}`]);
  return buildDriver(['kafkago_reader.go', 'reader.go'], version, [`github.com/segmentio/kafka-go@v${version}`]);
}

/** Sarama's module path moved from Shopify to IBM in 2023. */
function saramaModule(version: string): string {
  return Number(version.split('.')[1]) < 40 ? 'github.com/Shopify/sarama' : 'github.com/IBM/sarama';
}

/** Whether this franz-go version has `kgo.ServerSideBalancer`. */
function hasServerSide(version: string): boolean {
  return Number(version.split('.')[1]) >= 22;
}

async function buildDriver(
  [source, ...others]: readonly [string, ...string[]],
  version: string,
  modules: readonly [string, ...string[]],
): Promise<Command> {
  const what = modules[0];
  const sources = [source, ...others].map((file) => `go/${file}`);
  const name = `go/${source.replace('.go', '')}-${version}-${fingerprint(...sources)}`;
  const directory = await cached(name, async (buildDirectory) => {
    writeFileSync(join(buildDirectory, 'go.mod'), 'module driver\n\ngo 1.27\n');
    for (const file of others) copyFileSync(join(driverSources, 'go', file), join(buildDirectory, file));
    const text = readFileSync(join(driverSources, 'go', source), 'utf8');
    writeFileSync(join(buildDirectory, 'main.go'), text.replace('github.com/IBM/sarama', saramaModule(version)));
    await install(what, ['go', 'get', ...modules], buildDirectory);
    await install(what, ['go', 'mod', 'tidy'], buildDirectory);
    await build(`the driver for ${what}`, ['go', 'build', '-o', 'driver', '.'], buildDirectory);
  });
  const runtime = /go([\d.]+\d)/.exec(await outputOf('go', ['version']))?.[1] ?? '';
  return { file: join(directory, 'driver'), args: [], runtime: `Go ${runtime}` };
}
