/** Tests how the fetches of @platformatic/kafka are treated differently from other clients'. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, type FetchRequest } from '@jackdaw/protocol';
import type { FetchPartition } from '../../../src/core/fetch/fetch-partitions.ts';
import { failed } from '../../../src/core/fetch/read-partition.ts';
import { PlatformaticFetches } from '../../../src/core/workarounds/platformatic-fetches.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { traitsOf } from './client-traits.ts';

const platformatic = traitsOf({ openingCorrelationId: 1 });
const java = traitsOf({ clientSoftware: 'apache-kafka-java 4.4.0', apiVersionsVersion: 4 });

function fetchesOf(leader: number, disabled: string[] = []): PlatformaticFetches {
  const image = {
    topicsById: new Map([['id', { partitions: new Map([[0, { leader, leaderEpoch: 1 }]]) }]]),
  } as unknown as MetadataImage;
  return new PlatformaticFetches({ nodeId: 1, image: () => image, switches: new WorkaroundSwitches(() => disabled) });
}

test('@platformatic/kafka gets no fetch session', () => {
  const request = { sessionId: 0, sessionEpoch: 0 } as FetchRequest;
  assert.equal(fetchesOf(1).maybeDeclineSession(request, platformatic, 17).sessionEpoch, -1);
  assert.equal(fetchesOf(1).maybeDeclineSession(request, platformatic, 12), request);
  assert.equal(fetchesOf(1).maybeDeclineSession(request, java, 17), request);
  assert.equal(fetchesOf(1, ['platformatic-sessions']).maybeDeclineSession(request, platformatic, 17), request);
});

test('a former leader redirects @platformatic/kafka instead of failing its fetch', () => {
  const requested = { topicId: 'id', partition: 0 } as FetchPartition;
  for (const read of [failed(ErrorCode.NOT_LEADER_OR_FOLLOWER), failed(ErrorCode.FENCED_LEADER_EPOCH)]) {
    const { errorCode, preferredReadReplica, sizeBytes } = fetchesOf(2).maybeRedirect(requested, read, platformatic, 17);
    assert.deepEqual([errorCode, preferredReadReplica, sizeBytes], [ErrorCode.NONE, 2, 0]);
    assert.equal(fetchesOf(2).maybeRedirect(requested, read, java, 17), read);
    for (const leader of [1, -1]) assert.equal(fetchesOf(leader).maybeRedirect(requested, read, platformatic, 17), read);
  }
  const denied = failed(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  assert.equal(fetchesOf(2).maybeRedirect(requested, denied, platformatic, 17), denied);
});

test('a client that ignores the redirects gets the error, so that it refreshes its metadata', () => {
  const fetches = fetchesOf(2);
  const requested = { topicId: 'id', partition: 0 } as FetchPartition;
  const read = failed(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const isRedirected = Array.from({ length: 6 }, () => fetches.maybeRedirect(requested, read, platformatic, 17) !== read);
  assert.deepEqual(isRedirected, [true, true, true, true, false, false]);
  assert.notEqual(fetches.maybeRedirect(requested, read, { ...platformatic }, 17), read);
});
