/**
 * Spreads the jobs of a rate-limited queue evenly. The producer would fill one partition at a time, and each partition has only
 * its share of the rate.
 */
import { describeConfigs, isJackdawCluster, queueNames, type Cluster, type TopicMetadata } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';

export class JobSpreader {
  readonly #cluster: Cluster;
  #partitions: readonly number[] = [];
  #next: number;
  /** Without access to the group's config, a limit is assumed. Asking again would fill the audit log. */
  #isDenied = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    // Short-lived processes must not all start with the same partition.
    this.#next = Math.floor(cluster.options.platform.clock.wallMs());
  }

  /** Returns null to let the producer choose. */
  nextPartition(): number | null {
    return this.#partitions.length === 0 ? null : (this.#partitions[this.#next++ % this.#partitions.length] ?? null);
  }

  /** A failed lookup keeps the last decision, because jobs can be added either way. */
  async refresh({ name, partitions }: TopicMetadata): Promise<void> {
    const spreads = partitions.length > 1 && (await this.#mayHaveLimit(name).catch(() => this.#partitions.length > 0));
    this.#partitions = spreads ? partitions.filter(({ leaderId }) => leaderId >= 0).map(({ partition }) => partition) : [];
  }

  async #mayHaveLimit(queue: string): Promise<boolean> {
    if (this.#isDenied) return true;
    if (!(await isJackdawCluster(this.#cluster))) return false;
    const [group] = await describeConfigs(this.#cluster.probing(), [{ type: 'group', name: queueNames(queue).groupId }]);
    this.#isDenied = group?.error?.code === ErrorCode.GROUP_AUTHORIZATION_FAILED;
    return this.#isDenied || Number(group?.entries.find(({ name }) => name === 'share.delivery.rate.limit')?.value) > 0;
  }
}
