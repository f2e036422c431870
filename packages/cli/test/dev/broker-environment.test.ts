/**
 * Tests which environment variables are passed to the brokers of `dev up`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { brokerEnvironment } from '../../src/dev/broker-environment.ts';
import { brokerSettings } from '../../src/dev/broker-process.ts';
import type { DevState } from '../../src/dev/state-format.ts';
import { brokerPaths } from '../../src/dev/state.ts';

const broker = { id: 2, port: 9093, grpcPort: 9193, adminPort: 9645, ...brokerPaths('/data', 2), process: null };
const state: DevState = { version: 1, clusterId: 'c', sets: [], brokers: [{ ...broker, id: 1 }, broker] };

test('environment variables configure dev brokers, except those for identity, addresses and directories', async () => {
  const compose = {
    CLUSTER_ID: 'other',
    KAFKA_BROKER_ID: '7',
    KAFKA_CFG_NODE_ID: '7',
    KAFKA_INTER_BROKER_LISTENER_NAME: 'INTERNAL',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT',
    KAFKA_MIN_INSYNC_REPLICAS: '2',
    KAFKA_TOPIC: 'orders',
  };
  const ours = {
    JACKDAW_DEV_DIR: '/data',
    JACKDAW_BROKER_ID: '7',
    JACKDAW_METADATA_LOG_DIR: '/one/for/all',
    JACKDAW_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: 'elsewhere:1',
    JACKDAW_DURABILITY: 'page-cache',
    JACKDAW_LOG_RETENTION_MS: '777000',
  };
  const { env, kafkaVariables } = await brokerEnvironment({ PATH: '/bin', ...compose, ...ours });
  assert.equal(env['PATH'], '/bin');
  assert.deepEqual(kafkaVariables, ['KAFKA_MIN_INSYNC_REPLICAS']);
  const surroundings = { host: 'localhost', call: { program: 'jackdaw', dataDirOption: '' } };
  const loaded = loadConfig({ env, sets: brokerSettings(state, broker, surroundings) });
  assert.ok(loaded.ok, JSON.stringify(loaded));
  const { config } = loaded;
  assert.deepEqual([config.nodeId, config.metadataLogDir, config.view.number('min.insync.replicas')], [2, '/data/broker-2', 2]);
  assert.deepEqual([config.view.string('jackdaw.durability'), config.view.number('log.retention.ms')], ['page-cache', 777_000]);
});
