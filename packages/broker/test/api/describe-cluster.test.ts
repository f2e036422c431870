/** Tests which clients get the brokers' machines and load from DescribeCluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DescribeClusterResponseDraft } from '@jackdaw/protocol';
import { describeClusterHandler } from '../../src/api/60-describe-cluster.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { imageOfTopics } from '../test-images.ts';
import { contextOf } from './test-context.ts';

async function describeFor({ wantsMachines, isAuthorized }: { wantsMachines: boolean; isAuthorized: boolean }) {
  const image = imageOfTopics([]);
  image.replay({
    type: 'registerBroker',
    brokerId: 1,
    isMigratingZkBroker: false,
    incarnationId: 'AAAAAAAAAAAAAAAAAAAACA',
    brokerEpoch: 1,
    endPoints: [{ name: 'PLAINTEXT', host: 'a', port: 9092, securityProtocol: 0 }],
    features: [],
    rack: null,
    fenced: false,
    inControlledShutdown: false,
    logDirs: [],
    logDirPaths: [],
    cordonedLogDirs: null,
    fileSettings: null,
    machine: 'node-7',
    instance: 2,
  });
  const broker = {
    image: () => image,
    clusterId: () => 'c',
    controllerId: () => 1,
    loopLoad: () => ({ cores: 8 }),
  } as unknown as BrokerServices;
  const context = contextOf(2);
  const access = { ...context.access, wouldAllow: () => isAuthorized };
  const request = {
    endpointType: 1,
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: true,
    wantsMachines,
    wantsLoad: wantsMachines,
  };
  const { brokers, cores } = (await describeClusterHandler.handle(broker, request, {
    ...context,
    access,
  })) as DescribeClusterResponseDraft;
  assert.equal(brokers.length, 1);
  return [brokers[0]?.machine, cores];
}

test('machines and load are sent only to a client that asks for it and may describe the cluster', async () => {
  assert.deepEqual(await describeFor({ wantsMachines: true, isAuthorized: true }), ['node-7', 8]);
  assert.deepEqual(await describeFor({ wantsMachines: true, isAuthorized: false }), [undefined, undefined]);
  assert.deepEqual(await describeFor({ wantsMachines: false, isAuthorized: true }), [undefined, undefined]);
});
