/**
 * Scenarios for `kafka-storage`, with the commands of Kafka's quick start and of its KRaft guide.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { noCluster, type Scenario, type ScriptSide } from '../scenario.ts';

const clusterId = 'c2l4dGVlbiBieXRlcyBpZA';
const dynamicQuorum = 'controller.quorum.bootstrap.servers=localhost:9093';
const initialControllers = '0@localhost:9093:JEXY6aqzQY-32P5TStzaFg,1@localhost:9094:MvDxzVmcRsaTz33bUuRU6A';

export const storageScenarios: readonly Scenario[] = [{ name: 'kafka-storage', cluster: noCluster, run }];

async function run(side: ScriptSide): Promise<void> {
  const compare = (...args: string[]): Promise<unknown> => side.compare('kafka-storage', args, { normalize });
  let nodes = 0;
  const node = (...settings: string[]): string => writeConfig(side, `node-${++nodes}`, settings);
  await compare('random-uuid');

  const standalone = node(dynamicQuorum);
  await compare('info', '-c', standalone);
  await compare('format', '--standalone', '-t', clusterId, '-c', standalone);
  await compare('info', '--config', standalone);
  await compare('format', '--standalone', '-t', clusterId, '-c', standalone);
  await compare('format', '--standalone', '--ignore-formatted', `--cluster-id=${clusterId}`, '-c', standalone);
  await compare('format', '--standalone', '-g', '-t', 'another', '-c', standalone);

  const format = ['format', '--cluster-id', clusterId, '--config'];
  const voters = 'controller.quorum.voters=1@localhost:9093';
  await compare(...format, node(dynamicQuorum), '--initial-controllers', initialControllers);
  await compare(...format, node(dynamicQuorum), '--no-initial-controllers');
  await compare(...format, node(dynamicQuorum, 'process.roles=broker', 'listeners=PLAINTEXT://localhost:9092'));
  await compare(...format, node(voters), '--release-version', '3.9');
  await compare(...format, node(voters), '-r', '4.1', '--feature', 'group.version=0');
  await compare(...format, node(voters), '--add-scram', 'SCRAM-SHA-256=[name="admin",password="admin-secret"]');
  await compare(...format, node(voters, `log.dirs=${side.directory}/first,${side.directory}/second`));
  await compare(...format, node(voters), '--release-version', '9.9');
  await compare(...format, join(side.directory, 'missing.properties'));
  await compare('format', '-c', node(voters));
}

function writeConfig({ directory }: ScriptSide, name: string, settings: readonly string[]): string {
  const file = join(directory, `${name}.properties`);
  const defaults = [
    'process.roles=broker,controller',
    'node.id=1',
    'listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
    'controller.listener.names=CONTROLLER',
    `log.dirs=${join(directory, name)}`,
  ];
  writeFileSync(file, [...defaults, ...settings].join('\n'));
  return file;
}

/** Hides random ids, and the credentials that only Kafka prints. Kafka lists the directories in the order of a hash map. */
function normalize(stdout: string): string {
  return stdout
    .replace(/(^|directory\.id=)[\w-]{22}(?=$|,)/m, '$1ID')
    .replace(/, ApiMessageAndVersion\(UserScramCredentialRecord\(.*?\) at version 0\)/, '')
    .replace(/(?:^Formatting .*\n)+/m, (lines) => lines.split('\n').toSorted().join('\n'));
}
