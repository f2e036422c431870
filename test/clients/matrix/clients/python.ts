/**
 * The Python clients in the matrix. Each version runs on Python 3.15 if it can, and otherwise on an older one. Python comes
 * from PATH, pyenv or conda-forge, and each client version has a separate package directory.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { MissingProgramError } from '../../../peer/missing-program.ts';
import { cached, driverSources } from '../cache.ts';
import type { Client, Command } from '../client.ts';
import { assignedGroups, plainFeatures } from '../features.ts';
import { install } from '../run-program.ts';

/** The client versions that have no wheels for Python 3.15, and the Python versions to use instead, in order of preference. */
const pythonsOf = new Map([
  ['confluent-kafka 0.11.6', ['3.7', '3.6']],
  ['confluent-kafka 1.0.1', ['3.7', '3.6']],
  ['confluent-kafka 1.6.1', ['3.9', '3.8', '3.7']],
  ['confluent-kafka 1.9.2', ['3.10', '3.9']],
  ['confluent-kafka 2.3.0', ['3.12', '3.11', '3.10']],
  ['confluent-kafka 2.5.0', ['3.12', '3.11', '3.10']],
  ['confluent-kafka 2.6.1', ['3.13', '3.12', '3.11']],
  ['kafka-python 1.4.7', ['3.8', '3.7', '3.6']],
  ['kafka-python 2.0.2', ['3.8', '3.9', '3.10']],
  // These two are pure Python, but their codec lz4 is not.
  ['kafka-python 2.3.3', ['3.14']],
  ['kafka-python 3.0.13', ['3.14']],
  ['aiokafka 0.5.2', ['3.7', '3.6']],
  ['aiokafka 0.7.2', ['3.9', '3.8', '3.7']],
  ['aiokafka 0.10.0', ['3.12', '3.11', '3.10']],
  ['aiokafka 0.14.0', ['3.14']],
]);

export const confluent: Client = {
  name: 'confluent-kafka',
  title: 'Python: confluent-kafka, with librdkafka of the same version',
  features: [...plainFeatures, assignedGroups],
  install: (version) => installPackages({ name: 'confluent-kafka', version, driver: 'confluent.py' }),
  versions: [
    { version: '0.11.6', year: 2018 },
    { version: '1.0.1', year: 2019 },
    { version: '1.6.1', year: 2021, isInSlice: true },
    { version: '1.9.2', year: 2022 },
    { version: '2.3.0', year: 2023 },
    { version: '2.6.1', year: 2024 },
    { version: '2.16.2', year: 2026, isInSlice: true },
  ],
};

/** The packages that kafka-python and aiokafka need for codecs other than gzip. The newest compatible version is installed. */
const codecs = ['python-snappy', 'lz4', 'zstandard', 'cramjam'];

export const kafkaPython: Client = {
  name: 'kafka-python',
  title: 'Python: kafka-python',
  features: plainFeatures,
  install: (version) => installPackages({ name: 'kafka-python', version, driver: 'kafka_python.py', extras: codecs }),
  versions: [
    { version: '1.4.7', year: 2019 },
    { version: '2.0.2', year: 2020, isInSlice: true },
    { version: '2.3.3', year: 2025 },
    { version: '3.0.13', year: 2026, isInSlice: true },
  ],
};

export const aiokafka: Client = {
  name: 'aiokafka',
  title: 'Python: aiokafka',
  features: plainFeatures,
  install: (version) => installPackages({ name: 'aiokafka', version, driver: 'aio.py', extras: aiokafkaExtras(version) }),
  versions: [
    { version: '0.5.2', year: 2019 },
    { version: '0.7.2', year: 2021 },
    { version: '0.10.0', year: 2023 },
    { version: '0.14.0', year: 2026 },
    { version: '0.15.0', year: 2026, isInSlice: true },
  ],
};

/** Up to 0.8, aiokafka depended on the kafka-python of its time. Recent versions take all their codecs from cramjam. */
function aiokafkaExtras(version: string): string[] {
  if (version === '0.7.2') return [...codecs, 'kafka-python==2.0.2'];
  return Number(version.split('.')[1]) < 14 ? codecs : ['cramjam'];
}

/** Installs Confluent's Protobuf serializer, with protoc. It is not in the matrix, because it only talks to the registry. */
export function installConfluentProtobuf(version: string): Promise<Command> {
  const name = 'confluent-kafka[protobuf]';
  return installPackages({ name, version, driver: 'public_protos.py', extras: ['grpcio-tools==1.86.1'] });
}

export function installConfluentTelemetry(version: string): Promise<Command> {
  return installPackages({ name: 'confluent-kafka', version, driver: 'telemetry.py' });
}

export function installConfluentDriver(version: string, driver: string): Promise<Command> {
  return installPackages({ name: 'confluent-kafka', version, driver });
}

interface PackageSpec {
  readonly name: string;
  readonly version: string;
  readonly driver: string;
  readonly extras?: readonly string[];
}

async function installPackages({ name, version, driver, extras = [] }: PackageSpec): Promise<Command> {
  const pythonVersions = pythonsOf.get(`${name} ${version}`);
  const { python, series } = await findPython(pythonVersions);
  const what = `${name} ${version}`;
  const packages = await cached(`python/${name}-${version}-on-${series}`, (directory) =>
    install(what, [python, '-m', 'pip', 'install', '--quiet', '--target', directory, `${name}==${version}`, ...extras]),
  );
  const env = { PYTHONPATH: packages, PYTHONDONTWRITEBYTECODE: '1' };
  return { file: python, args: ['-W', 'ignore', join(driverSources, driver)], env, runtime: `Python ${series}` };
}

/** Returns the first of these Python versions that is installed. Otherwise it installs the first from conda-forge. */
export async function findPython(pythonVersions: readonly string[] = ['3.15']): Promise<{ python: string; series: string }> {
  for (const series of pythonVersions) {
    // A pyenv shim comes last, because it works only in directories that select its version.
    const python = [...fromPyenv(series), `python${series}`].find(isRunning);
    if (python !== undefined) return { python, series };
  }
  const [series] = pythonVersions;
  if (series === undefined || spawnSync('micromamba', ['--version']).status !== 0)
    throw new MissingProgramError(`no Python ${pythonVersions.join(' or ')}`, 'have one in PATH, or install micromamba');
  const directory = await cached(`python/python-${series}`, (into) => {
    const packages = ['-c', 'conda-forge', `python=${series}`, 'pip'];
    return install(`Python ${series}`, ['micromamba', 'create', '-y', '-q', '-p', join(into, 'prefix'), ...packages]);
  });
  return { python: join(directory, 'prefix/bin/python'), series };
}

/** Checks the exit code, because a pyenv shim exists even if its Python version is not selected. */
function isRunning(python: string): boolean {
  return spawnSync(python, ['-c', 'import pip'], { stdio: 'ignore' }).status === 0;
}

function fromPyenv(series: string): string[] {
  const versions = join(process.env['PYENV_ROOT'] ?? join(homedir(), '.pyenv'), 'versions');
  if (!existsSync(versions)) return [];
  const names = readdirSync(versions).filter((name) => name.startsWith(`${series}.`));
  return names.map((name) => join(versions, name, 'bin', 'python'));
}
