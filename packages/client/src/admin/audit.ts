/** Searches the audit topic from its newest event backward. */
import { utf8Decode } from '@jackdaw/base';
import { auditTopic, ErrorCode, type AuditEvent } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import { PageReader, type PageReaderOptions, type PageRecord } from '../redrive/page-reader.ts';
import { concernsResource } from './audit-resources.ts';
import { findTopic } from './find-topic.ts';
import { listOffsets } from './offsets.ts';

export interface AuditQuery {
  /** A principal, a user's name, a token's subject as `sub:VALUE`, or a granting group as `Group:NAME`. */
  readonly user?: string | undefined;
  /** A name, optionally with its type, as in `topic:orders`. A trailing `*` matches any suffix. */
  readonly resource?: string | undefined;
  readonly outcome?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  /** Continues an earlier search from its `next`. */
  readonly before?: number | undefined;
  readonly limit: number;
}

export interface AuditSearchResult {
  /** The newest event comes first. */
  readonly events: readonly AuditEvent[];
  /** How many events the brokers reported as dropped in the searched range. Any of them might have matched. */
  readonly dropped: number;
  /** How many requests might have matched `resource`, but were only counted, because their client sent too many. */
  readonly unnamed: number;
  /** Null if the search reached the start of the range. */
  readonly next: number | null;
}

export interface AuditSearchOptions extends Pick<PageReaderOptions, 'beforePage'> {
  readonly maxScannedEvents?: number;
  readonly maxResultBytes?: number;
}

const partition = { topic: auditTopic, partition: 0 };
const windowRecords = 500;
const maxBatchBytes = 2 * 1024 * 1024;
/** An event's time comes from one broker's clock, and its record's timestamp from another's. */
const clockSkewMs = 300_000;

/** Returns null if the cluster has no audit topic. */
export async function searchAuditTrail(
  cluster: Cluster,
  query: AuditQuery,
  { maxScannedEvents = Infinity, maxResultBytes = Infinity, ...readerOptions }: AuditSearchOptions = {},
): Promise<AuditSearchResult | null> {
  // A user's topic of the same name is not internal, and anyone could have written its records.
  if ((await findTopic(cluster, auditTopic))?.isInternal !== true) return null;
  const { start, end } = await rangeOf(cluster, query);
  const reader = new PageReader(cluster, { maxBatchBytes, ...readerOptions });
  const events: AuditEvent[] = [];
  // A broker that retries a write may store its events twice.
  const seen = new Set<string>();
  let [dropped, unnamed] = [0, 0];
  let resultBytes = 0;
  for await (const { offset, value } of readBackward(reader, start, end)) {
    if (end - offset > maxScannedEvents) return { events, dropped, unnamed, next: offset + 1 };
    if (value === null) continue;
    const event = JSON.parse(utf8Decode(value)) as AuditEvent;
    const id = `${event.incarnationId} ${event.sequence}`;
    const isMatch = matches(event, query);
    const isDropReport = event.action === 'DropAuditEvents';
    const isUnnamed = !isMatch && event.resourceType === '*' && matches(event, { ...query, resource: undefined });
    if ((!isMatch && !isDropReport && !isUnnamed) || seen.has(id)) continue;
    if (isMatch && (events.length >= query.limit || resultBytes >= maxResultBytes))
      return { events, dropped, unnamed, next: offset + 1 };
    seen.add(id);
    if (isDropReport) dropped += event.count;
    if (isUnnamed) unnamed += event.count;
    if (isMatch) events.push(event);
    resultBytes += value.length;
  }
  return { events, dropped, unnamed, next: null };
}

async function rangeOf(cluster: Cluster, { sinceMs, before = Infinity }: AuditQuery): Promise<{ start: number; end: number }> {
  const [first, last] = await listOffsets(cluster, [
    { ...partition, at: sinceMs === undefined ? 'earliest' : { timestamp: Math.max(0, sinceMs - clockSkewMs) } },
    { ...partition, at: 'latest' },
  ]);
  const end = Math.min(before, last?.offset ?? 0);
  return { start: first === undefined || first.offset < 0 ? end : first.offset, end };
}

/** Holds one page at a time. If a window does not fit into a page, the rest of the window is read first. */
async function* readBackward(reader: PageReader, start: number, end: number): AsyncGenerator<PageRecord> {
  let to = end;
  let from = Math.max(start, to - windowRecords);
  while (to > start) {
    const page = await reader.readCommitted(partition, from);
    if (page.kind === 'unreadable') {
      throw new KafkaError(ErrorCode.CORRUPT_MESSAGE, `cannot read offset ${from} of ${auditTopic}: ${page.reason}`);
    }
    if (page.nextOffset < to) {
      from = page.nextOffset;
      continue;
    }
    for (const record of page.records.toReversed()) if (record.offset < to) yield record;
    const nextWindow = Math.min(windowRecords, 2 * (to - from));
    to = from;
    from = Math.max(start, to - nextWindow);
  }
}

function matches(event: AuditEvent, { user, resource, outcome, sinceMs = 0, untilMs = Infinity }: AuditQuery): boolean {
  const timeMs = Date.parse(event.time);
  if (timeMs < sinceMs || timeMs > untilMs) return false;
  if (outcome !== undefined && event.outcome !== outcome) return false;
  return (user === undefined || isCausedBy(event, user)) && (resource === undefined || concernsResource(event, resource));
}

function isCausedBy({ principal, tokenSubject, grantingGroups = [] }: AuditEvent, user: string): boolean {
  if (principal === user || principal === `User:${user}`) return true;
  return (typeof tokenSubject === 'string' && user === `sub:${tokenSubject}`) || grantingGroups.includes(user);
}
