/**
 * Prepares a promotion for the CLI and the console: finds the topics that must be promoted together, and the obstacles.
 */
import { sleepUnlessAborted, unacceptedObstacles, type Cluster } from '@jackdaw/client';
import type { Finding } from './findings.ts';
import { promotionObstacles } from './promotion-obstacles.ts';
import { addCompanions, readCatalog } from './topic-catalog.ts';
import { mirrorStatus, verifyMirror, type VerifyOptions } from './verify.ts';

export interface PromotionCheckOptions extends VerifyOptions {
  readonly accepted?: ReadonlySet<string>;
  /** Called once, with the obstacles for which the check starts to wait. */
  readonly onWait?: (obstacles: readonly Finding[]) => void;
  readonly signal?: AbortSignal;
}

export interface PromotionCheck {
  readonly findings: readonly Finding[];
  /** Includes the accepted ones. */
  readonly obstacles: readonly Finding[];
}

const retryMs = 1_000;

/** Adds the copies that belong with these, such as the other topics of a queue. It does not need the source. */
export async function withCompanions(cluster: Cluster, mirror: string, names: readonly string[]): Promise<string[]> {
  const { topics } = await mirrorStatus(cluster, mirror);
  const catalog = await readCatalog(
    cluster,
    topics.map(({ topic }) => topic),
  );
  return [...addCompanions(names, catalog)];
}

/**
 * Verifies the topics, and waits up to `timeoutMs` while all of the unaccepted obstacles may go away by themselves, such as a new
 * topic or a consumer that is shutting down.
 */
export async function checkPromotion(cluster: Cluster, mirror: string, options: PromotionCheckOptions): Promise<PromotionCheck> {
  const { accepted = new Set<string>(), timeoutMs, onWait, signal } = options;
  const { clock, scheduler } = cluster.options.platform;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  const remainingIn = (findings: readonly Finding[]): Finding[] => unacceptedObstacles(promotionObstacles(findings), accepted);
  const willRetry = (findings: readonly Finding[]): boolean => {
    const remaining = remainingIn(findings);
    return (
      remaining.length > 0 && remaining.every(({ resolvedBy }) => resolvedBy === 'mirror') && clock.monotonicMs() < deadlineMs
    );
  };
  for (let isFirst = true; ; isFirst = false) {
    // The deadline may pass during the verification, and a result without the records must not be the final one.
    const round = { isPartial: false };
    const skipsRecords = (findings: readonly Finding[]): boolean => (round.isPartial = willRetry(findings));
    const { findings } = await verifyMirror(cluster, mirror, { ...options, isForPromotion: true, skipsRecords });
    if (!round.isPartial && !willRetry(findings)) return { findings, obstacles: promotionObstacles(findings) };
    if (isFirst) onWait?.(remainingIn(findings));
    await sleepUnlessAborted(scheduler, retryMs, signal);
  }
}
