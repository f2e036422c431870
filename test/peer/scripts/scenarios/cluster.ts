/**
 * Scenarios for kafka-cluster and kafka-broker-api-versions, and for the reports on a cluster with a stopped broker.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '@jackdaw/harness';
import { oneBroker, type Scenario } from '../scenario.ts';
import { adminTool, threeBrokers, withoutTopicIds } from './admin-tool.ts';

export const clusterScenarios: readonly Scenario[] = [
  {
    name: 'cluster: id and endpoints',
    cluster: oneBroker,
    run: async (side) => {
      const { read } = adminTool(side, 'kafka-cluster');
      const file = join(side.directory, 'client.properties');
      writeFileSync(file, 'client.id=probe\n');
      await read('cluster-id');
      await side.compare('kafka-cluster', ['cluster-id', '-b', side.bootstrap, '-c', file]);
      await read(['cluster-id', '--config', file]);
      await read(['cluster-id', '--config', file, '--command-config', file]);
      await read('list-endpoints');
      await read('unregister --id 9');
      await read('unregister-controller --id 1');
      await read('unregister');
      await read('cluster-id --id 1');
      await read('describe');
      await side.compare('kafka-cluster', ['cluster-id']);
    },
  },
  {
    name: 'cluster: API versions',
    cluster: oneBroker,
    run: async (side) => {
      await adminTool(side, 'kafka-broker-api-versions').read([], withCommonApis);
      await adminTool(side, 'kafka-cluster').read('api-versions', withCommonApis);
      await side.compare('kafka-broker-api-versions', []);
    },
  },
  {
    name: 'cluster: a stopped broker',
    cluster: threeBrokers,
    run: async (side) => {
      const cluster = adminTool(side, 'kafka-cluster');
      const topics = adminTool(side, 'kafka-topics', withoutTopicIds);
      await topics.write('--create --topic degraded --replica-assignment 1:2,1:3,3:2 --config min.insync.replicas=2');
      await topics.write('--create --topic lost --replica-assignment 3');
      await cluster.read('list-endpoints');
      await cluster.read('api-versions', withCommonApis);
      await side.stopBroker(3);
      const isFenced = async (): Promise<boolean> => {
        const args = ['list-endpoints', '--include-fenced-brokers', '-b', side.bootstrap];
        return / fenced/.test((await side.run('kafka-cluster', args)).stdout);
      };
      await until('broker 3 is fenced', isFenced, { timeoutMs: 90_000, intervalMs: 500 });
      await cluster.write('list-endpoints');
      await cluster.read('list-endpoints --include-fenced-brokers');
      const describe = '--describe --topic degraded,lost';
      await topics.read(describe);
      await topics.read(`${describe} --under-replicated-partitions`);
      await topics.read(`${describe} --unavailable-partitions`);
      await topics.read(`${describe} --under-min-isr-partitions`);
      await topics.read(`${describe} --at-min-isr-partitions --unavailable-partitions`);
      await topics.write('--delete --topic .*');
      await cluster.write('unregister -i 3');
      await cluster.read('list-endpoints --include-fenced-brokers');
    },
  },
];

/** Drops Jackdaw's own APIs, whose keys start at 20000, and the oldest version of three APIs, which is lower. */
function withCommonApis(stdout: string): string {
  return stdout.replaceAll(/,\n\t\w+\(2\d{4}\): .*\]/g, '').replaceAll(/^(\t\w+\([289]\):) \d to/gm, '$1 up to');
}
