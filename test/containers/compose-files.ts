/**
 * Runs the files in compose/, which are written for Kafka's images, with Jackdaw's image.
 *
 * In each file, the service `kafka` has a health check and a port on the host, and the topic `orders` gets three partitions and
 * the record `seed` without the test's help. The records must survive the removal of the containers.
 */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import type { SASLOptions } from 'kafkajs';
import { composeCommand, docker, succeed, type ImageCheck } from './docker.ts';
import { expectRecords, writeRecord } from './records.ts';

const directory = fileURLToPath(new URL('../../../test/containers/compose/', import.meta.url));
const timeout = { timeoutMs: 240_000, intervalMs: 500 };

export const composeChecks: readonly ImageCheck[] = [
  check('apache-single'),
  check('apache-isolated'),
  check('confluent-single'),
  check('confluent-cluster'),
  check('bitnami-single'),
  check('bitnami-sasl', { mechanism: 'scram-sha-512', username: 'billing', password: 'billing"secret' }),
];

function check(layout: string, sasl?: SASLOptions): ImageCheck {
  return { name: `Compose: ${layout}`, run: (image) => runLayout(layout, image, sasl) };
}

async function runLayout(layout: string, image: string, sasl: SASLOptions | undefined): Promise<void> {
  const [port, second, third] = (await freePorts(3)).map(String) as [string, string, string];
  const [file, ...prefix] = composeCommand();
  const project = ['-p', `jackdaw-${layout}-${process.pid}`, '-f', `${directory}${layout}.yml`];
  const env = { IMAGE: image, PORT: port, PORT_2: second, PORT_3: third, COMPOSE_HTTP_TIMEOUT: '300' };
  const compose = (...args: string[]): Promise<string> => succeed(file, [...prefix, ...project, ...args], env);
  const address = `localhost:${port}`;
  const up = async (): Promise<string> => {
    await compose('up', '-d');
    const id = await compose('ps', '-q', 'kafka');
    const health = (): Promise<string> => docker('inspect', '-f', '{{.State.Health.Status}}', id);
    await until('kafka is healthy', async () => (await health()) === 'healthy', timeout);
    return id;
  };
  try {
    const id = await up();
    if ((await compose('config', '--services')).split('\n').includes('init')) {
      assert.equal(await docker('wait', await compose('ps', '-a', '-q', 'init')), '0');
    }
    const partitions = (): Promise<string> =>
      docker('exec', id, 'bash', '-c', 'ls -d /{var/lib,bitnami}/kafka/data/orders-* || true');
    await until('the volume has three partitions', async () => (await partitions()).split('\n').length === 3, timeout);
    await writeRecord(address, 'orders', 'from the host', sasl);
    await expectRecords(address, 'orders', ['seed', 'from the host'], sasl);
    await compose('down');
    await up();
    await expectRecords(address, 'orders', ['seed', 'from the host'], sasl);
  } catch (error) {
    throw new Error(`${String(error)}\n${await compose('logs', '--no-color', '--tail', '15')}`, { cause: error });
  } finally {
    await compose('down', '--volumes', '--timeout', '0');
  }
}
