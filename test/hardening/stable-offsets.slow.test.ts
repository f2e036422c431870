/** Tests on real brokers that a coordinator without a controller returns stable offsets while it can confirm its role (D30). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeDirectory, until } from '@jackdaw/harness';
import { apis, ErrorCode } from '@jackdaw/protocol';
import { freePorts } from '@jackdaw/testing';
import { BrokerProcess } from './broker-process.ts';
import { RawConnection } from './raw-connection.ts';

const needsSignals = { skip: process.platform === 'win32' && 'needs SIGSTOP' };

test('stable offsets are returned without a controller, but not while a replica is silent', needsSignals, async (t) => {
  const ports = await freePorts(6);
  const [controller, ...brokers] = [1, 2, 3].map((nodeId) => {
    const [port = 0, controllerPort = 0] = ports.slice(2 * nodeId - 2);
    const role = nodeId === 1 ? [`listeners=CONTROLLER://127.0.0.1:${controllerPort}`, 'process.roles=controller'] : [];
    const settings = [
      `controller.quorum.voters=1@127.0.0.1:${ports[1]}`,
      'offsets.topic.num.partitions=1',
      'offsets.topic.replication.factor=2',
      'process.roles=broker',
      ...role,
    ];
    const node = new BrokerProcess({ nodeId, port, controllerPort, dataDir: makeDirectory('stable-offsets'), settings });
    t.after(() => node.kill());
    return node;
  });
  const open = async (port: number): Promise<RawConnection> => {
    const opened = await RawConnection.open(port);
    t.after(() => opened.close());
    return opened;
  };
  await Promise.all(brokers.map((broker) => broker.whenServing()));
  const bootstrap = await open(brokers[0]?.port ?? 0);
  const orders = { name: 'orders', numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] };
  await until('the topic', async () => {
    const body = { topics: [orders], timeoutMs: 10_000, validateOnly: false };
    return (await bootstrap.request({ ...apis.createTopics, version: 5, body })).topics[0]?.errorCode === ErrorCode.NONE;
  });
  const port = await until('a coordinator', async () => {
    const body = { keyType: 0, coordinatorKeys: ['billing'] };
    const [found] = (await bootstrap.request({ ...apis.findCoordinator, version: 4, body })).coordinators;
    return found?.errorCode === ErrorCode.NONE && found.port;
  });
  const coordinator = await open(port);
  await until('the commit', async () => {
    const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }] }];
    const body = { groupId: 'billing', generationIdOrMemberEpoch: -1, memberId: '', topics };
    const response = await coordinator.request({ ...apis.offsetCommit, version: 8, body });
    return response.topics[0]?.partitions[0]?.errorCode === ErrorCode.NONE;
  });
  const fetchOffset = async (requireStable: boolean): Promise<[errorCode: number, offset: number | undefined]> => {
    const body = { groupId: 'billing', topics: [{ name: 'orders', partitionIndexes: [0] }], requireStable };
    const { errorCode, topics } = await coordinator.request({ ...apis.offsetFetch, version: 7, body });
    return [errorCode, topics[0]?.partitions[0]?.committedOffset];
  };

  await controller?.kill();
  const follower = brokers.find((broker) => broker.port !== port) ?? assert.fail('no follower');
  process.kill(follower.pid, 'SIGSTOP');
  await until('the rejection', async () => (await fetchOffset(true))[0] === ErrorCode.NOT_COORDINATOR);
  assert.deepEqual(await fetchOffset(false), [ErrorCode.NONE, 7]);

  process.kill(follower.pid, 'SIGCONT');
  await until('the confirmation', async () => (await fetchOffset(true))[0] === ErrorCode.NONE);
  assert.deepEqual(await fetchOffset(true), [ErrorCode.NONE, 7]);
});
