/**
 * Previews and runs a resend. The broker handles a bounded part of a search per request, so both take a series of requests. The
 * preview fixes the offsets, so records that arrive later, including the copies, are never sent.
 */
import type { MessageQuery, OffsetSpan, ResendProblem, ResendRequest, ResendResult, Unevaluated } from '../../src/contract.ts';
import { call, messageOf } from '../state/api.ts';
import { keyOfMessage } from './content.ts';
import { sumOfUnevaluated } from './search.ts';

type Ranges = readonly OffsetSpan[];

export interface Resend {
  readonly topic: string;
  readonly query: MessageQuery;
  readonly request: ResendRequest;
  /** Stops after the current request. Aborting that request would lose its report. */
  readonly signal: AbortSignal;
}

export interface Plan {
  readonly count: number;
  /** The offset ranges to resend, with one element for each request. */
  readonly parts: readonly Ranges[];
  /** The matches that cannot be sent. */
  readonly problems: readonly ResendProblem[];
  readonly unevaluated?: Unevaluated | undefined;
  readonly warning?: string | undefined;
}

export interface Report {
  readonly sent: number;
  readonly problems: readonly ResendProblem[];
  /** The parts of the plan that have not been sent. */
  readonly parts: readonly Ranges[];
  readonly error?: string | undefined;
}

export async function previewResend(resend: Resend, onProgress: (count: number) => void): Promise<Plan> {
  let plan: Plan = { count: 0, parts: [], problems: [] };
  let { ranges } = resend.request;
  do {
    resend.signal.throwIfAborted();
    const result = await post(resend, ranges, true);
    plan = {
      count: plan.count + result.sent,
      parts: result.sent === 0 ? plan.parts : [...plan.parts, result.ranges],
      problems: [...plan.problems, ...result.problems],
      unevaluated: sumOfUnevaluated(plan.unevaluated, result.unevaluated),
      warning: plan.warning ?? result.warning,
    };
    onProgress(plan.count);
    ranges = result.remaining;
  } while (ranges.length > 0);
  return plan;
}

/**
 * Sends the parts that remain in the `start` report. Stops when everything is sent, or when a record fails that the preview did
 * not predict.
 */
export async function runResend(resend: Resend, plan: Plan, start: Report, onProgress: (report: Report) => void): Promise<void> {
  const predicted = new Set(plan.problems.map(keyOfMessage));
  let report = start;
  while (report.parts.length > 0 && !resend.signal.aborted) {
    const [ranges, ...later] = report.parts;
    let result: ResendResult;
    try {
      result = await post(resend, ranges, false);
    } catch (error) {
      onProgress({ ...report, error: `${messageOf(error)} (Records of the last request may have been written.)` });
      return;
    }
    const failures = result.problems.filter((problem) => !predicted.has(keyOfMessage(problem)));
    report = {
      sent: report.sent + result.sent,
      problems: [...report.problems, ...failures],
      parts: result.remaining.length === 0 ? later : [result.remaining, ...later],
      error: result.error,
    };
    onProgress(report);
    // Keep going if the rejected record was alone in its request. A retry sends each failed record separately, and must get past
    // the invalid ones.
    const isSingle = result.sent + result.problems.length === 1 && result.remaining.length === 0;
    if (result.error !== undefined || failures.some(({ mayBeWritten }) => mayBeWritten || !isSingle)) return;
  }
}

/** A rejected record fails its whole batch. Sending each failed record by itself lets the valid ones through. */
export function withFailuresRetried({ sent, problems, parts }: Report): Report {
  const retries = problems.map(({ partition, offset }) => [{ partition, from: offset, to: offset + 1 }]);
  return { sent, problems: [], parts: [...retries, ...parts] };
}

function post({ topic, query, request }: Resend, ranges: Ranges | undefined, dryRun: boolean): Promise<ResendResult> {
  const { partition: _partition, from: _from, ...filters } = query;
  const parameters = { ...(ranges === undefined ? query : filters), dryRun };
  return call<ResendResult>(['topics', topic, 'resend'], { method: 'POST', query: parameters, body: { ...request, ranges } });
}
