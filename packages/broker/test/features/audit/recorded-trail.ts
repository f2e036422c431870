/** An audit trail on manual timers, with the lines that it logs. */
import type { AuditEvent } from '@jackdaw/protocol';
import { AuditTrail } from '../../../src/core/security/audit-trail.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';
import { Loggers } from '../../../src/runtime/logging/loggers.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';

interface Line {
  readonly msg: string;
  readonly audit?: AuditEvent;
}

export function recordedTrail(level: 'error' | 'silent' = 'error') {
  const timers = new ManualTimers();
  const lines: Line[] = [];
  const destination = { write: (line: string) => lines.push(JSON.parse(line) as Line) };
  const loggers = new Loggers(createLogger({ nodeId: 1, level, format: 'json', destination }));
  const trail = new AuditTrail({ nodeId: 1, incarnationId: 'first', clock: timers.clock, timers, logger: loggers.audit });
  return { trail, timers, loggers, lines, events: () => lines.flatMap(({ audit }) => audit ?? []) };
}
