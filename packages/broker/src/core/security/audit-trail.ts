/**
 * The audit trail: numbers each event, logs it, and passes it to the writer of the audit topic (`features/audit`).
 * All methods are synchronous, so a request never waits for that topic.
 */
import type { Clock, Timers } from '@jackdaw/base';
import type { AuditChange, AuditEvent } from '@jackdaw/protocol';
import { clientText, maxLoggedLength, type Logger } from '../../runtime/logging/logger.ts';
import { AuditAggregator, type DistinctLimits } from './audit-aggregator.ts';
import type { AuditActor, AuditEntry } from './audit-entry.ts';

export interface AuditTrailOptions {
  readonly nodeId: number;
  readonly incarnationId: string;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Null if audit events are not logged. */
  readonly logger: Pick<Logger, 'info'> | null;
}

/**
 * Events of one kind never displace those of another. Clients can repeat `aggregated` events at will. The same holds for offset
 * commits, of which resets are recorded one by one, and all others are aggregated.
 */
export type AuditKind = 'change' | 'aggregated' | 'offsetReset' | 'aggregatedCommit';

/** An entry with more changes is split into several events. */
export const maxChangesPerEvent = 50;
const maxValueLength = 1_024;
const maxRejectedChanges = 5;
const maxAttemptedResources = 20;
const commitActions: ReadonlySet<string> = new Set(['OffsetCommit', 'TxnOffsetCommit']);
/** An administrator may work through every queue of a large cluster in a minute. */
const repeatedChangeLimits: DistinctLimits = { perSource: 10_000, total: 10_000 };

/** Each category has its own limits, so that, for example, a client's denied reads cannot hide what it tried to change. */
type Category = 'rejections' | 'adminRejections' | 'commitRejections' | 'routine' | 'adminRoutine' | 'commits';

export class AuditTrail {
  readonly #options: AuditTrailOptions;
  readonly #aggregators: Readonly<Record<Category, AuditAggregator>>;
  #onEvent: ((event: AuditEvent, kind: AuditKind) => void) | null = null;
  #sequence = 0;

  constructor(options: AuditTrailOptions) {
    this.#options = options;
    const aggregator = (kind: AuditKind, limits?: DistinctLimits): AuditAggregator =>
      new AuditAggregator(options.timers, (entry, count) => this.#emit(entry, count, kind), limits);
    this.#aggregators = {
      rejections: aggregator('aggregated'),
      adminRejections: aggregator('aggregated'),
      commitRejections: aggregator('aggregatedCommit'),
      routine: aggregator('aggregated'),
      adminRoutine: aggregator('aggregated', repeatedChangeLimits),
      commits: aggregator('aggregatedCommit'),
    };
  }

  get eventCount(): number {
    return this.#sequence;
  }

  subscribe(onEvent: (event: AuditEvent, kind: AuditKind) => void): void {
    this.#onEvent = onEvent;
  }

  /** `isRoutine` marks a change that may be made continuously. It is aggregated, as rejections are. */
  record(entry: AuditEntry, { isRoutine = false, isAdminRequest = false } = {}): void {
    const { outcome, changes = [] } = entry;
    const isCommit = commitActions.has(entry.action);
    if (outcome === 'denied' || outcome === 'failed') {
      const omitted = changes.length - maxRejectedChanges;
      const kept = omitted > 0 ? [...changes.slice(0, maxRejectedChanges), { name: 'omitted', new: String(omitted) }] : changes;
      const category = isCommit ? 'commitRejections' : isAdminRequest ? 'adminRejections' : 'rejections';
      this.#aggregators[category].add(sanitize(entry, kept, maxLoggedLength));
      return;
    }
    for (let start = 0; start === 0 || start < changes.length; start += maxChangesPerEvent) {
      const part = sanitize(entry, changes.slice(start, start + maxChangesPerEvent), maxValueLength);
      if (isRoutine) this.#aggregators[isCommit ? 'commits' : isAdminRequest ? 'adminRoutine' : 'routine'].add(part);
      else this.#emit(part, 1, isCommit ? 'offsetReset' : 'change');
    }
  }

  /** Logs a request before it is executed, so that its author is known even if the broker crashes before the outcome. */
  logAttempt(actor: AuditActor, action: string, targets: readonly Pick<AuditEntry, 'resourceType' | 'resource'>[]): void {
    const sanitized = sanitizeActor(actor);
    // The request is not authorized yet, and a client whose requests keep failing must not fill the log.
    const { rejections, adminRejections, commitRejections } = this.#aggregators;
    const limiting = commitActions.has(action) ? [commitRejections] : [rejections, adminRejections];
    if (limiting.some((aggregator) => aggregator.isNoisy(sanitized))) return;
    const names = targets.slice(0, maxAttemptedResources).map((one) => `${one.resourceType}:${clientText(one.resource)}`);
    const attempt = { ...sanitized, action, resources: [...new Set(names)], items: targets.length };
    this.#options.logger?.info({ attempt }, 'audit attempt');
  }

  /** Records that events did not reach the audit topic. */
  recordDrops(count: number): void {
    const resource = String(this.#options.nodeId);
    const actor = { principal: `Broker:${resource}` };
    this.#emit({ ...actor, action: 'DropAuditEvents', resourceType: 'broker', resource, outcome: 'failed' }, count, 'change');
  }

  /** Emits the pending counts, and cancels the timers. */
  flush(): void {
    for (const aggregator of Object.values(this.#aggregators)) aggregator.flush();
  }

  #emit(entry: AuditEntry, count: number, kind: AuditKind): void {
    const { nodeId, incarnationId, clock, logger } = this.#options;
    const event: AuditEvent = {
      time: new Date(clock.wallMs()).toISOString(),
      principal: entry.principal,
      tokenSubject: entry.tokenSubject ?? null,
      grantingGroups: entry.grantingGroups ?? [],
      address: entry.address ?? null,
      via: entry.via ?? null,
      clientId: entry.clientId ?? null,
      action: entry.action,
      resourceType: entry.resourceType,
      resource: entry.resource,
      changes: entry.changes ?? [],
      outcome: entry.outcome,
      error: entry.error ?? null,
      count,
      nodeId,
      incarnationId,
      sequence: ++this.#sequence,
    };
    logger?.info({ audit: event }, 'audit event');
    this.#onEvent?.(event, kind);
  }
}

function sanitize(entry: AuditEntry, changes: readonly AuditChange[], maxLength: number): AuditEntry {
  return {
    ...sanitizeActor(entry),
    grantingGroups: entry.grantingGroups?.map((group) => clientText(group)),
    action: entry.action,
    resourceType: entry.resourceType,
    resource: clientText(entry.resource),
    changes: changes.map((change) => ({
      name: clientText(change.name, maxLength),
      old: change.old && clientText(change.old, maxLength),
      new: change.new && clientText(change.new, maxLength),
    })),
    outcome: entry.outcome,
    error: entry.error && clientText(entry.error),
  };
}

function sanitizeActor({ principal, tokenSubject, address, via, clientId }: AuditActor): AuditActor {
  return {
    principal: principal && clientText(principal),
    tokenSubject: tokenSubject && clientText(tokenSubject),
    address: address?.replace(/^::ffff:/, ''),
    via,
    clientId: clientId && clientText(clientId),
  };
}
