/**
 * Verifies a mirror before the console promotes its topics, as `jackdaw mirror promote` does.
 */
import { sleepUnlessAborted, type Cluster } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { promotionObstacles, promotionRemarks, verifyMirror } from '@jackdaw/mirror';
import type { Codecs } from '@jackdaw/protocol';

/** How long the mirror gets to resolve differences by itself, such as a new topic. */
const timeoutMs = 10_000;
const retryMs = 1_000;
/**
 * The limits for comparing compacted topics with their source. The comparison runs inside the broker and within one HTTP request,
 * so larger topics must be verified with the CLI.
 */
const scanLimits = { scanTimeoutMs: 20_000, keyLimits: { maxKeys: 50_000, maxBatchBytes: 8 * 1024 * 1024 } };

/**
 * Throws if the promotion would lose something, and otherwise returns the warnings that the CLI prints. If `topics` is undefined,
 * all topics that the mirror selects are verified.
 */
export async function expectPromotable(
  cluster: Cluster,
  mirror: string,
  { topics, codecs }: { readonly topics: readonly string[] | undefined; readonly codecs: Codecs },
): Promise<string[]> {
  const { clock, scheduler } = cluster.options.platform;
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  for (;;) {
    const { findings } = await verifyMirror(cluster, mirror, {
      topics,
      timeoutMs,
      codecs,
      ...scanLimits,
      isForPromotion: true,
    });
    const obstacles = promotionObstacles(findings);
    const [first] = obstacles;
    if (first === undefined) return promotionRemarks(findings).map(({ message }) => message);
    const lasting = obstacles.find(({ resolvedBy }) => resolvedBy === 'operator');
    if (lasting !== undefined || clock.monotonicMs() >= deadlineMs) {
      const { message, remedy, code, severity } = lasting ?? first;
      const isUnchecked = code === 'keys-differ' && severity === 'unknown';
      const limits = isUnchecked
        ? ' The console can compare only small compacted topics; use `jackdaw mirror promote` for others.'
        : '';
      const others = obstacles.length === 1 ? '' : ` \`jackdaw mirror verify\` lists ${obstacles.length - 1} more difference(s).`;
      const choices = 'You can also promote only the complete topics, or promote immediately and accept the loss';
      throw new ApiError(
        409,
        'MIRROR_INCOMPLETE',
        `nothing was promoted: ${message}. Remedy: ${remedy}.${limits}${others} ${choices}`,
      );
    }
    await sleepUnlessAborted(scheduler, retryMs, undefined);
  }
}
