/** The expiry of client instances and their reports, and the users' shares of the table's limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expectDefined, Limits, ManualClock, type Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { Connection } from '../../../src/core/net/connection.ts';
import { userPrincipal } from '../../../src/core/security/principal.ts';
import type { DecodedPush } from '../../../src/features/telemetry/decode-push.ts';
import { InstanceTable, type InstanceEntry } from '../../../src/features/telemetry/instance-table.ts';
import { WorkaroundSwitches } from '../../../src/core/workarounds/switches.ts';
import { Subscriptions } from '../../../src/features/telemetry/subscriptions.ts';
import { telemetryMemoryOf } from '../../../src/features/telemetry/telemetry-memory.ts';

function setUp() {
  const clock = new ManualClock();
  const callbacks = new Set<() => void>();
  const settings = new Map<string, number>();
  const limits = new Limits({ clock, setting: (key) => settings.get(key) ?? null });
  const timers: Timers = {
    setTimer: (_delayMs, callback) => {
      callbacks.add(callback);
      return { cancel: () => void callbacks.delete(callback) };
    },
  };
  const table = new InstanceTable(clock, timers, telemetryMemoryOf(limits));
  const advance = (deltaMs: number): void => {
    clock.advance(deltaMs);
    const due = [...callbacks];
    callbacks.clear();
    for (const callback of due) callback();
  };
  const push = (connection: Connection, instanceId: string, seriesBytes = 100): InstanceEntry | null => {
    const entry = table.findOrAdd(connection, instanceId);
    if (entry === null) return null;
    entry.instance.subscribe({ id: 1, metrics: ['*'], intervalMs: 30_000, isExcluded: false }, 0);
    table.touch(entry, connection);
    const counters = { retries: { value: 2, isDelta: true }, errors: null };
    const series = { encodedSeries: new Uint8Array(seriesBytes), seriesCount: 1 };
    const decoded: DecodedPush = { kind: 'decoded', latencyAvgMs: 1, latencyMaxMs: 1, ...counters, ...series };
    table.store(entry, connection, decoded);
    return entry;
  };
  return { table, advance, push, callbacks, limits, settings };
}

function connectionOf(user: string, clientId = 'app'): Connection {
  const listeners = new Set<() => void>();
  const connection: Partial<Connection> = {
    owner: user,
    principal: userPrincipal(user),
    clientId,
    addCloseListener: (listener) => void listeners.add(listener),
    removeCloseListener: (listener) => void listeners.delete(listener),
    close: () => listeners.forEach((listener) => listener()),
  };
  return connection as Connection;
}

test('a report expires after three intervals, and its instance a minute after the disconnect', () => {
  const { table, advance, push, callbacks } = setUp();
  const connection = connectionOf('alice');
  const { instance } = expectDefined(push(connection, 'one'), 'the table is empty');
  advance(89_000);
  assert.equal(instance.state, 'reporting');
  advance(1_000);
  assert.deepEqual([instance.state, table.seriesBytes, instance.retries.total], ['waiting', 0, 2]);
  connection.close('done');
  advance(59_000);
  assert.deepEqual([table.entries.size, table.exported.size], [1, 1]);
  advance(1_000);
  assert.deepEqual([table.entries.size, table.exported.size, callbacks.size], [0, 0, 0]);
});

test("a connection keeps only its last instance, and the client's total outlives the others", () => {
  const { table, advance, push } = setUp();
  const connection = connectionOf('alice');
  for (const id of ['one', 'two']) push(connection, id);
  advance(90_000);
  assert.deepEqual([table.entries.size, [...table.exported.values()][0]?.retries], [1, 4]);
});

test('one user can fill the memory, others still have room, and a higher limit applies at once', () => {
  const { table, advance, push, limits, settings } = setUp();
  const connections = Array.from({ length: 17_000 }, (_, i) => connectionOf('alice', `app-${i}`));
  for (const [i, connection] of connections.entries()) push(connection, `id-${i}`, 4_096);
  assert.deepEqual([table.entries.size, table.exported.size, table.seriesBytes], [16_384, 2_048, 16 * 1024 * 1024]);
  const usage = limits.usage().find(({ name }) => name === 'telemetry');
  assert.deepEqual([usage?.used, usage?.limit], [80 * 1024 * 1024, 80 * 1024 * 1024]);
  const entry = push(connectionOf('bob'), 'id-0', 4_096);
  assert.deepEqual([entry?.exported?.user, entry?.instance.report?.encodedSeries?.length], ['User:bob', 4_096]);
  const late = connectionOf('alice');
  assert.equal(push(late, 'late'), null);
  settings.set('jackdaw.telemetry.memory.max.bytes', 100 * 1024 * 1024);
  limits.refresh();
  assert.notEqual(push(late, 'late'), null);
  for (const connection of [...connections, late]) connection.close('done');
  advance(60_000);
  assert.deepEqual([table.entries.size, table.exported.size, table.seriesBytes], [1, 1, 4_096]);
  assert.notEqual(push(connectionOf('alice'), 'again'), null);
});

test('a stored subscription that is invalid has no effect, and is reported', () => {
  const subscription = (resourceName: string, match: string) =>
    [
      resourceName,
      { resourceType: 16, resourceName, overrides: new Map(Object.entries({ metrics: resourceName, match })) },
    ] as const;
  const configs = new Map([subscription('broken', 'client_id=(?!a)'), subscription('valid', '')]);
  const subscriptions = new Subscriptions({ configs } as Partial<MetadataImage> as MetadataImage);
  const steps = subscriptions.resolve(
    {
      client_instance_id: 'one',
      client_id: 'app',
      client_software_name: null,
      client_software_version: null,
      client_source_address: null,
      client_source_port: null,
    },
    new WorkaroundSwitches(() => []),
  );
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  assert.deepEqual(step.value.metrics, ['valid']);
  assert.match(subscriptions.problems.join(), /subscription broken has no effect/);
});
