/**
 * Starts the image through the Kafka modules of the real Testcontainers libraries.
 *
 * A driver gets the image's name, followed by a command. For each way to use its library, it starts a container, runs the command
 * with the broker's address as the last argument, and prints a name and the milliseconds until the container was ready.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached, driverSources } from '../clients/matrix/cache.ts';
import { installGoContainers } from '../clients/matrix/clients/go.ts';
import { mavenLibraries } from '../clients/matrix/clients/java.ts';
import { findPython } from '../clients/matrix/clients/python.ts';
import { install, runProgram } from '../clients/matrix/run-program.ts';
import type { ImageCheck } from './docker.ts';

interface Driver {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd?: string;
  readonly env?: Record<string, string>;
}

const roundTrip = [process.execPath, fileURLToPath(new URL('./round-trip-main.js', import.meta.url))];
const libraryEnv = {
  // The reaper and the startup checks need images from a registry. Each driver removes its own containers.
  TESTCONTAINERS_RYUK_DISABLED: 'true',
  TESTCONTAINERS_CHECKS_DISABLE: 'true',
  // A library that runs in a container would otherwise look for the engine's ports on its gateway.
  TESTCONTAINERS_HOST_OVERRIDE: 'localhost',
  TESTCONTAINERS_CONNECTION_MODE: 'docker_host',
};

export const testcontainersChecks: readonly ImageCheck[] = [
  check('Java 1.21.4', 4, () => java('kafka', '1.21.4')),
  check('Java 2.0.5', 4, () => java('testcontainers-kafka', '2.0.5')),
  check('Node.js 11.14.0', 1, () => node('11.14.0')),
  check('Node.js 12.2.0', 1, () => node('12.2.0')),
  check('Python 4.16.0', 2, () => python('4.16.0')),
  check('Go 0.45.0', 2, () => installGoContainers('0.45.0')),
];

function check(library: string, variants: number, installDriver: () => Promise<Driver>): ImageCheck {
  return {
    name: `Testcontainers for ${library}`,
    run: async (image) => {
      const { file, args, cwd, env } = await installDriver();
      const options = { cwd, env: { ...env, ...libraryEnv }, silenceMs: 300_000 };
      const { code, output, errors } = await runProgram(file, [...args, image, ...roundTrip], options);
      assert.equal(code, 0, output + errors);
      const results = [...output.matchAll(/^(.+)\t(\d+)$/gm)];
      assert.equal(results.length, variants, output);
      for (const [, name, ms] of results) console.log(`      ${name}: ready after ${ms} ms`);
    },
  };
}

async function java(artifact: string, version: string): Promise<Driver> {
  const libraries = await mavenLibraries(`testcontainers-${version}`, [`org.testcontainers:${artifact}:${version}`]);
  return { file: 'java', args: ['-cp', join(libraries, '*'), join(driverSources, 'java/Containers.java')] };
}

async function node(version: string): Promise<Driver> {
  const cwd = await cached(`node/testcontainers-${version}`, async (directory) => {
    writeFileSync(join(directory, 'package.json'), '{}');
    await install('Testcontainers', ['npm', 'install', '--ignore-scripts', `@testcontainers/kafka@${version}`], directory);
  });
  return { file: process.execPath, args: [fileURLToPath(new URL('./node-driver.js', import.meta.url))], cwd };
}

async function python(version: string): Promise<Driver> {
  const { python: file, series } = await findPython();
  const packages = await cached(`python/testcontainers-${version}-on-${series}`, (directory) =>
    install('Testcontainers', [file, '-m', 'pip', 'install', '--quiet', '--target', directory, `testcontainers==${version}`]),
  );
  return { file, args: [join(driverSources, 'containers.py')], env: { PYTHONPATH: packages } };
}
