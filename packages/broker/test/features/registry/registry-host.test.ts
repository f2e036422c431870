/** Tests how the schema registry reaches the leader of `_schemas`, also when a call fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Limits } from '@jackdaw/base';
import { nodeCodecs } from '@jackdaw/codecs';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { PeerError } from '../../../src/core/peers/peer-client.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';
import { newRegistry, type BrokerRegistryOptions } from '../../../src/features/registry/registry-host.ts';

const value = { subject: 'orders-value', version: 1, id: 7, schemaType: 'AVRO', schema: '"string"', deleted: false };
const record = {
  key: Buffer.from('{"keytype":"SCHEMA","subject":"orders-value","version":1,"magic":1}'),
  value: Buffer.from(JSON.stringify(value)),
  timestamp: 0,
  headers: [],
};

/** Creates broker 1's registry, with broker 2 leading `_schemas`. Calls to other brokers are recorded. */
function followingRegistry({ hasBacklog = false, lostResponses = 0 } = {}) {
  let forwarded = 0;
  const asked: string[] = [];
  const offsets: number[] = [];
  const response = (offset: number) =>
    Promise.resolve({
      errorCode: ErrorCode.NONE,
      nextOffset: 1,
      isEnd: true,
      records: offset === 0 ? encodeBatch({ records: [record] }) : [],
    });
  const options = {
    nodeId: 1,
    codecs: nodeCodecs,
    clock: systemPlatform.clock,
    scheduler: systemPlatform.scheduler,
    timers: systemPlatform.scheduler,
    image: () => ({ overridesOf: () => new Map() }),
    topic: {
      image: { id: 'topic', partitions: new Map() },
      leaderId: 2,
      problem: null,
      readBacklog: async (_topicId: string, offset: number) =>
        hasBacklog && offset === 0 ? { ...(await response(0)), isEnd: false } : null,
      append: () => null,
    },
    peers: {
      call: (brokerId: number, { apiKey }: { apiKey: number }, { request }: { request: { offset: number } }) => {
        asked.push(`${apiKey} of ${brokerId}`);
        offsets.push(request.offset);
        if (apiKey === 20_003 && forwarded++ < lostResponses)
          return Promise.reject(new PeerError(ErrorCode.NETWORK_EXCEPTION, 'closed'));
        return apiKey === 20_002 ? response(request.offset) : Promise.resolve({ status: 200, text: Buffer.from('{"id":8}') });
      },
    },
    limits: new Limits({ clock: { monotonicMs: () => 0, wallMs: () => 0 } }),
    others: { look: () => Promise.resolve(), isKnown: true, reason: null },
    userOf: () => ({ principal: { type: 'User', name: 'anna', isTokenAuthenticated: false }, address: '' }),
    onClose: () => undefined,
    onError: (error: unknown) => assert.fail(String(error)),
  };
  return { registry: newRegistry(options as unknown as BrokerRegistryOptions), asked, offsets };
}

const caller = { may: () => true };
const schema = { type: 'AVRO', text: '"long"', references: [] } as const;

test('reads and registrations go to the leader', async () => {
  const { registry, asked } = followingRegistry();
  assert.equal((await registry.versionOf('orders-value', 'latest', caller))?.id, 7);
  assert.equal(await registry.idFor('notes-value', schema, caller), 8);
  assert.deepEqual(new Set(asked), new Set(['20002 of 2', '20003 of 2']));
});

test('a backlog is read from the local replica, and the rest from the leader', async () => {
  const { registry, offsets } = followingRegistry({ hasBacklog: true });
  assert.equal((await registry.versionOf('orders-value', 'latest', caller))?.id, 7);
  assert.deepEqual(offsets, [1]);
});

test('a forwarded registration is retried if its response is lost', async () => {
  const { registry, asked } = followingRegistry({ lostResponses: 1 });
  assert.equal(await registry.idFor('notes-value', schema, caller), 8);
  assert.equal(asked.filter((call) => call === '20003 of 2').length, 2);
});

test('a forwarded deletion is not retried if its response is lost, because it may have been applied', async () => {
  const { registry, asked } = followingRegistry({ lostResponses: 1 });
  const { status, text } = await registry.execute({ method: 'DELETE', url: '/subjects/orders-value', body: undefined }, caller);
  assert.deepEqual([status, (JSON.parse(text) as { error_code: number }).error_code], [500, 50_003]);
  assert.equal(asked.filter((call) => call === '20003 of 2').length, 1);
});
