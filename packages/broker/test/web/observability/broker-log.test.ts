/** Tests the broker's log lines for rejected requests, event-loop stalls and risky configs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { ApiKey, ErrorCode } from '@jackdaw/protocol';
import type { Connection } from '../../../src/core/net/connection.ts';
import type { Logger } from '../../../src/runtime/logging/logger.ts';
import { BrokerLog } from '../../../src/web/observability/broker-log.ts';

const connection = { remoteAddress: '10.0.0.7', clientSoftware: 'unknown' } as Connection;

function fixture(): { log: BrokerLog; lines: (object & { message: string })[]; clock: ManualClock } {
  const lines: (object & { message: string })[] = [];
  const clock = new ManualClock();
  const logger = {
    warn: (fields: object, message: string) => lines.push({ ...fields, message }),
    debug: () => undefined,
  } as unknown as Logger;
  const timers = { setTimer: () => ({ cancel: () => undefined }) };
  return { log: new BrokerLog({ of: () => logger }, { clock, timers }), lines, clock };
}

function header(apiKey: number, apiVersion: number) {
  return { apiKey, apiVersion, correlationId: 1, clientId: 'billing' };
}

test('a client too old for the record format is logged with working versions, once per five seconds', () => {
  const { log, lines, clock } = fixture();
  log.onRejected(connection, 'Produce v2 is not supported; the supported versions are 3 to 13', header(ApiKey.Produce, 2));
  log.onRejected(connection, 'Fetch v3 is not supported; the supported versions are 4 to 18', header(ApiKey.Fetch, 3));
  assert.equal(lines.length, 1);
  const { message, ...fields } = lines[0] ?? { message: '' };
  assert.match(message, /too old.*librdkafka 0\.11/);
  const reason = 'Produce v2 is not supported; the supported versions are 3 to 13';
  assert.deepEqual(fields, { client: '10.0.0.7', clientSoftware: 'unknown', clientId: 'billing', reason });
  clock.advance(5_000);
  log.onRejected(connection, 'Fetch v3 is not supported; the supported versions are 4 to 18', header(ApiKey.Fetch, 3));
  assert.equal(lines.length, 2);
});

test("a coordinator's failed appends are logged once per five seconds for each error", () => {
  const { log, lines, clock } = fixture();
  const fail = (errorCode: ErrorCode) => {
    log.onTransaction({ kind: 'transaction-append-failed', transactionalId: 't', errorCode }, 0);
    log.onGroup({ kind: 'append-failed', groupId: 'g', errorCode }, 0);
  };
  for (let i = 0; i < 3; i++) fail(ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(lines.length, 2);
  fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(lines.length, 4);
  clock.advance(5_000);
  fail(ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(lines.length, 6);
});

test('a connection that is closed to free memory is logged as a warning, once per five seconds', () => {
  const { log, lines } = fixture();
  log.onClosed(connection, 'closed by the client');
  const evicted = { remoteAddress: '10.0.0.7', clientId: 'billing', owner: 'User:ann', isEvicted: true } as Connection;
  for (let i = 0; i < 2; i++) log.onClosed(evicted, 'the memory for responses is exhausted');
  assert.deepEqual(lines, [
    {
      client: '10.0.0.7',
      clientId: 'billing',
      user: 'User:ann',
      reason: 'the memory for responses is exhausted',
      message: 'closed a connection to free memory',
    },
  ]);
});

test('a stall that all group coordinator partitions notice is logged once', () => {
  const { log, lines, clock } = fixture();
  for (let partition = 0; partition < 50; partition++) log.onGroup({ kind: 'clock-stalled', latenessMs: 900 }, partition);
  assert.deepEqual(lines, [{ latenessMs: 900, coordinatorPartition: 0, message: 'group: clock stalled' }]);
  clock.advance(5_000);
  log.onGroup({ kind: 'clock-stalled', latenessMs: 700 }, 0);
  assert.equal(lines.length, 2);
});

test('noticeable event-loop stalls are logged once per five seconds for each cause', () => {
  const { log, lines, clock } = fixture();
  const stall = { work: 'GET /metrics', heldMs: 150.4, computingMs: 100, garbageMs: 20, diskMs: 0, waitingMs: 30.4 };
  for (const heldMs of [150.4, 160, 99]) log.onStall({ ...stall, heldMs });
  assert.deepEqual(lines, [
    {
      work: 'GET /metrics',
      ms: 150,
      computing: 100,
      garbage: 20,
      disk: 0,
      waiting: 30,
      message: 'event loop blocked for 150 ms by GET /metrics',
    },
  ]);
  log.onStall({ ...stall, work: 'compaction' });
  clock.advance(5_000);
  log.onStall(stall);
  assert.deepEqual(
    lines.slice(1).map(({ message }) => message),
    ['event loop blocked for 150 ms by compaction', 'event loop blocked for 150 ms by GET /metrics'],
  );
});

test('other rejected requests are not attributed to an old client', () => {
  const { log, lines, clock } = fixture();
  const others = [header(ApiKey.Produce, 3), header(ApiKey.Fetch, 99), header(ApiKey.CreateTopics, 1), header(999, 0), null];
  for (const one of others) {
    log.onRejected(connection, 'a reason', one);
    clock.advance(5_000);
  }
  assert.deepEqual(new Set(lines.map(({ message }) => message)), new Set(['request rejected, connection closed']));
});

test('persistent config warnings are logged daily until shutdown', () => {
  const lines: string[] = [];
  const logger = { warn: (_fields: object, message: string) => lines.push(message) } as unknown as Logger;
  const due: { readonly delayMs: number; readonly callback: () => void; isCancelled: boolean }[] = [];
  const setTimer = (delayMs: number, callback: () => void): { cancel: () => void } => {
    const timer = { delayMs, callback, isCancelled: false };
    due.push(timer);
    return { cancel: () => void (timer.isCancelled = true) };
  };
  const log = new BrokerLog({ of: () => logger }, { clock: new ManualClock(), timers: { setTimer } });
  log.onConfiguration(['a choice', 'an open door'], ['an open door']);
  assert.deepEqual(lines, ['configuration: a choice', 'configuration: an open door']);
  for (const day of [1, 2]) {
    const timer = due[day - 1];
    assert.equal(timer?.delayMs, 24 * 60 * 60 * 1_000);
    timer.callback();
    assert.equal(lines.length, 2 + day);
    assert.equal(lines.at(-1), 'configuration: an open door');
  }
  log.end();
  assert.equal(due.at(-1)?.isCancelled, true);
});
