/**
 * Downloads the .proto files of OpenTelemetry and CloudEvents, which both projects ship in their Maven artifacts.
 */
import { readdirSync } from 'node:fs';
import { cached } from '../../clients/matrix/cache.ts';
import { install } from '../../clients/matrix/run-program.ts';

const artifacts = ['io.opentelemetry.proto:opentelemetry-proto:1.11.0-alpha', 'io.cloudevents:cloudevents-protobuf:4.0.1'];

export interface Sources {
  readonly directory: string;
  /** The import paths of all .proto files. */
  readonly files: readonly string[];
}

export async function downloadSources(): Promise<Sources> {
  const versions = artifacts.map((artifact) => artifact.split(':').at(-1)).join('-');
  const directory = await cached(`protos/${versions}`, async (partial) => {
    for (const artifact of artifacts) {
      await install(artifact, ['mvn', '-q', '-B', 'dependency:copy', `-Dartifact=${artifact}`, '-DoutputDirectory=.'], partial);
    }
    for (const jar of readdirSync(partial)) await install(jar, ['jar', '-xf', jar], partial);
  });
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.proto'));
  return { directory, files };
}
