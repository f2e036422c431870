/** Tests client quotas: what is measured, and that throttle times match Kafka 4.4's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ManualClock } from '@jackdaw/base';
import { MetadataImage } from '@jackdaw/metadata';
import { chargeMutationQuota } from '../../../src/api/shared/mutation-quota.ts';
import { ClientQuotaManager, type ClientQuota } from '../../../src/core/security/client-quotas.ts';
import { contextOf } from '../../api/test-context.ts';

const windows = { count: 11, lengthMs: 1_000 };

/** Creates a quota manager with a single quota, at the start of a window. */
function quotaWith(key: string, value: number): { quota: ClientQuota; quotas: ClientQuotaManager; clock: ManualClock } {
  const image = new MetadataImage();
  image.replay({ type: 'clientQuota', entity: [{ entityType: 'user', entityName: 'alice' }], key, value, remove: false });
  const clock = new ManualClock(1_000_000);
  const quotas = new ClientQuotaManager({ clock, image: () => image, windows, controllerWindows: windows });
  const quota = quotas.of('alice', 'app');
  assert.ok(quota !== null);
  return { quota, quotas, clock };
}

test('request_percentage is a share of one thread, and throttle time is capped at one window', () => {
  const { quota, quotas, clock } = quotaWith('request_percentage', 10);
  // 10% of ten windows is 1,000 ms.
  assert.equal(quota.recordRequestTime(1_000), 0);
  assert.equal(quota.recordRequestTime(50), 500);
  assert.equal(quota.recordRequestTime(1_000), 1_000);
  assert.deepEqual(quotas.pauses.request, { count: 2, ms: 1_500 });
  clock.advance(11_000);
  quota.recordExtraRequestTime(1_000);
  assert.equal(quota.recordRequestTime(20), 200);
});

test('a fetch above its quota is not counted, and fetches without a quota are not measured', () => {
  const { quota, clock } = quotaWith('consumer_byte_rate', 1_000);
  assert.equal(quota.maxFetchBytes, 10_000);
  assert.equal(
    quota.recordFetch(() => 10_000),
    0,
  );
  assert.equal(
    quota.recordFetch(() => 2_000),
    2_000,
  );
  clock.advance(500);
  assert.equal(
    quota.recordFetch(() => 500),
    0,
  );
  const { quota: other } = quotaWith('producer_byte_rate', 1_000);
  assert.equal(
    other.recordFetch(() => assert.fail('nobody asks for its size')),
    0,
  );
});

test('a mutation that exceeds the quota succeeds, and the next is rejected until the debt is repaid', () => {
  const { quota, clock } = quotaWith('controller_mutation_rate', 2);
  const create = (version: number, ...sizes: number[]) => {
    const context = contextOf(version, { quota });
    const { rejected, throttleTimeMs } = chargeMutationQuota(context, {
      changes: sizes,
      partitionsOf: (size) => size,
      strictSince: 6,
    });
    return { refused: rejected, pauseMs: throttleTimeMs };
  };
  // The burst allowance is 22 partitions, and this request exceeds it by 8.
  const first = create(6, 30);
  assert.deepEqual([first.refused, first.pauseMs()], [[], 0]);
  const second = create(6, 1, 0);
  assert.deepEqual([second.refused, second.pauseMs()], [[1], 4_000]);
  clock.advance(1_500);
  assert.equal(second.pauseMs(), 2_500);
  // Older clients do not know the error, so they succeed and are throttled instead.
  const old = create(5, 1);
  assert.deepEqual([old.refused, old.pauseMs()], [[], 3_000]);
  clock.advance(3_000);
  assert.deepEqual(create(6, 1).refused, []);
});

test('a client that changes its long client id with every request takes little memory', () => {
  const image = new MetadataImage();
  const entity = [{ entityType: 'client-id', entityName: null }];
  image.replay({ type: 'clientQuota', entity, key: 'request_percentage', value: 50, remove: false });
  const quotas = new ClientQuotaManager({ clock: new ManualClock(0), image: () => image, windows, controllerWindows: windows });
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let i = 0; i < 1_000; i++) quotas.of('eve', Buffer.alloc(32_000, `${i}-`).toString())?.recordRequestTime(1);
  collectGarbage();
  const grownBytes = process.memoryUsage().heapUsed - before;
  assert.ok(grownBytes < 8_000_000, `1,000 client ids take ${grownBytes} bytes`);
  assert.equal(quotas.of('eve', '7-'.repeat(16_000))?.recordRequestTime(5_000), 2);
});
