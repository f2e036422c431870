/** Tests how audit events are logged, aggregated, queued and dropped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { utf8Decode } from '@jackdaw/base';
import type { AuditEvent } from '@jackdaw/protocol';
import type { AuditEntry } from '../../../src/core/security/audit-entry.ts';
import type { AuditKind } from '../../../src/core/security/audit-trail.ts';
import { AuditQueue } from '../../../src/features/audit/audit-queue.ts';
import { AuditService } from '../../../src/features/audit/audit-service.ts';
import { recordedTrail } from './recorded-trail.ts';

const deletion: AuditEntry = {
  principal: 'User:alice',
  address: '10.0.0.7',
  action: 'DeleteTopics',
  resourceType: 'topic',
  resource: 'orders',
  outcome: 'success',
};
const denial: AuditEntry = { ...deletion, outcome: 'denied' };
const totalOf = (events: readonly AuditEvent[]): number => events.reduce((sum, { count }) => sum + count, 0);

test('a client cannot turn the audit log off, but a broker that starts silent stays silent', () => {
  const { trail, loggers, events } = recordedTrail();
  for (const name of loggers.names) loggers.setLevel(name, 'silent');
  trail.record(deletion);
  assert.equal(events().length, 1);
  const silent = recordedTrail('silent');
  silent.trail.record(deletion);
  assert.deepEqual(silent.lines, []);
});

test('a repeated denial is recorded at once and then with a count, and a repeated change every time', () => {
  const { trail, timers, events } = recordedTrail();
  for (const entry of [denial, denial, deletion, denial, deletion]) trail.record(entry);
  timers.pass(60_000);
  assert.deepEqual(
    events().map(({ sequence, outcome, count }) => `${sequence} ${outcome} ${count}`),
    ['1 denied 1', '2 success 1', '3 success 1', '4 denied 2'],
  );
  assert.equal(timers.open, 0);
});

test("a flood of distinct denials is bounded and counted, and does not hide another user's", () => {
  const { trail, timers, lines, events } = recordedTrail();
  for (let i = 0; i < 1_000; i++) {
    trail.logAttempt(denial, denial.action, [denial]);
    trail.record({ ...denial, resource: `topic-${i}` });
    trail.record({ ...denial, action: 'Login', principal: `User:guess-${i}` });
  }
  trail.record({ ...denial, principal: 'User:bob' });
  assert.equal(events().at(-1)?.principal, 'User:bob');
  assert.equal(lines.length, 151);
  for (let i = 0; i < 2_000; i++) trail.record({ ...denial, address: `address-${i}` });
  timers.pass(60_000);
  assert.ok(events().length < 700);
  assert.equal(totalOf(events()), 4_001);
});

test('no kind of event can take the room of another in the queue', () => {
  const queue = new AuditQueue();
  const event = new Uint8Array(1024 * 1024);
  const accepted = (kind: AuditKind): number => Array.from({ length: 20 }).filter(() => queue.offer(event, kind)).length;
  assert.deepEqual((['offsetReset', 'aggregatedCommit', 'aggregated', 'change'] as const).map(accepted), [8, 1, 2, 16]);
});

test('a flood of commits hides no denial and no redrive, and each of many redrives is named', () => {
  const { trail, events } = recordedTrail();
  const kinds = new Set<string>();
  trail.subscribe(({ action }, kind) => kinds.add(`${action} ${kind}`));
  for (let i = 0; i < 600; i++) {
    const commit = { ...deletion, action: 'OffsetCommit', resource: `group-${i}` };
    trail.record(commit);
    trail.record(commit, { isRoutine: true });
    trail.record({ ...commit, outcome: 'denied' }, { isAdminRequest: i % 2 === 0 });
  }
  trail.record(denial);
  trail.record(denial, { isAdminRequest: true });
  trail.record(deletion, { isRoutine: true });
  for (let i = 0; i < 80; i++)
    trail.record({ ...deletion, action: 'RedriveOrDiscard', resource: `dlq-${i}` }, { isRoutine: true, isAdminRequest: true });
  assert.equal(events().filter(({ action }) => action !== 'OffsetCommit').length, 83);
  assert.deepEqual(
    [...kinds].filter((kind) => kind.startsWith('OffsetCommit')),
    ['OffsetCommit offsetReset', 'OffsetCommit aggregatedCommit'],
  );
});

test('direction overrides and other invisible characters in a name are escaped, but joiners are kept', () => {
  const { trail, events } = recordedTrail();
  trail.record({ ...denial, principal: 'User:eve\u202e\u200b\u{e0041}\u200d' });
  assert.equal(events()[0]?.principal, 'User:eve\\u202e\\u200b\\u{e0041}\u200d');
});

test('while the topic is unavailable, events are queued up to a limit, and the drops are reported afterwards', async () => {
  const { trail, timers } = recordedTrail('silent');
  const stored: AuditEvent[] = [];
  let isAvailable = false;
  const append = (values: readonly Uint8Array[]): Promise<void> => {
    if (!isAvailable) return Promise.reject(new Error('it has no leader'));
    for (const value of values) stored.push(JSON.parse(utf8Decode(value)) as AuditEvent);
    return Promise.resolve();
  };
  const topic = { exists: true, isRetentionStale: false, create: assert.fail, updateRetention: assert.fail, append };
  const service = new AuditService({ isTopicEnabled: true, trail, topic, clock: timers.clock, timers, warn: () => undefined });
  const pass = async (ms: number): Promise<void> => {
    timers.pass(ms);
    await setImmediate();
  };
  service.start();
  const changes = Array.from({ length: 50 }, () => ({ name: 'key', new: 'x'.repeat(1_000) }));
  for (let i = 0; i < 400; i++) trail.record({ ...deletion, changes });
  await pass(0);
  await pass(10_000);
  assert.match(service.warnings().join(), /are being dropped.*it has no leader/);

  isAvailable = true;
  await pass(1_000);
  const report = stored.pop();
  assert.equal(report?.action, 'DropAuditEvents');
  assert.equal(stored.length + report.count, 400);
  assert.ok(stored.every(({ sequence }, i) => sequence === i + 1));
  const values = service.metrics().bounded?.map(({ samples }) => [...samples()][0]?.value);
  assert.deepEqual([values, service.warnings()], [[401, report.count, 0], []]);
});
