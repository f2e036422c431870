/**
 * The verifications before and after a promotion.
 */
import { abridged, errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { unacceptedObstacles, type Cluster } from '@jackdaw/client';
import { checkPromotion, promotionRemarks, type Finding } from '@jackdaw/mirror';
import type { Context } from '../command.ts';
import { CommandError, exitCodes } from '../failure.ts';
import { confirm } from '../input/confirm.ts';
import { shellQuote } from '../invocation.ts';
import { expectNoObstacles } from '../obstacles.ts';
import { escapeControls } from '../output/table.ts';
import { findingsOf, quickTimeoutMs, reportFindings, reportProgress } from './findings.ts';

export interface Promotion {
  readonly context: Context;
  readonly cluster: Cluster;
  readonly mirror: string;
  /** The topics on the command line and those that belong with them, or undefined for everything that the mirror selects. */
  readonly named: readonly string[] | undefined;
  /** The codes given with `--accept`. */
  readonly accepted: ReadonlySet<string>;
}

/**
 * Verifies a mirror before its promotion, and throws if there is an obstacle that is not accepted. For obstacles that may go away
 * by themselves, it waits until the timeout.
 *
 * Returns the warnings about group offsets instead of printing them, because the promotion copies the offsets again.
 * `earlierDiffer` is true if topics that were promoted earlier differ from the source.
 */
export async function verifyBefore(promotion: Promotion): Promise<{ offsetWarnings: Finding[]; earlierDiffer: boolean }> {
  const { context, cluster, mirror, named, accepted } = promotion;
  const { out, timeoutMs, signal } = context;
  const { findings, obstacles } = await checkPromotion(cluster, mirror, {
    topics: named,
    timeoutMs,
    accepted,
    signal,
    onProgress: (progress) => reportProgress(out, progress),
    onWait: (pending) => out.note(`waiting: ${escapeControls(abridged(pending.map(({ message }) => message)))}`),
  }).catch((error: unknown) => {
    throw signal.aborted ? new CommandError('CANCELLED', 'nothing was promoted', { exitCode: exitCodes.interrupted }) : error;
  });
  // The promotion itself waits for running producers. If it cannot start, list them too, so that the next attempt succeeds.
  const writes = findings.filter(({ code }) => code === 'source-growing');
  if (unacceptedObstacles(obstacles, accepted).length > 0) reportFindings(out, writes);
  expectNoObstacles(out, obstacles, accepted, {
    code: 'MIRROR_INCOMPLETE',
    message: `mirror ${mirror} is not complete, so nothing was promoted`,
  });
  reportFindings(
    out,
    promotionRemarks(findings).filter((finding) => !isOffsetWarning(finding)),
  );
  const earlierDiffer = unacceptedObstacles(findings, accepted).some(
    ({ severity, isPromoted }) => severity === 'difference' && isPromoted === true,
  );
  return { offsetWarnings: findings.filter(isOffsetWarning), earlierDiffer };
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
export async function confirmLoss({ context, cluster, mirror, named, accepted }: Promotion): Promise<void> {
  const timeoutMs = Math.min(context.timeoutMs, quickTimeoutMs);
  const findings = await findingsOf(context.out, cluster, mirror, { topics: named, timeoutMs, scanTimeoutMs: quickTimeoutMs });
  // Count an open transaction as a loss although it is only a warning, because a forced promotion aborts it without waiting.
  const losses = unacceptedObstacles(findings, accepted).filter(
    ({ severity, code, isPromoted }) => isPromoted !== true && (severity !== 'warning' || code === 'transaction'),
  );
  if (losses.length === 0) return;
  const warning = [...losses.map(({ message }) => escapeControls(message)), 'whatever has not been copied will be lost'].join(
    '\n',
  );
  await confirm(context, { warning, answer: 'yes' });
}

/**
 * Throws if the promoted topics differ from the source, which happens if a client used the source at the last moment, or if they
 * cannot be compared with it.
 */
export async function verifyAfter({ context, cluster, mirror, accepted }: Promotion, topics: readonly string[]): Promise<void> {
  const findings = await findingsOf(context.out, cluster, mirror, { topics, timeoutMs: context.timeoutMs }).catch(
    (error: unknown) => {
      rethrowIfAssertion(error);
      throw promotedButDifferent(mirror, `could not be compared with the source: ${errorMessageOf(error)}`);
    },
  );
  const open = unacceptedObstacles(findings, accepted).filter(({ severity }) => severity !== 'warning');
  reportFindings(context.out, [...open, ...findings.filter(isOffsetWarning)]);
  if (open.length === 0) return;
  const differs = open.some(({ severity }) => severity === 'difference');
  throw promotedButDifferent(mirror, `${differs ? 'differ' : 'may differ'} from the source`);
}

export function promotedButDifferent(mirror: string, difference: string): CommandError {
  return new CommandError('MIRROR_INCOMPLETE', `the topics are promoted, but ${difference}`, {
    hint: `keep the source until \`jackdaw mirror verify ${shellQuote(mirror)}\` succeeds`,
    exitCode: exitCodes.partial,
  });
}
