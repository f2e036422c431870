/**
 * Starts and cancels the promotion of mirrored topics, and explains what a promotion is waiting for.
 */
import { apis, mirrorActions } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import type { MirrorTopicStatus } from './mirror-status.ts';
import { mirrorLag, problemOf } from './mirrors.ts';
import { expectNoRetriable, outcomeOf, type Outcome } from './outcome.ts';

/**
 * `promote` makes the topics writable together, once their source is idle and everything is copied. Until then, `cancel` undoes
 * it. `promoteNow` does not wait, and the records that are missing are lost.
 */
export type PromotionAction = 'promote' | 'promoteNow' | 'cancel';

export interface PromotionObstacle {
  readonly kind: 'problem' | 'lag' | 'writes';
  readonly message: string;
}

/**
 * Returns once the action is recorded. {@link describeMirrors} shows when a promotion is complete. `accepted` has the codes of
 * the obstacles that the promotion should not wait for.
 */
export function alterMirrorTopics(
  cluster: Cluster,
  mirror: string,
  action: PromotionAction,
  names: readonly string[],
  accepted: Iterable<string> = [],
): Promise<Outcome[]> {
  const topics = names.map((name) => ({ name, promotionId: -1, copiedEndOffsets: [] }));
  const attempt = async (): Promise<Outcome[]> => {
    const { results } = await cluster.callAny(apis.alterMirrorTopics, {
      mirror,
      action: mirrorActions[action],
      topics,
      accepted: [...accepted],
    });
    expectNoRetriable(results);
    return results.map(({ name, errorCode, errorMessage }) => outcomeOf(name, errorCode, errorMessage));
  };
  return cluster.retrying(attempt, { what: `change the topics of mirror ${mirror}` });
}

/** Returns why a draining topic cannot be promoted yet, or null if it has caught up with a source that is idle. */
export function promotionObstacle(topic: MirrorTopicStatus, promotionIdleMs: number): PromotionObstacle | null {
  const problem = problemOf(topic);
  if (problem !== null) return { kind: 'problem', message: problem };
  const leaderless = topic.partitionCount - topic.partitions.length;
  if (leaderless > 0) return { kind: 'problem', message: `${leaderless} partition(s) have no leader that responds` };
  const missing = mirrorLag(topic);
  if (missing === null) return { kind: 'lag', message: "the source's end offsets are not known yet" };
  if (missing > 0) return { kind: 'lag', message: `${missing} record(s) missing` };
  if (topic.partitions.some(({ copiedEndOffset, logEndOffset }) => copiedEndOffset !== logEndOffset)) {
    return { kind: 'lag', message: 'the last records are not replicated yet' };
  }
  const active = topic.partitions.find(({ sourceIdleMs }) => (sourceIdleMs ?? 0) < promotionIdleMs);
  if (active === undefined) return null;
  const message = `partition ${active.partition} of the source has not been idle for ${promotionIdleMs} ms (promotion.idle.ms)`;
  return { kind: 'writes', message };
}
