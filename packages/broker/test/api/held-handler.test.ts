/** Tests how long a group's requests wait for a coordinator that is not ready. Time advances whenever a timer is set. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import type { ApiHandler, RequestContext } from '../../src/api/dispatch/handler.ts';
import { heldWhileLoading } from '../../src/api/dispatch/held-handler.ts';

interface Timeline {
  /** When this broker learns of the offsets topic. */
  readonly topicAtMs?: number;
  /** Until this time, the metadata names broker 2 as the leader, and afterwards this broker. */
  readonly leaderAtMs?: number;
  readonly loadedAtMs?: number;
  readonly isOtherLost?: boolean;
}

/** Returns the time at which the request was handled, or 'at once' if that happened synchronously. */
async function handledAt(timeline: Timeline, request: object = { groupId: 'billing' }): Promise<unknown> {
  const { topicAtMs = 0, leaderAtMs = 0, loadedAtMs = Infinity, isOtherLost = false } = timeline;
  let [nowMs, mutes] = [0, 0];
  const broker = {
    nodeId: 1,
    clock: { monotonicMs: () => nowMs },
    timers: {
      setTimer: (delayMs: number, callback: () => void) => {
        assert.equal(mutes, 1, 'a later request on the connection could overtake this one');
        nowMs += delayMs;
        queueMicrotask(callback);
      },
    },
    groups: { partitionOf: () => (nowMs < topicAtMs ? null : 0), isLoaded: () => nowMs >= loadedAtMs },
    image: () => ({ topicByName: () => ({ partitions: new Map([[0, { leader: nowMs < leaderAtMs ? 2 : 1 }]]) }) }),
    lostPeers: { isAboutToBeFenced: () => isOtherLost },
  } as unknown as BrokerServices;
  const context = { receivedMs: 0, connection: { mute: () => mutes++, unmute: () => mutes-- } } as unknown as RequestContext;
  const handler = heldWhileLoading({ apiKey: ApiKey.OffsetFetch, handle: () => nowMs } as unknown as ApiHandler);
  const outcome = handler.handle(broker, request, context);
  const atMs: unknown = outcome instanceof Promise ? await outcome : 'at once';
  assert.equal(mutes, 0);
  return atMs;
}

test("a group's request waits while its coordinator loads, for at most 2 s", async () => {
  assert.equal(await handledAt({ loadedAtMs: 300 }), 300);
  assert.equal(await handledAt({ loadedAtMs: 300 }, { groupId: '', groups: [{ groupId: 'billing' }] }), 300);
  assert.equal(await handledAt({}), 2_000);
});

test('a broker that was named as the coordinator before it knew waits for its metadata, and then for the load', async () => {
  assert.equal(await handledAt({ topicAtMs: 100, loadedAtMs: 900 }), 900);
  assert.equal(await handledAt({ isOtherLost: true, leaderAtMs: 100, loadedAtMs: 900 }), 900);
  assert.equal(await handledAt({ topicAtMs: Infinity }), 500);
});

test('nothing is held by a loaded coordinator, however busy, or by a broker that is not the coordinator', async () => {
  assert.equal(await handledAt({ loadedAtMs: 0 }), 'at once');
  assert.equal(await handledAt({ leaderAtMs: Infinity }), 'at once');
});
