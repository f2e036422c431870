/** Starts a Kafka Connect worker as the page describes, for the Debezium and Iceberg recipes. */
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { HopelessError } from '@jackdaw/harness';
import { mavenLibraries } from '../clients/matrix/clients/java.ts';
import { javaVersion } from '../peer/java.ts';
import { Section } from './section.ts';
import { timeoutMs, type Workspace } from './workspace.ts';

export const connectHeading = 'Kafka Connect';

export interface Worker {
  /** Ends the current wait, with the stack trace, if the connector or one of its tasks has failed. */
  expectNoFailure(connector: string): Promise<void>;
}

export async function startWorker(workspace: Workspace, plugins: string, version: string): Promise<Worker> {
  javaVersion();
  const libraries = await mavenLibraries(`connect-runtime-${version}`, [`org.apache.kafka:connect-runtime:${version}`]);
  const section = new Section(connectHeading);
  const url = `http://${await workspace.substitutePort(8183)}`;
  symlinkSync(plugins, join(workspace.directory, 'plugins'));
  workspace.save('connect.properties', section.block('properties'));
  const args = ['-Xmx1G', '-cp', join(libraries, '*'), 'org.apache.kafka.connect.cli.ConnectDistributed'];
  // Disabling the C2 compiler halves the startup time.
  workspace.provide('connect-distributed.sh', ['java', '-XX:TieredStopAtLevel=1', ...args]);
  const worker = workspace.serve(section.command('connect-distributed.sh'));
  section.expectEnd();
  const isHealthy = async (): Promise<boolean> => (await fetch(`${url}/health`).catch(() => null))?.ok === true;
  await worker.whenReady(isHealthy, { timeoutMs, intervalMs: 500 });
  return {
    async expectNoFailure(connector) {
      worker.expectAlive();
      const status = await (await fetch(`${url}/connectors/${connector}/status`)).text();
      if (status.includes('"state":"FAILED"')) throw new HopelessError(status.replaceAll(String.raw`\n\t`, '\n  '));
    },
  };
}
