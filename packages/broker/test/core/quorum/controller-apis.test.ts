/**
 * Pins the API versions that brokers use to call the controller. Brokers of 0.1.0 support no higher ones, so newer versions are
 * only for clients until brokers can negotiate them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { controllerApis } from '../../../src/core/quorum/controller-apis.ts';

/** Calls that are made only once `jackdaw.version` shows that all brokers support them. */
const sinceLaterLevels = new Set([
  'updateFeatures',
  'alterPartitionReassignments',
  'createAcls',
  'deleteAcls',
  'createDelegationToken',
  'renewDelegationToken',
  'expireDelegationToken',
  'alterClientQuotas',
  'alterUserScramCredentials',
  'allocateNodeId',
  'registerFirstUsers',
  'importUsers',
  'sidelineBroker',
  'describeSickBrokers',
  'alterMirrorTopics',
  'updateTiers',
  'confirmBackup',
  'addRaftVoter',
  'removeRaftVoter',
  'updateRaftVoter',
]);

test('controller calls made before a feature upgrade use versions that 0.1.0 supports', () => {
  const old = Object.entries(controllerApis).filter(([name]) => !sinceLaterLevels.has(name));
  const versions = Object.fromEntries(old.map(([name, { apiVersion }]) => [name, apiVersion]));
  assert.deepEqual(versions, {
    createTopics: 7,
    deleteTopics: 6,
    createPartitions: 3,
    alterConfigs: 2,
    incrementalAlterConfigs: 1,
    electLeaders: 2,
    alterPartition: 3,
    brokerRegistration: 4,
    brokerHeartbeat: 2,
    unregisterBroker: 0,
    describeQuorum: 2,
    allocateProducerIds: 0,
    assignReplicasToDirs: 0,
  });
});
