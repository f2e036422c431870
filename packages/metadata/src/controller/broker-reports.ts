/**
 * The load reports that brokers send to the active controller for the balancer. They are not replicated: a new controller
 * requests them again.
 *
 * Every heartbeat carries disk usage and latency. Partition sizes are sent only on request, because there may be tens of
 * thousands.
 */

import type { NodeId } from '@jackdaw/base';
import type { BrokerHeartbeatRequest } from '@jackdaw/protocol';

type ReportedSizes = NonNullable<BrokerHeartbeatRequest['partitionSizes']>;
/** Sizes in bytes, keyed by topic id and then by partition. */
export type PartitionSizes = ReadonlyMap<string, ReadonlyMap<number, number>>;

export interface BrokerReport {
  readonly disk: { readonly totalBytes: number; readonly freeBytes: number } | null;
  /** The p99 produce latency, or null if there are too few samples. */
  readonly produceP99Ms: number | null;
  /** The partition sizes, or null if the broker has not reported them yet. */
  readonly sizes: ReportedSizes | null;
  /** The time at which `sizes` was reported. */
  readonly sizesMs: number;
}

export class BrokerReports {
  /** One report per broker, so the size is bounded by the number of registered brokers. */
  readonly #reports = new Map<NodeId, BrokerReport>();
  #requestedMs = Number.NEGATIVE_INFINITY;

  get all(): ReadonlyMap<NodeId, BrokerReport> {
    return this.#reports;
  }

  /** Records a heartbeat's report. Returns whether the response should request partition sizes. */
  record(request: BrokerHeartbeatRequest, nowMs: number): boolean {
    const { brokerId, diskTotalBytes, diskFreeBytes, produceP99Ms, partitionSizes } = request;
    const before = this.#reports.get(brokerId);
    const sizes = partitionSizes ?? before?.sizes ?? null;
    const sizesMs = partitionSizes === null ? (before?.sizesMs ?? Number.NEGATIVE_INFINITY) : nowMs;
    this.#reports.set(brokerId, {
      disk: diskTotalBytes < 0 ? null : { totalBytes: diskTotalBytes, freeBytes: diskFreeBytes },
      produceP99Ms: produceP99Ms < 0 ? null : produceP99Ms,
      sizes,
      sizesMs,
    });
    return sizesMs < this.#requestedMs;
  }

  remove(brokerId: NodeId): void {
    this.#reports.delete(brokerId);
  }

  /** Requests partition sizes from every broker. */
  requestSizes(nowMs: number): void {
    this.#requestedMs = nowMs;
  }

  /** Whether the broker has reported its partition sizes since they were last requested. */
  hasReportedSizes(brokerId: NodeId): boolean {
    return (this.#reports.get(brokerId)?.sizesMs ?? Number.NEGATIVE_INFINITY) >= this.#requestedMs;
  }

  /** Returns each partition's size, taken from its largest replica. */
  partitionSizes(): PartitionSizes {
    const sizes = new Map<string, Map<number, number>>();
    for (const report of this.#reports.values()) {
      for (const { topicId, partitions } of report.sizes ?? []) {
        const topicSizes = sizes.get(topicId) ?? new Map<number, number>();
        sizes.set(topicId, topicSizes);
        for (const { partition, sizeBytes } of partitions) {
          if (sizeBytes > (topicSizes.get(partition) ?? -1)) topicSizes.set(partition, sizeBytes);
        }
      }
    }
    return sizes;
  }
}
