/** Tests how the quorum leader validates voter changes, and the error codes that it returns for them (KIP-853). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kraftVersionFeature, MetadataImage } from '@jackdaw/metadata';
import { errorName, zeroUuid, type AddRaftVoterRequest } from '@jackdaw/protocol';
import type { VoterChange } from '@jackdaw/raft';
import type { VoterChangeOutcome } from '../../../src/core/quorum/pending-voter-changes.ts';
import type { QuorumDriver } from '../../../src/core/quorum/quorum-driver.ts';
import { VoterRequests } from '../../../src/core/quorum/voter-requests.ts';
import type { PingResponseMessage } from '../../../src/runtime/rpc/messages.ts';
import type { RpcFailure } from '../../../src/runtime/rpc/rpc-network.ts';
import { encodeEndpoints } from '../../../src/runtime/rpc/voter-codec.ts';

const listeners = [{ name: 'CONTROLLER', host: 'node4', port: 9093 }];
const addNode4: AddRaftVoterRequest = {
  clusterId: 'cluster',
  timeoutMs: 1_000,
  voterId: 4,
  voterDirectoryId: 'vote-4',
  listeners,
  ackWhenCommitted: true,
};
const node4: PingResponseMessage = {
  clusterId: 'cluster',
  nodeId: 4,
  incarnationId: 'run',
  features: [{ name: kraftVersionFeature, minSupportedVersion: 0, maxSupportedVersion: 1 }],
  isController: true,
  directoryId: 'vote-4',
  logDirectoryIds: ['log-4'],
};

interface LeaderOptions {
  readonly ping?: PingResponseMessage | RpcFailure;
  readonly outcome?: VoterChangeOutcome;
  readonly kraftVersion?: number;
}

/** Creates the leader of voters 1 to 3, of which 3 has never run. `changes` collects the changes that reach Raft. */
function newLeader({ ping = node4, outcome = { kind: 'committed', changeId: 1 }, kraftVersion = 1 }: LeaderOptions = {}) {
  const image = new MetadataImage();
  image.replay({ type: 'featureLevel', name: kraftVersionFeature, featureLevel: kraftVersion });
  const changes: VoterChange[] = [];
  const quorum = {
    status: { id: 1, term: 1 },
    voters: new Map(
      [1, 2, 3].map((id) => [id, { directoryId: id === 3 ? null : `vote-${id}`, isVacant: false, data: encodeEndpoints([]) }]),
    ),
    changeVoters: (change: VoterChange) => {
      changes.push(change);
      return Promise.resolve(outcome);
    },
  };
  const requests = new VoterRequests({
    quorum: () => quorum as unknown as QuorumDriver,
    image: () => image,
    clusterId: () => 'cluster',
    listenerName: 'CONTROLLER',
    ping: () => Promise.resolve(ping),
  });
  return { requests, changes };
}

function textOf({ errorCode, errorMessage }: { errorCode?: number; errorMessage?: string | null }): string {
  return `${errorName(errorCode ?? 0)}: ${errorMessage}`;
}

test('an invalid AddRaftVoter request is rejected before it reaches Raft', async () => {
  const cases: [Partial<AddRaftVoterRequest>, RegExp][] = [
    [{ clusterId: 'other' }, /^INCONSISTENT_CLUSTER_ID/],
    [{ voterId: -1 }, /^INVALID_REQUEST: .*both a voter id and a directory id/],
    [{ voterDirectoryId: zeroUuid }, /^INVALID_REQUEST: .*both a voter id and a directory id/],
    [{ listeners: [] }, /^INVALID_REQUEST: .*listener CONTROLLER/],
    [{ voterId: 2 }, /^DUPLICATE_VOTER: .*1, 2, 3/],
    [{ voterDirectoryId: 'replaced-disk' }, /^INVALID_VOTER_KEY: .*vote-4, not replaced-disk/],
  ];
  for (const [fields, expected] of cases) {
    const { requests, changes } = newLeader();
    assert.match(textOf(await requests.add({ ...addNode4, ...fields })), expected);
    assert.deepEqual(changes, []);
  }
});

test('a node that could not vote is not added, because it would count against the majority', async () => {
  const cases: [PingResponseMessage | RpcFailure, RegExp][] = [
    ['refused', /^REQUEST_TIMED_OUT: .*connection refused at node4:9093/],
    ['failed', /^REQUEST_TIMED_OUT: .*no response at node4:9093/],
    [{ ...node4, nodeId: 5 }, /^INVALID_REQUEST: .*is node 5, not node 4/],
    [{ ...node4, features: [] }, /^INVALID_REQUEST: .*kraft\.version is 1/],
    [{ ...node4, isController: false }, /^INVALID_REQUEST: .*no controller role/],
  ];
  for (const [ping, expected] of cases) {
    const { requests, changes } = newLeader({ ping });
    assert.match(textOf(await requests.add(addNode4)), expected);
    assert.deepEqual(changes, []);
  }
});

test('a voter that is named by a log directory is added with the directory of its vote', async () => {
  const { requests, changes } = newLeader();
  assert.match(textOf(await requests.add({ ...addNode4, clusterId: null, voterDirectoryId: 'log-4' })), /^NONE/);
  assert.deepEqual(changes, [{ kind: 'add', id: 4, directoryId: 'vote-4', data: encodeEndpoints(listeners) }]);
});

test('the voters of a static quorum cannot be changed', async () => {
  const { requests, changes } = newLeader({ kraftVersion: 0 });
  assert.match(textOf(await requests.add(addNode4)), /^UNSUPPORTED_VERSION/);
  assert.match(
    textOf(await requests.remove({ clusterId: null, voterId: 2, voterDirectoryId: 'vote-2' })),
    /^UNSUPPORTED_VERSION/,
  );
  assert.deepEqual(changes, []);
});

test('a removal with an outdated directory id does not name the current voter', async () => {
  const { requests, changes } = newLeader({ outcome: { kind: 'noVoter' } });
  const response = await requests.remove({ clusterId: null, voterId: 2, voterDirectoryId: 'replaced-disk' });
  assert.match(textOf(response), /^VOTER_NOT_FOUND: Node 2 with directory id replaced-disk/);
  assert.deepEqual(changes, [{ kind: 'remove', id: 2, directoryId: 'replaced-disk' }]);
});

test('only a voter that has never run is removed without a directory id', async () => {
  const { requests, changes } = newLeader();
  assert.match(textOf(await requests.remove({ clusterId: null, voterId: 2, voterDirectoryId: zeroUuid })), /^INVALID_REQUEST/);
  assert.match(textOf(await requests.remove({ clusterId: null, voterId: 3, voterDirectoryId: zeroUuid })), /^NONE/);
  assert.deepEqual(changes, [{ kind: 'remove', id: 3, directoryId: null }]);
});

test('a failed change is retriable only if a retry can succeed, and reports whether it may have taken effect', async () => {
  const cases: [VoterChangeOutcome, RegExp][] = [
    [{ kind: 'notLeader', leaderId: 2 }, /^NOT_CONTROLLER/],
    [{ kind: 'busy' }, /^REQUEST_TIMED_OUT/],
    [{ kind: 'timedOut', wasProposed: false }, /^REQUEST_TIMED_OUT: .*nothing has changed/],
    [{ kind: 'lost', changeId: 1, wasProposed: true }, /^REQUEST_TIMED_OUT: .*not known to be committed/],
    [{ kind: 'lastVoter' }, /^INVALID_REQUEST/],
    [
      { kind: 'noMajority', changeId: 1, missing: [3] },
      /^INVALID_REQUEST: Without node 2, 1 of 2 voters .* majority is 2\. Node 3/,
    ],
  ];
  for (const [outcome, expected] of cases) {
    const { requests } = newLeader({ outcome });
    assert.match(textOf(await requests.remove({ clusterId: null, voterId: 2, voterDirectoryId: 'vote-2' })), expected);
  }
});
