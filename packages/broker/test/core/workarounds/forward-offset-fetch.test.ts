/** Tests the OffsetFetch handler of a former coordinator, with a fake of the current one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, zeroUuid, type OffsetFetchRequest, type OffsetFetchResponse } from '@jackdaw/protocol';
import { fetchOffsetsForBroker, offsetFetchHandler } from '../../../src/api/09-offset-fetch.ts';
import type { BrokerServices } from '../../../src/api/dispatch/broker-services.ts';
import type { RequestContext } from '../../../src/api/dispatch/handler.ts';
import { PeerError } from '../../../src/core/peers/peer-client.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';

const topicNames = ['orders', 'secret'];
const idOf = (name: string): string => `id-of-${name}`;

type Coordinator = 'current' | 'moved-again' | 'unreachable';

function brokerOf(coordinator: Coordinator = 'current') {
  const forwarded: OffsetFetchRequest[] = [];
  const image = {
    topicIdsByName: new Map(topicNames.map((name) => [name, idOf(name)])),
    topicsById: new Map(topicNames.map((name) => [idOf(name), { name }])),
    topicByName: () => ({ partitions: new Map([[0, { leader: 2 }]]) }),
  };
  const call = (_brokerId: number, _api: unknown, { request }: { request: OffsetFetchRequest }): Promise<unknown> => {
    forwarded.push(request);
    if (coordinator === 'unreachable') return Promise.reject(new PeerError(ErrorCode.NETWORK_EXCEPTION, 'no connection'));
    const topicIds = request.groups[0]?.topics?.map(({ topicId }) => topicId) ?? topicNames.map(idOf);
    const topics = topicIds.map((topicId) => ({ name: '', topicId, partitions: [{ committedOffset: 7, errorCode: 0 }] }));
    const errorCode = coordinator === 'moved-again' ? ErrorCode.NOT_COORDINATOR : ErrorCode.NONE;
    return Promise.resolve({ groups: [{ groupId: 'billing', topics, errorCode }] });
  };
  const broker = {
    image: () => image,
    groups: { shardOf: () => ErrorCode.NOT_COORDINATOR },
    peers: { call },
    leadership: { isNeeded: false },
    workarounds: { switches: new WorkaroundSwitches(() => []) },
  } as unknown as BrokerServices;
  return { broker, forwarded };
}

function requestOf(names: readonly string[] | null, requireStable = false): OffsetFetchRequest {
  const topics = names?.map((name) => ({ name, topicId: zeroUuid, partitionIndexes: [0] })) ?? null;
  return { groupId: '', topics: [], requireStable, groups: [{ groupId: 'billing', memberId: null, memberEpoch: -1, topics }] };
}

/** Returns the group's error code, or each topic's name with its offset or its error code. */
async function fetch(broker: BrokerServices, request: OffsetFetchRequest, client: object = {}, denied = ''): Promise<unknown> {
  const allows = (_action: unknown, name: string): boolean => name !== denied;
  const connection = { clientSoftware: 'librdkafka 2.16.0', isGroupMember: false, ...client };
  const context = { version: 9, connection, access: { isOpen: false, allows, wouldAllow: allows } } as unknown as RequestContext;
  const { groups } = (await offsetFetchHandler.authorizeAndHandle(broker, request, context)) as OffsetFetchResponse;
  if (groups[0]?.errorCode !== ErrorCode.NONE) return groups[0]?.errorCode;
  return groups[0].topics.map(({ name, partitions: [first] }) => [
    name,
    first?.errorCode === 0 ? first.committedOffset : 'error',
  ]);
}

test("a former coordinator forwards the OffsetFetch of librdkafka's admin client", async () => {
  assert.deepEqual(await fetch(brokerOf().broker, requestOf(['orders', 'missing'])), [
    ['orders', 7],
    ['missing', -1],
  ]);
});

test('group members and other libraries get NOT_COORDINATOR', async () => {
  const { broker, forwarded } = brokerOf();
  for (const client of [{ isGroupMember: true }, { clientSoftware: 'apache-kafka-java 4.4.0' }]) {
    assert.equal(await fetch(broker, requestOf(null), client), ErrorCode.NOT_COORDINATOR);
  }
  assert.deepEqual(forwarded, []);
});

test("a forwarded OffsetFetch keeps the caller's permissions", async () => {
  const { broker, forwarded } = brokerOf();
  assert.equal(await fetch(broker, requestOf(null), {}, 'billing'), ErrorCode.GROUP_AUTHORIZATION_FAILED);
  assert.equal(forwarded.length, 0);
  assert.deepEqual(await fetch(broker, requestOf(null), {}, 'secret'), [['orders', 7]]);
  assert.deepEqual(await fetch(broker, requestOf(topicNames), {}, 'secret'), [
    ['orders', 7],
    ['secret', 'error'],
  ]);
});

test('requireStable is forwarded', async () => {
  const { broker, forwarded } = brokerOf();
  assert.deepEqual(await fetch(broker, requestOf(['orders'], true)), [['orders', 7]]);
  assert.equal(forwarded[0]?.requireStable, true);
});

test('an OffsetFetch is forwarded at most once, and a failure makes the client retry', async () => {
  for (const coordinator of ['moved-again', 'unreachable'] as const) {
    const { broker, forwarded } = brokerOf(coordinator);
    assert.equal(await fetch(broker, requestOf(null)), ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    assert.equal((await fetchOffsetsForBroker(broker, requestOf(null), 10)).groups[0]?.errorCode, ErrorCode.NOT_COORDINATOR);
    assert.equal(forwarded.length, 1);
  }
});

test("the coordinator applies a broker's requireStable, and says so for a 0.8.0 broker", async () => {
  const seen: boolean[] = [];
  const offsetFetch = (
    { requireStable }: { requireStable: boolean },
    _context: unknown,
    reply: (group: object) => void,
  ): void => {
    seen.push(requireStable);
    reply({ groupId: 'billing', topics: [], errorCode: ErrorCode.NONE });
  };
  const groups = { shardOf: () => ({ offsetFetch }), now: () => ({}) };
  const broker = { groups, leadership: { isNeeded: false } } as unknown as BrokerServices;
  assert.equal((await fetchOffsetsForBroker(broker, requestOf(null, true), 10)).isStable, true);
  assert.deepEqual(seen, [true]);
});
