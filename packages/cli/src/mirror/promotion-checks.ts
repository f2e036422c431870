/**
 * The verifications before and after a promotion.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cluster } from '@jackdaw/client';
import { isBlocking, promotionObstacles, promotionRemarks, type Finding } from '@jackdaw/mirror';
import type { Context } from '../command.ts';
import { CommandError, exitCodes } from '../failure.ts';
import { confirm } from '../input/confirm.ts';
import { shellQuote } from '../invocation.ts';
import { escapeControls } from '../output/table.ts';
import { findingsOf, quickTimeoutMs, reportFindings } from './findings.ts';

export interface Promotion {
  readonly context: Context;
  readonly cluster: Cluster;
  readonly mirror: string;
  /** The topics on the command line, or undefined for everything that the mirror selects. */
  readonly named: readonly string[] | undefined;
}

const retryMs = 1_000;

/**
 * Verifies a mirror before its promotion, and throws if there is a difference that the promotion would not resolve. For
 * differences that the mirror may resolve by itself, such as a new topic, it waits until the timeout.
 *
 * Returns the warnings about group offsets instead of printing them, because the promotion copies the offsets again.
 * `earlierDiffer` is true if topics that were promoted earlier differ from the source.
 */
export async function verifyBefore({
  context,
  cluster,
  mirror,
  named,
}: Promotion): Promise<{ offsetWarnings: Finding[]; earlierDiffer: boolean }> {
  const { out, timeoutMs } = context;
  const deadlineMs = performance.now() + timeoutMs;
  for (let isFirst = true; ; isFirst = false) {
    const findings = await findingsOf(out, cluster, mirror, { topics: named, timeoutMs, isForPromotion: true });
    const obstacles = promotionObstacles(findings);
    const [first] = obstacles;
    if (first === undefined) {
      const remarks = promotionRemarks(findings).filter((finding) => !isOffsetWarning(finding));
      reportFindings(out, remarks);
      const earlierDiffer = findings.some(({ severity, isPromoted }) => severity === 'difference' && isPromoted === true);
      return { offsetWarnings: findings.filter(isOffsetWarning), earlierDiffer };
    }
    if (obstacles.some(({ resolvedBy }) => resolvedBy === 'operator') || performance.now() >= deadlineMs) {
      reportFindings(out, obstacles);
      throw new CommandError('MIRROR_INCOMPLETE', `mirror ${mirror} is not complete, so nothing was promoted`, {
        hint: 'resolve the differences, promote only the topics that are complete, or pass --now to accept the loss',
      });
    }
    if (isFirst) out.note(`waiting for the mirror: ${escapeControls(first.message)}`);
    await pause(context, retryMs);
  }
}

function isOffsetWarning({ code }: Finding): boolean {
  return code === 'group-ahead' || code === 'group-beyond-end';
}

/** Prints the warnings that `verifyBefore` has returned, if the promoted topics cannot be verified again. */
export function reportUnconfirmed({ context }: Promotion, warnings: readonly Finding[]): void {
  const remedyOf = (remedy: string): string => `check its offsets here, which the promotion may have corrected; ${remedy}`;
  reportFindings(
    context.out,
    warnings.map((one) => ({ ...one, message: `before the promotion: ${one.message}`, remedy: remedyOf(one.remedy) })),
  );
}

/** Asks for confirmation if anything is missing or cannot be checked. */
export async function confirmLoss({ context, cluster, mirror, named }: Promotion): Promise<void> {
  const timeoutMs = Math.min(context.timeoutMs, quickTimeoutMs);
  const findings = await findingsOf(context.out, cluster, mirror, { topics: named, timeoutMs, scanTimeoutMs: quickTimeoutMs });
  // Count an open transaction as a loss although it is only a warning, because a forced promotion aborts it without waiting.
  const losses = findings.filter(
    ({ severity, code, isPromoted }) => isPromoted !== true && (severity !== 'warning' || code === 'transaction'),
  );
  if (losses.length === 0) return;
  const warning = [...losses.map(({ message }) => escapeControls(message)), 'whatever has not been copied will be lost'].join(
    '\n',
  );
  await confirm(context, { warning, answer: 'yes' });
}

/** Throws if the promoted topics differ from the source, which happens if a client used the source at the last moment. */
export async function verifyAfter({ context, cluster, mirror }: Promotion, topics: readonly string[]): Promise<void> {
  const findings = await findingsOf(context.out, cluster, mirror, { topics, timeoutMs: context.timeoutMs });
  const open = findings.filter(isBlocking);
  reportFindings(context.out, [...open, ...findings.filter(isOffsetWarning)]);
  const differs = open.some(({ severity }) => severity === 'difference');
  if (!differs && !open.some(({ code }) => code === 'keys-differ')) return;
  throw promotedButDifferent(mirror, `${differs ? 'differ' : 'may differ'} from the source`);
}

export function promotedButDifferent(mirror: string, difference: string): CommandError {
  return new CommandError('MIRROR_INCOMPLETE', `the topics are promoted, but ${difference}`, {
    hint: `keep the source until \`jackdaw mirror verify ${shellQuote(mirror)}\` succeeds`,
    exitCode: exitCodes.partial,
  });
}

async function pause({ signal }: Context, delayMs: number): Promise<void> {
  await sleep(delayMs, undefined, { signal }).catch(() => {
    throw new CommandError('CANCELLED', 'nothing was promoted', { exitCode: exitCodes.interrupted });
  });
}
