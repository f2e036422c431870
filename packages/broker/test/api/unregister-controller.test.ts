/**
 * Tests UnregisterController. Jackdaw stores no controller registrations, so the response depends on the voter set.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, type UnregisterControllerResponseDraft } from '@jackdaw/protocol';
import type { BrokerServices } from '../../src/api/dispatch/broker-services.ts';
import { unregisterControllerHandler } from '../../src/api/94-unregister-controller.ts';
import type { RequestContext } from '../../src/api/dispatch/request-context.ts';

const replicas = (...ids: number[]) => ids.map((replicaId) => ({ replicaId }));

/** Sends the request to a cluster with voters 1 to 3, leader 2, observer 4 and offline broker 5. */
async function unregister(controllerId: number, quorum: object = {}): Promise<UnregisterControllerResponseDraft> {
  const partition = { leaderId: 2, currentVoters: replicas(1, 2, 3), observers: replicas(4) };
  const response = { errorCode: 0, topics: [{ partitions: [partition] }], ...quorum };
  const broker = {
    config: { view: { number: () => 1_000 } },
    controller: { call: () => Promise.resolve(response) },
    image: () => ({ brokers: new Map([1, 2, 3, 4, 5].map((id) => [id, {}])) }),
  } as unknown as BrokerServices;
  const context = { version: 0 } as RequestContext;
  return (await unregisterControllerHandler.handle(broker, { controllerId }, context)) as UnregisterControllerResponseDraft;
}

test('unregistering a node that is not a voter succeeds', async () => {
  for (const id of [4, 5]) assert.equal((await unregister(id)).errorCode, ErrorCode.NONE, `node ${id}`);
});

test('unregistering a voter fails with a remedy', async () => {
  const { errorCode, errorMessage } = await unregister(3);
  assert.equal(errorCode, ErrorCode.INVALID_REQUEST);
  assert.match(errorMessage ?? '', /Controller 3 is a quorum voter: remove it from the quorum/);
});

test('the active controller and an unknown id are rejected with the same messages as in Kafka', async () => {
  const active = await unregister(2);
  assert.deepEqual(
    [active.errorCode, active.errorMessage],
    [ErrorCode.INVALID_REQUEST, 'Controller cannot unregister itself while it is active.'],
  );
  const unknown = await unregister(99);
  assert.deepEqual(
    [unknown.errorCode, unknown.errorMessage],
    [ErrorCode.CONTROLLER_ID_NOT_REGISTERED, 'Controller ID 99 is not currently registered.'],
  );
});

test('an error from DescribeQuorum is passed on', async () => {
  const { errorCode } = await unregister(4, { errorCode: ErrorCode.NOT_CONTROLLER, topics: [] });
  assert.equal(errorCode, ErrorCode.NOT_CONTROLLER);
});
