/**
 * Pins the API versions that brokers use to call the controller. Brokers of 0.8.0 support no higher ones, so newer versions are
 * only for clients until brokers can negotiate them.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { controllerApis } from '../../../src/core/quorum/controller-apis.ts';

test('controller calls use versions that 0.8.0 supports', () => {
  const versions = Object.fromEntries(Object.entries(controllerApis).map(([name, { apiVersion }]) => [name, apiVersion]));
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
    updateFeatures: 2,
    alterPartitionReassignments: 1,
    createAcls: 3,
    deleteAcls: 3,
    createDelegationToken: 3,
    renewDelegationToken: 2,
    expireDelegationToken: 2,
    alterClientQuotas: 1,
    alterUserScramCredentials: 0,
    allocateNodeId: 0,
    registerFirstUsers: 0,
    importUsers: 0,
    alterMirrorTopics: 0,
    updateTiers: 0,
    confirmBackup: 0,
    recordManifest: 0,
    reportStoreAhead: 0,
    alterStore: 0,
    sidelineBroker: 0,
    describeSickBrokers: 0,
    addRaftVoter: 1,
    removeRaftVoter: 0,
    updateRaftVoter: 0,
  });
});
