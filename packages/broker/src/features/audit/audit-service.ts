/**
 * Copies this broker's audit events to the audit topic in the background, and keeps clients from writing to that topic.
 * `TopicProtection` rejects their other changes.
 *
 * While the topic is unavailable, events wait in a bounded queue. Those that do not fit are counted, and remain in the log.
 */
import { errorMessageOf, rethrowIfAssertion, utf8Encode, type Clock, type Timers } from '@jackdaw/base';
import type { TopicConfig } from '@jackdaw/metadata';
import { auditTopic, ErrorCode, redriveLogOf } from '@jackdaw/protocol';
import {
  accepted,
  rejected,
  type AppendCheck,
  type AppendOrigin,
  type CheckResult,
  type IncomingBatch,
} from '../../core/append/append-check.ts';
import { to } from '../../core/security/access-guard.ts';
import { actorOf } from '../../core/security/audit-entry.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';
import { counter, gauge, type FeatureMetrics } from '../../runtime/metrics/family.ts';
import { sleep } from '../../runtime/time/sleep.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import { AuditQueue } from './audit-queue.ts';
import type { AuditTopic } from './audit-topic.ts';

export interface AuditServiceOptions {
  readonly isTopicEnabled: boolean;
  readonly trail: AuditTrail;
  readonly topic: Pick<AuditTopic, keyof AuditTopic>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly warn: (message: string) => void;
}

const retryBackoffMs = 500;
/** Failures are normal while a cluster starts or elects a leader, so only longer ones are reported. */
const reportAfterMs = 10_000;
const drainTimeoutMs = 2_000;
const redriveLogSuffix = redriveLogOf('');

export class AuditService implements BrokerFeature {
  readonly #options: AuditServiceOptions;
  readonly #queue = new AuditQueue();
  readonly #closed = new AbortController();
  #isStarted = false;
  #writing: Promise<void> | null = null;
  #failure: { readonly reason: string; readonly sinceMs: number } | null = null;
  #dropped = 0;
  #reportedDrops = 0;

  constructor(options: AuditServiceOptions) {
    this.#options = options;
    if (!options.isTopicEnabled) return;
    options.trail.subscribe((event, kind) => {
      if (!this.#queue.offer(utf8Encode(JSON.stringify(event)), kind)) this.#dropped++;
      this.#wakeUp();
    });
  }

  /** Called when the node is ready. */
  start(): void {
    const { isTopicEnabled, topic, warn } = this.#options;
    this.#isStarted = isTopicEnabled;
    if (!isTopicEnabled && topic.exists) warn(`${auditTopic} lacks this broker's events: set jackdaw.audit.topic.enable=true`);
    this.#wakeUp();
  }

  onMetadata(): void {
    this.#wakeUp();
  }

  appendCheck(topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null {
    if (origin === 'broker') return null;
    if (config.isAuditTrail) return { kind: 'sync', run: (batch) => this.#rejectWrite(batch.origin) };
    const isRedriveLog = config.isCompacting && topicName.endsWith(redriveLogSuffix);
    return isRedriveLog ? { kind: 'sync', run: (batch) => this.#recordRedrive(batch) } : null;
  }

  checkNewPartitions(topicName: string): string | null {
    return topicName === auditTopic && this.#options.topic.exists ? `Clients cannot change the audit topic ${auditTopic}.` : null;
  }

  warnings(): string[] {
    if (this.#failure === null || this.#options.clock.monotonicMs() - this.#failure.sinceMs < reportAfterMs) return [];
    const consequence = this.#dropped > this.#reportedDrops ? 'are being dropped' : 'are delayed';
    return [`audit events ${consequence}, because ${auditTopic} is unavailable: ${this.#failure.reason}`];
  }

  metrics(): FeatureMetrics {
    return {
      bounded: [
        counter('jackdaw_audit_events_total', 'Audit events recorded.', () => this.#options.trail.eventCount),
        counter('jackdaw_audit_dropped_events_total', 'Audit events that the audit topic lacks.', () => this.#dropped),
        gauge('jackdaw_audit_queued_events', 'Audit events that wait for the audit topic.', () => this.#queue.length),
      ],
    };
  }

  /** Gives the queued events a short time to reach the topic before a shutdown. */
  async drain(): Promise<void> {
    this.#options.trail.flush();
    if (this.#queue.length === 0) return;
    await Promise.race([this.#writing, sleep(this.#options.timers, drainTimeoutMs, this.#closed.signal)]);
  }

  close(): void {
    this.#closed.abort();
    this.#options.trail.flush();
    this.#dropped += this.#queue.length;
    this.#reportDrops();
  }

  /** A redrive consists of ordinary produces. Only its writes to the redrive log identify it, and a discard looks the same. */
  #recordRedrive({ topicName, origin }: IncomingBatch): CheckResult {
    if (origin.kind === 'client') {
      const resource = topicName.slice(0, -redriveLogSuffix.length);
      const actor = actorOf(origin, [origin.access.grantingGroup(to('WRITE', 'TOPIC'), topicName)]);
      this.#options.trail.record(
        { ...actor, action: 'RedriveOrDiscard', resourceType: 'topic', resource, outcome: 'success' },
        { isRoutine: true, isAdminRequest: true },
      );
    }
    return accepted;
  }

  #rejectWrite(origin: AppendOrigin): CheckResult {
    if (origin.kind === 'client') {
      this.#options.trail.record({
        ...actorOf(origin),
        action: 'Produce',
        resourceType: 'topic',
        resource: auditTopic,
        outcome: 'failed',
        error: 'INVALID_TOPIC_EXCEPTION',
      });
    }
    return rejected(ErrorCode.INVALID_TOPIC_EXCEPTION, `clients cannot write to the internal topic ${auditTopic}`);
  }

  get #hasWork(): boolean {
    const { topic } = this.#options;
    return this.#isStarted && !this.#closed.signal.aborted && (this.#queue.length > 0 || !topic.exists || topic.isRetentionStale);
  }

  #wakeUp(): void {
    if (this.#writing === null && this.#hasWork) this.#writing = this.#write();
  }

  async #write(): Promise<void> {
    const { clock, timers, warn } = this.#options;
    // Leave the request that caused the event, so that all of its events share a batch.
    await sleep(timers, 0, this.#closed.signal);
    while (this.#hasWork) {
      try {
        await this.#step();
        this.#failure = null;
      } catch (error) {
        rethrowIfAssertion(error);
        this.#failure = { reason: errorMessageOf(error), sinceMs: this.#failure?.sinceMs ?? clock.monotonicMs() };
        for (const warning of this.warnings()) warn(warning);
        await sleep(timers, retryBackoffMs, this.#closed.signal);
      }
    }
    this.#failure = null;
    this.#writing = null;
  }

  async #step(): Promise<void> {
    const { topic, clock, timers } = this.#options;
    if (!topic.exists) return await topic.create();
    if (this.#queue.length === 0) {
      await topic.updateRetention();
      // Let the change reach this broker's metadata.
      return await sleep(timers, retryBackoffMs, this.#closed.signal);
    }
    const batch = this.#queue.peekBatch();
    await topic.append(batch, clock.wallMs());
    this.#queue.remove(batch.length);
    if (this.#queue.isBelowHalf) this.#reportDrops();
  }

  #reportDrops(): void {
    const count = this.#dropped - this.#reportedDrops;
    this.#reportedDrops = this.#dropped;
    if (count > 0) this.#options.trail.recordDrops(count);
  }
}
