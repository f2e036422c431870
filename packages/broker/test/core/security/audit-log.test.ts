/** Tests that the audit log records denials, and stays short under repeated or varied requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { clientHost } from '@jackdaw/metadata';
import { ApiKey } from '@jackdaw/protocol';
import { createLogger } from '../../../src/runtime/logging/logger.ts';
import { to } from '../../../src/core/security/access-guard.ts';
import { AuditLog } from '../../../src/core/security/audit-log.ts';

function auditLog() {
  const clock = new ManualClock();
  const lines: Record<string, unknown>[] = [];
  const destination = { write: (line: string) => lines.push(JSON.parse(line) as Record<string, unknown>) };
  const logger = createLogger({ nodeId: 1, level: 'info', format: 'json', destination });
  const audit = new AuditLog(() => logger, clock);
  const deny = (resourceName: string): void =>
    audit.onDenied({
      subject: { principal: 'User:alice', host: clientHost('10.0.0.7') },
      need: to('WRITE', 'TOPIC'),
      resourceName,
      apiKey: ApiKey.Produce,
      decision: { isAllowed: false, because: 'noMatchingAcl', acl: null },
    });
  return { clock, lines, refuse: deny };
}

test('a denial logs the principal, host and operation, and repeats are logged later with a count', () => {
  const { clock, lines, refuse: deny } = auditLog();
  for (let i = 0; i < 5; i++) deny('orders');
  assert.deepEqual(
    lines.map(({ msg }) => msg),
    ['denied: User:alice from 10.0.0.7: WRITE on TOPIC orders'],
  );
  clock.advance(10_000);
  deny('orders');
  assert.equal(lines.length, 2);
  assert.equal(lines[1]?.['repeated'], 4);
});

test('distinct denials are limited to 100 lines per second, and the next line counts those omitted', () => {
  const { clock, lines, refuse: deny } = auditLog();
  for (let i = 0; i < 1_000; i++) deny(`topic-${i}`);
  assert.equal(lines.length, 100);
  clock.advance(1_000);
  deny('one-more');
  assert.equal(lines.at(-1)?.['leftOut'], 900);
});
