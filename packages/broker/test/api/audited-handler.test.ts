/** Tests that a pipelined offset commit cannot overtake one that is being audited. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { audited } from '../../src/api/dispatch/audited-handler.ts';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import type { ApiHandler, RequestContext } from '../../src/api/dispatch/handler.ts';
import { anonymous } from '../../src/core/security/principal.ts';
import { contextOf } from './test-context.ts';

/** Starts a commit of 500 partitions on a broker whose time slices are always used up. */
function startCommit(generationIdOrMemberEpoch: number) {
  const events: string[] = [];
  let nowMs = 0;
  const broker: unknown = {
    clock: { monotonicMs: () => (nowMs += 1) },
    scheduler: { defer: setImmediate },
    groups: { committedOffsetOf: () => () => null },
    controller: { retryCountOf: () => 0 },
    audit: { record: () => undefined },
  };
  const connection = { principal: anonymous, mute: () => events.push('mute'), unmute: () => events.push('unmute') };
  const context = contextOf(8, { clientId: 'consumer', connection } as unknown as RequestContext);
  const handle = () => (events.push('commit'), { topics: [] });
  const handler = audited({ apiKey: ApiKey.OffsetCommit, handle, authorizeAndHandle: handle } as unknown as ApiHandler);
  const partitions = Array.from({ length: 500 }, (_, partitionIndex) => ({ partitionIndex, committedOffset: 1 }));
  const request = { groupId: 'g', generationIdOrMemberEpoch, topics: [{ name: 't', partitions }] };
  return { events, response: handler.handle(broker as BrokerServices, request, context) };
}

test('D2: a commit that the audit trail defers mutes its connection until it is done', async () => {
  const { events, response } = startCommit(-1);
  assert.deepEqual(events, ['mute']);
  await response;
  assert.deepEqual(events, ['mute', 'commit', 'unmute']);
});

test("a group member's commit starts at once, and does not mute its connection", () => {
  assert.deepEqual(startCommit(3).events, ['commit']);
});
