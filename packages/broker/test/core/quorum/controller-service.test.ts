/**
 * Tests when the controller considers a broker dead: after an election, and when another process registers with the same id.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeBody, zeroUuid } from '@jackdaw/protocol';
import { controllerApis } from '../../../src/core/quorum/controller-apis.ts';
import type { ControllerDriver } from '../../../src/core/quorum/controller-driver.ts';
import { ControllerService } from '../../../src/core/quorum/controller-service.ts';
import type { VoterRequests } from '../../../src/core/quorum/voter-requests.ts';
import type { RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';

type PingResult = 'refused' | 'failed' | { clusterId: string; nodeId: number; incarnationId: string };
const [ownDisk, otherDisk] = ['AAAAAAAAAAAAAAAAAAAAZQ', 'AAAAAAAAAAAAAAAAAAAAZg'];
const there: PingResult = { clusterId: 'c', nodeId: 2, incarnationId: 'two' };

/** Creates a controller with broker 2 registered. Its pings get the given responses in order, and the last one repeats. */
function serviceWith(pingResults: readonly PingResult[], options: { isActive?: () => boolean } = {}) {
  const broken: { brokerId: number; isGone: boolean }[] = [];
  const counts = { asked: 0, pauses: 0 };
  const service = new ControllerService({
    rpc: {
      channel: () => ({
        call: () => Promise.resolve(pingResults[Math.min(counts.asked++, pingResults.length - 1)]),
        close: () => undefined,
      }),
    } as unknown as RpcNetwork,
    timers: {
      setTimer: (_delayMs, callback) => {
        counts.pauses++;
        queueMicrotask(callback);
        return { cancel: () => undefined };
      },
    },
    nodeId: 1,
    incarnationId: 'one',
    clusterId: () => 'c',
    driver: {
      get isActive() {
        return options.isActive?.() ?? true;
      },
      onBrokerStreamBroken: (brokerId: number, isGone: boolean) => void broken.push({ brokerId, isGone }),
      handleFor: () => Promise.resolve({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, brokerEpoch: 8 }),
    } as unknown as ControllerDriver,
    controllerId: () => 1,
    describeQuorum: () => assert.fail('not asked for'),
    voterRequests: {} as VoterRequests,
    introduction: () => ({ isController: true, directoryId: 'd', logDirectoryIds: [], quorum: null }),
    followerIds: () => [],
    liveBrokers: () => [1, 2],
    voterAddresses: () => new Map(),
    registeredProcess: () => ({ address: 'host:1', incarnationId: 'two', brokerEpoch: 7, logDirs: [ownDisk] }),
    checkRegistration: () => null,
    withReachableHost: (request) => Promise.resolve(request),
    onError: (error) => assert.fail(String(error)),
  });
  return { service, broken, counts };
}

async function probeWith(pingResults: readonly PingResult[], options: { isActive?: () => boolean } = {}) {
  const { service, broken, counts } = serviceWith(pingResults, options);
  await service.onActive();
  return { broken, ...counts };
}

/** Registers another process as broker 2. With `hasStream`, the original process still has an open stream. */
async function register(pingResult: PingResult, { logDir, hasStream = false }: { logDir: string; hasStream?: boolean }) {
  const { service, broken } = serviceWith([pingResult]);
  if (hasStream) openStream(service, 7);
  const { apiKey, apiVersion, request } = controllerApis.brokerRegistration;
  const registration = { brokerId: 2, clusterId: 'c', incarnationId: zeroUuid, listeners: [], features: [], rack: null };
  const payload = encodeBody(request, apiVersion, { ...registration, logDirs: [logDir], previousBrokerEpoch: -1 });
  await service.handleCall({ apiKey, apiVersion, payload, principal: '' });
  return broken.length > 0 ? 'let in' : 'waits';
}

/** Opens a stream as broker 2 with the given broker epoch. Returns a function that closes it. */
function openStream(service: ControllerService, brokerEpoch: number): () => void {
  const events = service.handleLink({ queuedMessages: 0, write: () => true, end: () => undefined, cancel: () => undefined });
  const { apiKey, apiVersion, request } = controllerApis.unregisterBroker;
  const payload = encodeBody(request, apiVersion, { brokerId: 9 });
  events.onMessage({ correlationId: 1, apiKey, apiVersion, payload, clusterId: 'c', brokerId: 2, brokerEpoch, principal: '' });
  return () => events.onEnd({ reason: 'reset', isRefused: false });
}

test('E13: a new controller immediately fences a broker whose port is closed or has another process', async () => {
  assert.deepEqual((await probeWith(['refused'])).broken, [{ brokerId: 2, isGone: true }]);
  assert.deepEqual((await probeWith([{ ...there, incarnationId: 'other' }])).broken, [{ brokerId: 2, isGone: true }]);
});

test('F10: an unresponsive broker is treated as disconnected without waiting for its session timeout', async () => {
  const { broken, asked, pauses } = await probeWith(['failed']);
  assert.deepEqual([broken, asked, pauses], [[{ brokerId: 2, isGone: false }], 4, 4]);
});

test('F10: a broker is not fenced if it responds after a stall or the controller has resigned', async () => {
  assert.deepEqual((await probeWith(['failed', 'failed', there])).broken, []);
  let questions = 0;
  assert.deepEqual((await probeWith(['failed'], { isActive: () => questions++ < 2 })).broken, []);
});

test('E13: a second process must wait while the first is alive, whichever disks it uses', async () => {
  assert.equal(await register(there, { logDir: otherDisk }), 'waits');
  assert.equal(await register(there, { logDir: ownDisk }), 'waits', 'its disks are a copy');
});

test('E13: a restart on the same disks registers immediately, even if the old host is unresponsive', async () => {
  for (const pingResult of ['refused', 'failed', { ...there, incarnationId: 'another' }] as const) {
    assert.equal(await register(pingResult, { logDir: ownDisk, hasStream: true }), 'let in');
  }
});

test('E13: a process with other disks registers only once the first is gone, even at the same address', async () => {
  const another = { ...there, incarnationId: 'another' };
  assert.equal(await register('failed', { logDir: otherDisk }), 'waits');
  assert.equal(await register(another, { logDir: otherDisk, hasStream: true }), 'waits');
  assert.equal(await register(another, { logDir: otherDisk }), 'let in');
  assert.equal(await register('refused', { logDir: otherDisk }), 'let in');
});

test('E13: only the stream of the registered process affects the liveness of its broker', async () => {
  const { service, broken, counts } = serviceWith(['failed']);
  openStream(service, -1)();
  openStream(service, 6)();
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(counts.asked, 0);
  openStream(service, 7)();
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(broken, [{ brokerId: 2, isGone: false }]);
});
