/**
 * Waits for the brokers to complete a promotion, and cancels one that makes no progress.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { abridged } from '@jackdaw/base';
import { alterMirrorTopics, mirrorLag, promotionObstacle, type MirrorStatus } from '@jackdaw/client';
import { mirrorStatus, sourceIdleMs } from '@jackdaw/mirror';
import { CommandError, exitCodes } from '../failure.ts';
import { formatDuration } from '../input/quantities.ts';
import { shellQuote } from '../invocation.ts';
import { escapeControls } from '../output/table.ts';
import type { Promotion } from './promotion-checks.ts';

const intervalMs = 300;
const remindMs = 5_000;

/**
 * Waits until the topics are promoted, and gives up if there is no progress for the length of the timeout. Progress means that
 * the lag or the number of remaining topics has reached a new low.
 */
export async function waitUntilPromoted(promotion: Promotion, topics: readonly string[]): Promise<void> {
  const { context, cluster, mirror } = promotion;
  let reportedMs = performance.now();
  let progressMs = reportedMs;
  let lowest = Infinity;
  for (;;) {
    const status = await mirrorStatus(cluster, mirror, topics);
    if (status.topics.length === 0) return;
    const cancelled = status.topics.filter(({ state }) => state === 'mirroring').map(({ topic }) => topic);
    if (cancelled.length > 0) throw new CommandError('CANCELLED', `the promotion of ${abridged(cancelled)} was cancelled`);
    const reasons = reasonsToWait(status);
    const nowMs = performance.now();
    const remaining = status.topics.reduce((sum, topic) => sum + 1 + (mirrorLag(topic) ?? Infinity), 0);
    // Count waiting for the source to stay idle as progress. Otherwise a `promotion.idle.ms` longer than the timeout would look
    // like a stall.
    const idleMs = sourceIdleMs(status);
    const isIdling = idleMs >= context.timeoutMs / 2 && idleMs < status.promotionIdleMs;
    if (remaining < lowest || isIdling) progressMs = nowMs;
    lowest = Math.min(lowest, remaining);
    if (reasons.length > 0 && nowMs - progressMs >= context.timeoutMs) await giveUp(promotion, status, reasons);
    if (nowMs - reportedMs > remindMs) {
      reportedMs = nowMs;
      const text = reasons.length > 0 ? abridged(reasons) : 'copying the final group offsets, or waiting for open transactions';
      context.out.note(escapeControls(text));
    }
    await sleep(intervalMs, undefined, { signal: context.signal }).catch(() => {
      throw new CommandError('CANCELLED', 'the promotion continues in the background; see `jackdaw mirror status`', {
        hint: `cancel it with \`jackdaw mirror promote ${shellQuote(mirror)} --cancel\``,
        exitCode: exitCodes.interrupted,
      });
    });
  }
}

function reasonsToWait({ topics, problems, promotionIdleMs, isPaused }: MirrorStatus): string[] {
  const ofTopics = topics.flatMap((topic) => {
    // Once a topic is past `draining` and has no lag, report only real problems. Its partitions then write transaction markers of
    // their own, which are not copied records.
    const obstacle = promotionObstacle(topic, promotionIdleMs);
    if (obstacle === null || (topic.state !== 'draining' && obstacle.kind !== 'problem' && (mirrorLag(topic) ?? 1) === 0))
      return [];
    return [`${topic.topic}: ${obstacle.kind === 'writes' ? 'still being written; ' : ''}${obstacle.message}`];
  });
  const ofMirror = problems.filter(({ kind }) => kind === 'promotion' || kind === 'coordinator').map(({ message }) => message);
  return [...(isPaused ? ['the mirror is paused'] : []), ...ofTopics, ...ofMirror];
}

/** Cancels the promotion and throws. Returns if it has advanced in the meantime, so that it can no longer be cancelled. */
async function giveUp(
  { context, cluster, mirror }: Promotion,
  { topics }: MirrorStatus,
  reasons: readonly string[],
): Promise<void> {
  const summary = `the promotion made no progress for ${formatDuration(context.timeoutMs)}`;
  const detail = escapeControls(abridged(reasons));
  const draining = topics.filter(({ state }) => state === 'draining').map(({ topic }) => topic);
  if (draining.length > 0) {
    const outcomes = await alterMirrorTopics(cluster, mirror, 'cancel', draining);
    const error = outcomes.find((outcome) => outcome.error !== undefined)?.error;
    if (error?.codeName === 'INVALID_REQUEST') return;
    if (error !== undefined) throw error;
  }
  if (topics.some(({ state }) => state === 'finishing' || state === 'promoting')) {
    throw new CommandError('MIRROR_INCOMPLETE', `${summary}, and can no longer be cancelled: ${detail}`, {
      hint: 'it continues in the background; remove the cause, or pass --now to accept the loss',
    });
  }
  throw new CommandError('MIRROR_INCOMPLETE', `${summary}, and was cancelled: ${detail}`, {
    hint:
      'stop the producers or remove the cause, and promote again; --timeout waits longer, ' +
      '--accept overrides a code that is shown in parentheses, and --now accepts any loss',
  });
}
