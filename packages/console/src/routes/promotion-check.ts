/**
 * Verifies a mirror before the console promotes its topics, as `jackdaw mirror promote` does.
 */
import type { Cluster } from '@jackdaw/client';
import { ApiError } from '@jackdaw/http';
import { checkPromotion, promotionRemarks } from '@jackdaw/mirror';
import type { Codecs } from '@jackdaw/protocol';

/** How long obstacles get to go away by themselves, such as a new topic that has no copy yet. */
const timeoutMs = 10_000;
/**
 * The limits for comparing compacted topics with their source. The comparison runs inside the broker and within one HTTP request,
 * so larger topics must be verified with the CLI.
 */
const scanLimits = { scanTimeoutMs: 20_000, keyLimits: { maxKeys: 50_000, maxBatchBytes: 8 * 1024 * 1024 } };
const maxListedObstacles = 10;

/**
 * Throws if the promotion would lose something, and otherwise returns the warnings that the CLI prints. If `topics` is undefined,
 * all topics that the mirror selects are verified.
 */
export async function expectPromotable(
  cluster: Cluster,
  mirror: string,
  { topics, codecs }: { readonly topics: readonly string[] | undefined; readonly codecs: Codecs },
): Promise<string[]> {
  const { findings, obstacles } = await checkPromotion(cluster, mirror, { topics, timeoutMs, codecs, ...scanLimits });
  if (obstacles.length === 0) return promotionRemarks(findings).map(({ message }) => message);
  const sentences = obstacles.slice(0, maxListedObstacles).map(({ message, remedy }) => `${message}. Remedy: ${remedy}.`);
  if (obstacles.length > maxListedObstacles) sentences.push(`There are ${obstacles.length - maxListedObstacles} more obstacles.`);
  if (obstacles.some(({ code, severity }) => code === 'keys-differ' && severity === 'unknown')) {
    sentences.push('The console can compare only small compacted topics; use `jackdaw mirror promote` for others.');
  }
  const codes = [...new Set(obstacles.map(({ code }) => code))].join(',');
  sentences.push(`To go ahead regardless, run \`jackdaw mirror promote\` with --accept ${codes}`);
  throw new ApiError(409, 'MIRROR_INCOMPLETE', `nothing was promoted: ${sentences.join(' ')}`);
}
