/**
 * Tests that a broker reports a replica's directory to the controller whenever the metadata disagrees.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { directoryIds } from '@jackdaw/metadata';
import { ErrorCode, type AssignReplicasToDirsRequest, type AssignReplicasToDirsResponse } from '@jackdaw/protocol';
import { Partition, type DesiredPartition } from '../../../src/core/replica/partition.ts';
import { ReplicaDirectories } from '../../../src/core/replica/replica-directories.ts';

const oldDirectory = 'AAAAAAAAAAAAAAAAAAAAAQ';
const newDirectory = 'AAAAAAAAAAAAAAAAAAAAAg';
const topicId = 'AAAAAAAAAAAAAAAAAAAAAw';

function desired(directoryId: string): DesiredPartition {
  const state = { leader: 2, leaderEpoch: 0, partitionEpoch: 0, replicas: [1, 2], isr: [2] };
  return { state, isRecovering: false, isLost: directoryId === directoryIds.lost, isOnlyCandidate: false, directoryId };
}

interface Fixture {
  readonly directories: ReplicaDirectories;
  readonly told: AssignReplicasToDirsRequest[];
  broker: { epoch: number };
  /** Fires the pending timer and waits for its effects. */
  turn: () => Promise<void>;
}

function fixture(): Fixture {
  const told: AssignReplicasToDirsRequest[] = [];
  const broker = { epoch: 7 };
  let due: (() => void) | null = null;
  const directories = new ReplicaDirectories({
    clock: new ManualClock(),
    scheduler: {
      setTimer: (_, callback) => {
        due = callback;
        return { cancel: () => (due = null) };
      },
      defer: setImmediate,
    },
    nodeId: 1,
    brokerEpoch: () => broker.epoch,
    directoryOf: () => newDirectory,
    assign: (request) => {
      told.push(request);
      const response: AssignReplicasToDirsResponse = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, directories: [] };
      return Promise.resolve(response);
    },
    onLastCopy: () => assert.fail('nothing is damaged'),
    onFailure: (error) => assert.fail(String(error)),
  });
  const turn = async (): Promise<void> => {
    const callback = due;
    due = null;
    callback?.();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { directories, told, broker, turn };
}

function partitionOn(directory: string, partition: number): Partition {
  const host = { clock: new ManualClock(), onCorrupt: () => undefined, onStorageFailure: () => undefined };
  return new Partition({ topicName: 't', topicId, partition }, desired(directory), host);
}

test('a replica on a replaced disk is reported until the metadata has its new directory', async () => {
  const { directories, told, turn } = fixture();
  const replica = partitionOn(oldDirectory, 3);
  directories.check(replica);
  await turn();
  const expected = [{ id: newDirectory, topics: [{ topicId, partitions: [{ partitionIndex: 3 }] }] }];
  assert.deepEqual(told, [{ brokerId: 1, brokerEpoch: 7, directories: expected }]);
  replica.setDesired(desired(newDirectory));
  await turn();
  await turn();
  assert.equal(told.length, 1);
  directories.close();
});

test('directory assignments are reported only once the broker is registered', async () => {
  const { directories, told, broker, turn } = fixture();
  broker.epoch = -1;
  directories.check(partitionOn(oldDirectory, 0));
  await turn();
  assert.equal(told.length, 0);
  broker.epoch = 8;
  await turn();
  assert.equal(told[0]?.brokerEpoch, 8);
  directories.close();
});

test('a replica in its expected directory is not reported', async () => {
  const { directories, told, turn } = fixture();
  directories.check(partitionOn(newDirectory, 0));
  await turn();
  assert.equal(told.length, 0);
  directories.close();
});

test('the replicas of a replaced disk are reported 100 at a time', async () => {
  const { directories, told, turn } = fixture();
  const replica = Array.from({ length: 250 }, (_none, partition) => partitionOn(oldDirectory, partition));
  for (const one of replica) directories.check(one);
  await turn();
  const partitions = told.map((request) => request.directories.length);
  assert.deepEqual(partitions, [100, 100, 50]);
  for (const one of replica) one.setDesired(desired(newDirectory));
  await turn();
  assert.equal(told.length, 3);
  directories.close();
});
