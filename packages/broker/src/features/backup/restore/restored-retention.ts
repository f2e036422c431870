/** Finds the topics whose restored records a node will delete as soon as it runs. */
import {
  configResourceTypes,
  ConfigView,
  rememberedKeys,
  retentionOf,
  storedNameOf,
  writtenValueOf,
  type ConfigMap,
  type Retention,
} from '@jackdaw/metadata';
import { batchLastOffset, batchMaxTimestamp, eachBatch, isInternalTopic } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../../runtime/config/broker-config.ts';
import { sizeOfExtents } from '../points/catalog.ts';
import type { OpenPoint } from './find-point.ts';
import { forEachPartition, readExtents } from './read-extents.ts';
import type { LocalReplica, RestorePlan } from './restore-plan.ts';

export class RestoredRetention {
  /** The topics whose `retention.ms` has passed since the point, and which therefore lose all their records. */
  readonly expiredTopics = new Set<string>();
  /**
   * The topics that lose records to an inherited config, by that config's `name=value`. The node's file may have
   * another default than the source had. The result is complete after the restore, or after `readOldestRecords`.
   */
  readonly topicsByDefault = new Map<string, Set<string>>();
  /** The replicas whose oldest timestamp has yet to be compared with their `retention.ms`. */
  readonly #unchecked = new Map<LocalReplica, number>();
  readonly #point: OpenPoint;
  readonly #nowMs: number;

  constructor({ view, nodeId }: BrokerConfig, point: OpenPoint, { image, replicas }: RestorePlan, nowMs: number) {
    this.#point = point;
    this.#nowMs = nowMs;
    const restoredView = new ConfigView(view.ownStaticConfig);
    // The other nodes probably get the same file, and what all files say replaces the remembered value.
    const dynamicDefault = new Map(image.overridesOf(configResourceTypes.broker, ''));
    for (const key of rememberedKeys) {
      if (writtenValueOf(key, view.ownStaticConfig) !== undefined) dynamicDefault.delete(storedNameOf(key.name));
    }
    restoredView.replaceDynamic({
      dynamicBroker: image.overridesOf(configResourceTypes.broker, String(nodeId)),
      dynamicDefault,
    });
    for (const replica of replicas) {
      const { topicName, extents } = replica;
      if (extents.length === 0 || isInternalTopic(topicName) || image.mirrors.copyOf(topicName) !== null) continue;
      const overrides = image.overridesOf(configResourceTypes.topic, topicName);
      const retention = retentionOf(overrides, restoredView);
      if (!retention.isScheduling) this.#checkConfigs(replica, overrides, retention);
    }
  }

  /** Takes a replica's batches in order. Only the first timestamp matters, because retention deletes from the start. */
  onBatches(replica: LocalReplica, batches: Buffer): void {
    const retentionMs = this.#unchecked.get(replica);
    if (retentionMs === undefined) return;
    for (const position of eachBatch(batches)) {
      const timestamp = batchMaxTimestamp(batches, position);
      if (timestamp < 0 || batchLastOffset(batches, position) < replica.startOffset) continue;
      if (this.#nowMs - timestamp > retentionMs) this.#add(`retention.ms=${retentionMs}`, replica);
      this.#unchecked.delete(replica);
      return;
    }
  }

  /** For a dry run, which downloads nothing else. Rejects with StoreError. */
  readOldestRecords(): Promise<void> {
    return forEachPartition([...this.#unchecked.keys()], async (replica) => {
      for await (const { batches } of readExtents(this.#point.folder, replica.extents.slice(0, 1), { skipsDamaged: true })) {
        if (batches !== null) this.onBatches(replica, batches);
      }
    });
  }

  #checkConfigs(replica: LocalReplica, overrides: ConfigMap, retention: Retention): void {
    const { isDeleting, isCompacting, isTiered, retentionMs, retentionBytes } = retention;
    const hasNewPolicy = !overrides.has('cleanup.policy') && !isTiered && isCompacting !== replica.mayBeCompacted;
    const isInherited = (name: string): boolean => hasNewPolicy || !overrides.has(name);
    if (hasNewPolicy && isCompacting) this.#add('cleanup.policy=compact', replica);
    if (!isDeleting) return;
    if (isInherited('retention.bytes') && sizeOfExtents(replica.extents) > retentionBytes)
      this.#add(`retention.bytes=${retentionBytes}`, replica);
    if (retentionMs <= this.#nowMs - this.#point.header.timeMs) this.expiredTopics.add(replica.topicName);
    else if (isInherited('retention.ms') && retentionMs < Infinity) this.#unchecked.set(replica, retentionMs);
  }

  #add(setting: string, { topicName }: LocalReplica): void {
    this.topicsByDefault.set(setting, (this.topicsByDefault.get(setting) ?? new Set<string>()).add(topicName));
  }
}
