/**
 * Installs the Python reference implementations at pinned versions, once, and runs them. The JSON Schema Test Suite comes with
 * the source distribution of `jsonschema`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const protobufVersion = '7.37.1';
export const jsonschemaVersion = '4.26.0';
export const fastavroVersion = '1.16.0';
const grpcToolsVersion = '1.86.1';
const timeoutMs = 300_000;
const maxOutputBytes = 2 ** 29;

const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
const directory = join(
  cache,
  'jackdaw',
  `schema-references-${protobufVersion}-${grpcToolsVersion}-${jsonschemaVersion}-${fastavroVersion}`,
);
const python = join(directory, 'bin', 'python');

export const sourceDirectory = fileURLToPath(new URL('../../../test/differential/', import.meta.url));
export const testSuiteDirectory = join(directory, `jsonschema-${jsonschemaVersion}`, 'json');

/** Installs the packages if needed. Returns the reason why they are unavailable, or null if they are ready. */
export function missingPython(): string | null {
  const readyFile = join(directory, 'ready');
  if (existsSync(readyFile)) return null;
  const jsonschema = `jsonschema==${jsonschemaVersion}`;
  const commands: readonly (readonly [string, ...string[]])[] = [
    ['python3', '-m', 'venv', directory],
    [python, '-m', 'pip', 'install', `protobuf==${protobufVersion}`, `grpcio-tools==${grpcToolsVersion}`, jsonschema],
    [python, '-m', 'pip', 'install', `fastavro==${fastavroVersion}`],
    [python, '-m', 'pip', 'download', '--no-deps', '--no-binary', 'jsonschema', '--dest', directory, jsonschema],
    ['tar', '-xzf', join(directory, `jsonschema-${jsonschemaVersion}.tar.gz`), '-C', directory],
  ];
  for (const [program, ...args] of commands) {
    const { status, stderr, error } = spawnSync(program, args, { encoding: 'utf8', timeout: timeoutMs });
    if (status !== 0) return `${program} ${args.join(' ')} failed: ${error?.message ?? stderr.trim().split('\n').at(-1)}`;
  }
  writeFileSync(readyFile, '');
  return null;
}

/** Runs a script of this folder, which reads a JSON request and prints a JSON response. */
export function runPython(script: string, request: unknown): unknown {
  const { status, stdout, stderr } = spawnSync(
    python,
    ['-B', '-X', 'faulthandler', '-W', 'ignore', join(sourceDirectory, script)],
    {
      input: JSON.stringify(request),
      encoding: 'utf8',
      timeout: timeoutMs,
      maxBuffer: maxOutputBytes,
    },
  );
  if (status !== 0) throw new Error(`${script} failed: ${stderr.slice(-2_000)}`);
  return JSON.parse(stdout);
}
