/**
 * Verifies a mirror before the console promotes its topics, as `jackdaw mirror promote` does.
 */
import { sleepUnlessAborted, type Cluster } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { promotionObstacles, promotionRemarks, verifyMirror } from '@jackdaw/mirror';

/** How long the mirror gets to resolve differences by itself, such as a new topic. */
const timeoutMs = 10_000;
const retryMs = 1_000;

/**
 * Throws if the promotion would lose something, and otherwise returns the warnings that the CLI prints. `topics` is undefined for
 * everything that the mirror selects.
 */
export async function expectPromotable(
  cluster: Cluster,
  mirror: string,
  topics: readonly string[] | undefined,
): Promise<string[]> {
  const { clock, scheduler } = cluster.options.platform;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    const { findings } = await verifyMirror(cluster, mirror, { topics, timeoutMs });
    const obstacles = promotionObstacles(findings);
    const [first] = obstacles;
    if (first === undefined) return promotionRemarks(findings).map(({ message }) => message);
    const lasting = obstacles.find(({ resolvedBy }) => resolvedBy === 'operator');
    if (lasting !== undefined || clock.monotonicMs() >= deadlineMs) {
      const { message, remedy } = lasting ?? first;
      const others = obstacles.length === 1 ? '' : ` \`jackdaw mirror verify\` lists ${obstacles.length - 1} more difference(s).`;
      const choices = 'You can also promote only the complete topics, or promote immediately and accept the loss';
      throw new ApiError(409, 'MIRROR_INCOMPLETE', `nothing was promoted: ${message}. Remedy: ${remedy}.${others} ${choices}`);
    }
    await sleepUnlessAborted(scheduler, retryMs, undefined);
  }
}
