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

const platformatic = { ...traitsOf({ openingCorrelationId: 1 }), requestCount: 1 };
const java = { ...traitsOf({ clientSoftware: 'apache-kafka-java 4.4.0', apiVersionsVersion: 4 }), requestCount: 1 };

function fetchesOf(leader: number, disabled: string[] = []): PlatformaticFetches {
  const image = {
    topicsById: new Map([['id', { partitions: new Map([[0, { leader }]]) }]]),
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

test('a client that ignores the redirects gets an error now and then, but never two in a row', () => {
  const read = failed(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  /** Returns the numbers of the fetches that fail, when they are this many requests apart. */
  const failedFetches = (step: number): number[] => {
    const [fetches, connection] = [fetchesOf(2), { ...platformatic }];
    const fails = (): boolean =>
      fetches.maybeRedirect({ topicId: 'id', partition: 0 } as FetchPartition, read, connection, 17) === read;
    return Array.from({ length: 11 }, (_, i) => i + 1).filter(() => {
      connection.requestCount += step;
      assert.equal(fails(), fails());
      return fails();
    });
  };
  assert.deepEqual(failedFetches(1), [5, 10]);
  assert.deepEqual(failedFetches(100), []);
});
