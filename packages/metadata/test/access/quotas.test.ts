/** Tests quota precedence, quota sharing and throttle times. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  connectionRates,
  limitsOf,
  quotaScope,
  MetadataImage,
  RateMeter,
  TokenBucket,
  type QuotaEntityPart,
} from '../../src/index.ts';

/** Parses an entity such as `user/alice client-id/app`. A type without a name means its default. */
function entityOf(text: string): QuotaEntityPart[] {
  return text.split(' ').map((part) => {
    const [entityType = '', entityName = null] = part.split('/');
    return { entityType, entityName };
  });
}

function imageWith(quotas: Readonly<Record<string, number>>, key = 'producer_byte_rate'): MetadataImage {
  const image = new MetadataImage();
  for (const [text, value] of Object.entries(quotas)) {
    image.replay({ type: 'clientQuota', entity: entityOf(text), key, value, remove: false });
  }
  return image;
}

test("only the most specific quota applies, in Kafka's order", () => {
  const levels = [
    'user/alice client-id/app',
    'user/alice client-id',
    'user/alice',
    'user client-id/app',
    'user client-id',
    'user',
    'client-id/app',
    'client-id',
  ];
  const scopes = ['alice,app', 'alice,app', 'alice,', 'alice,app', 'alice,app', 'alice,', ',app', ',app'];
  for (const [i, level] of levels.entries()) {
    const image = imageWith(Object.fromEntries(levels.slice(i).map((text, j) => [text, i + j + 1])));
    const { produce, fetch } = limitsOf(image.access.quotas, { user: 'alice', clientId: 'app' });
    assert.equal(produce?.limit, i + 1, level);
    const [user = '', clientId = ''] = scopes[i]?.split(',') ?? [];
    assert.equal(produce.scope, quotaScope(user, clientId), level);
    assert.equal(fetch, null);
  }
  const others = imageWith({ 'user/bob': 1, 'client-id/other': 2, 'user/alice client-id/other': 3 });
  assert.equal(limitsOf(others.access.quotas, { user: 'alice', clientId: 'app' }).produce, null);
});

test('an address uses its own connection rate quota, or else the default', () => {
  const image = imageWith({ 'ip/10.0.0.1': 5, 'ip/::1': 7, ip: 9 }, 'connection_creation_rate');
  const rateOf = connectionRates(image.access.quotas);
  assert.equal(rateOf('10.0.0.1'), 5);
  assert.equal(rateOf('::ffff:10.0.0.1'), 5);
  assert.equal(rateOf('0:0:0:0:0:0:0:1'), 7);
  assert.equal(rateOf('10.0.0.2'), 9);
  assert.equal(connectionRates(new MetadataImage().access.quotas)('10.0.0.2'), null);
});

const windows = { count: 11, lengthMs: 1_000 };

test('a client that honors throttle times stays near its quota for any request size', () => {
  for (const bytes of [100, 5_000, 60_000]) {
    const meter = new RateMeter(windows);
    let nowMs = 1_234_567;
    const startMs = nowMs;
    let sent = 0;
    while (nowMs - startMs < 600_000) {
      meter.record(bytes, nowMs);
      sent += bytes;
      nowMs += 5 + meter.throttleTimeMs(1_000, nowMs);
    }
    const perSecond = (sent * 1_000) / (nowMs - startMs);
    // As in Kafka, a request larger than the quota of all windows expires before it has been fully throttled.
    const most = bytes > 11_000 ? 1_250 : 1_150;
    assert.ok(perSecond > 900 && perSecond < most, `${bytes} bytes at a time: ${perSecond} a second`);
  }
});

test('expired and undone samples do not count toward the rate', () => {
  const meter = new RateMeter(windows);
  meter.record(20_000, 500);
  assert.equal(meter.throttleTimeMs(1_000, 500), 9_500);
  meter.record(-20_000, 700);
  assert.equal(meter.throttleTimeMs(1_000, 700), 0);
  meter.record(20_000, 900);
  assert.equal(meter.total(11_100), 0);
  assert.equal(meter.perSecond(11_100), 0);
});

test('a token bucket admits one large operation and throttles until it has refilled', () => {
  const bucket = new TokenBucket(windows);
  assert.equal(bucket.throttleTimeMs(2, 1_000_000), 0);
  bucket.spend(30, 2, 1_000_000);
  assert.equal(bucket.throttleTimeMs(2, 1_000_000), 4_000);
  assert.equal(bucket.throttleTimeMs(2, 1_003_000), 1_000);
  assert.equal(bucket.throttleTimeMs(2, 1_004_000), 0);
});
