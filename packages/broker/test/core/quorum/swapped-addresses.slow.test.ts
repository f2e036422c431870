/** Tests real nodes that restart with each other's IP addresses while DNS still returns the old ones. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { makeDirectory, skipWithoutSecondLoopback, untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import { controllerApis } from '../../../src/core/quorum/controller-apis.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { startBroker, type Broker } from '../../../src/node/broker.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { createGrpcNetwork } from '../../../src/runtime/rpc/grpc-network.ts';
import type { LinkSettings } from '../../../src/runtime/rpc/rpc-network.ts';

const until = untilWith({ timeoutMs: 60_000, intervalMs: 50 });
const skip = await skipWithoutSecondLoopback();

test('two voters that have swapped IP addresses catch up, and then serve without the third', { skip }, async (context) => {
  const directory = makeDirectory('swapped');
  const [port] = await freePorts(1);
  const dns = new Map([1, 2, 3].map((id) => [`node-${id}.test`, `127.0.0.${id}`]));
  const lookup = (host: string) => Promise.resolve([{ address: dns.get(host) ?? host }]);
  const configured = (settings: LinkSettings) => createGrpcNetwork({ ...settings, dns: { ...settings.dns, lookup } });
  const platform = { ...systemPlatform, rpc: { ...systemPlatform.rpc, configured } };
  const brokers = new Map<number, Broker>();
  const services = new Map<number, BrokerServices>();
  let log = '';
  const start = async (nodeId: number, ip: string): Promise<void> => {
    const sets = [
      `node.id=${nodeId}`,
      `log.dirs=${join(directory, String(nodeId))}`,
      `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://${ip}:${port}`,
      `advertised.listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://node-${nodeId}.test:${port}`,
      `controller.quorum.voters=${[1, 2, 3].map((id) => `${id}@node-${id}.test:${port}`).join()}`,
      'controller.listener.names=CONTROLLER',
      'cluster.id=swapped',
      'admin.port=-1',
    ];
    const loaded = loadConfig({ env: {}, sets });
    assert.ok(loaded.ok, JSON.stringify(loaded));
    const logger = createLogger({ nodeId, level: 'warn', format: 'json', destination: { write: (line) => (log += line) } });
    const onAssembled = (assembled: BrokerServices): void => void services.set(nodeId, assembled);
    brokers.set(nodeId, await startBroker(loaded.config, { logger, platform, includeProcessMetrics: false, onAssembled }));
  };
  context.after(() => Promise.all([...brokers.values()].map((broker) => broker.kill())));
  const createTopic = async (via: number, name: string, replicationFactor: number): Promise<void> => {
    const topics = [{ name, numPartitions: 6, replicationFactor, assignments: [], configs: [] }];
    const request = { topics, timeoutMs: 30_000, validateOnly: false };
    const response = await services.get(via)?.controller.call(controllerApis.createTopics, request, 30_000);
    assert.equal(response?.topics[0]?.errorCode, 0, JSON.stringify(response));
  };
  const isInSync = (): boolean =>
    [...services.values()].every(({ image }) => {
      const partitions = [...image().topicsById.values()].flatMap((topic) => [...topic.partitions.values()]);
      return partitions.length > 0 && partitions.every(({ isr, replicas }) => isr.length === replicas.length);
    });
  const lastSeen = (): string => log.slice(-4_000);
  const whenReady = () => Promise.all([...brokers.values()].map((broker) => broker.whenReady));
  await Promise.all([1, 2, 3].map((id) => start(id, `127.0.0.${id}`)));
  await whenReady();
  await createTopic(3, 'before', 3);
  await until('all replicas are in sync', isInSync, { lastSeen });

  await Promise.all([brokers.get(1)?.kill(), brokers.get(2)?.kill()]);
  await Promise.all([start(1, '127.0.0.2'), start(2, '127.0.0.1')]);
  await until('a node reports the wrong address', () => log.includes('leads to node 2 instead of node 1'));
  // Without a leader, the nodes search for each other, and settle on each other's names.
  await createTopic(3, 'meanwhile', 1);
  dns.set('node-1.test', '127.0.0.2').set('node-2.test', '127.0.0.1');
  await whenReady();
  await until('all replicas are in sync again', isInSync, { lastSeen });

  await brokers.get(3)?.close();
  await createTopic(1, 'after-1', 2);
  await createTopic(2, 'after-2', 2);
});
