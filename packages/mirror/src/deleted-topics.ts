/**
 * Watches the source topics that were deleted, so that the status says promptly when one has been recreated.
 */
import type { Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { PartitionCopy } from './partition-copy.ts';
import { deletedProblem } from './source-requests.ts';
import { metadataPages } from './topic-sync.ts';

const checkIntervalMs = 2_000;

export class DeletedTopics {
  #nextCheckMs = 0;

  /**
   * Retries the partitions that stopped because their source topic was deleted, if a topic of that name exists again. The copier
   * then detects the new topic id and reports the topic as recreated.
   */
  async retryRecreated(source: Cluster, copies: Iterable<PartitionCopy>, nowMs: number): Promise<void> {
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + checkIntervalMs;
    const stopped = [...copies].filter(({ problem }) => problem === deletedProblem);
    const found = new Set<string>();
    for await (const topics of metadataPages(source, [...new Set(stopped.map(({ partition }) => partition.sourceTopic))])) {
      for (const { name, errorCode } of topics) if (errorCode === ErrorCode.NONE) found.add(name);
    }
    for (const copy of stopped) if (found.has(copy.partition.sourceTopic)) copy.retry();
  }
}
