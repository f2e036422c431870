/**
 * Streams new messages to a page as server-sent events. Messages beyond a per-second limit are skipped and counted.
 */
import type { Clock, Timers } from '@jackdaw/base';
import { sleepUnlessAborted, type Cluster } from '@jackdaw/client';
import type { EventStream, RequestScope } from '@jackdaw/http';
import type { TailProgress } from '../contract.ts';
import { foundLengthOf, unreadFirst, type LogReader, type SchemaLookup } from './log-reader.ts';
import { firstPositions } from './positions.ts';
import type { RecordQuery } from './query.ts';
import { addUnevaluated } from './unevaluated.ts';

export interface TailRequest {
  readonly topic: string;
  readonly query: RecordQuery;
  readonly schemaOf: SchemaLookup | undefined;
  readonly stream: EventStream;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly scope: RequestScope;
  /** Transforms a serialized message before it is sent. `readAtMs` is the monotonic time after its fetch. */
  readonly shown: (json: string, readAtMs: number) => Promise<string>;
}

const maxPerSecond = 100;
const progressMs = 1_000;
/** The polling interval once the tail has caught up. */
const pollIntervalMs = 250;
const maxText = 1024 * 1024;
/** A tail that lags by more than this many records skips to the end of the log. */
const maxBehind = 100_000;

/** Tails the topic until the client disconnects. */
export async function tail(cluster: Cluster, logs: LogReader, request: TailRequest): Promise<void> {
  const { topic, query, stream, clock, timers, scope, shown, schemaOf } = request;
  const { signal, owner } = scope;
  const { terms, isCommittedOnly } = query;
  const step = { topic, terms, isCommittedOnly, isBackward: false, form: 'message', maxText, isCounting: true, signal } as const;
  const { stretches } = await firstPositions(cluster, topic, query);
  let positions = stretches.map(({ partition, from, to }) => ({ partition, from: query.from === 'latest' ? to : from }));
  let progress: TailProgress = { scanned: 0, skipped: 0 };
  let second = { beganMs: clock.monotonicMs(), sent: 0 };
  stream.send('progress', progress);
  while (!signal.aborted) {
    const requested = positions.map(({ partition, from }) => ({ partition, from, offset: from, to: Number.POSITIVE_INFINITY }));
    const parts = await logs.take(cluster, { ...step, owner, schemaOf, wanted: requested, limit: maxPerSecond - second.sent });
    const readAtMs = clock.monotonicMs();
    const foundLength = foundLengthOf(parts);
    scope.reserve(foundLength);
    for (const part of parts) {
      const { found, matched, scanned } = part;
      let sent = 0;
      for (const { json } of found) {
        if (signal.aborted || second.sent >= maxPerSecond || !stream.sendText('message', await shown(json, readAtMs))) continue;
        second.sent++;
        sent++;
      }
      const unevaluated = addUnevaluated(progress.unevaluated, part.unevaluated, part);
      const counts = { scanned: progress.scanned + scanned, skipped: progress.skipped + matched - sent };
      progress = unevaluated === undefined ? counts : { ...counts, unevaluated };
    }
    scope.release(foundLength);
    const isBehind = parts.some(({ from, end }) => end > from);
    positions = unreadFirst(parts).map(({ partition, from, end }) => {
      if (end - from <= maxBehind) return { partition, from };
      progress = { ...progress, skipped: progress.skipped + end - from };
      return { partition, from: end };
    });
    if (clock.monotonicMs() - second.beganMs >= progressMs) {
      second = { beganMs: clock.monotonicMs(), sent: 0 };
      stream.send('progress', progress);
    }
    if (!isBehind) await sleepUnlessAborted(timers, pollIntervalMs, signal);
  }
}
