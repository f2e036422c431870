/** Finds the topics whose restored records a node will delete as soon as it runs. */
import { ArrivalTimes } from '@jackdaw/log';
import {
  configResourceTypes,
  ConfigView,
  leftoverLineOf,
  rememberedKeys,
  retentionOf,
  storedNameOf,
  synonymSettingsOf,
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

/** The results are complete after the restore, or after `sampleRecords`. */
export class RestoredRetention {
  /**
   * The topics that lose records to an inherited config, by that config's `name=value`. The node's file may have
   * another default than the source had.
   */
  readonly topicsByDefault = new Map<string, Set<string>>();
  /** The replicas whose oldest timestamp has yet to be compared with their `retention.ms`. */
  readonly #unchecked = new Map<LocalReplica, number>();
  /** The replicas with records that are not known to outlast the start, with their `retention.ms`. */
  readonly #mayExpire = new Map<LocalReplica, number>();
  readonly #retainedTopics = new Set<string>();
  readonly #point: OpenPoint;
  readonly #nowMs: number;

  constructor({ view, nodeId }: BrokerConfig, point: OpenPoint, { image, replicas }: RestorePlan, nowMs: number) {
    this.#point = point;
    this.#nowMs = nowMs;
    const restoredView = new ConfigView(view.ownStaticConfig);
    // The other nodes probably get the same file, and what all files say replaces the remembered value.
    const dynamicDefault = new Map(image.overridesOf(configResourceTypes.broker, ''));
    for (const key of rememberedKeys) {
      const isLeftover = leftoverLineOf(image, synonymSettingsOf(key, view.ownStaticConfig), key.name) !== null;
      if (writtenValueOf(key, view.ownStaticConfig) !== undefined && !isLeftover) dynamicDefault.delete(storedNameOf(key.name));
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

  /** The topics whose `retention.ms` has passed for all the records that this node restores. */
  get expiredTopics(): ReadonlySet<string> {
    return new Set([...this.#mayExpire.keys()].map(({ topicName }) => topicName)).difference(this.#retainedTopics);
  }

  /** Takes a replica's batches in order. */
  onBatches(replica: LocalReplica, batches: Buffer): void {
    this.#checkOldest(replica, batches);
    const retentionMs = this.#mayExpire.get(replica);
    if (retentionMs === undefined || this.#isPointExpired(retentionMs) || this.#retainedTopics.has(replica.topicName)) return;
    for (const position of eachBatch(batches)) {
      if (this.#ageMs(replica, batches, position) > retentionMs) continue;
      this.#retainedTopics.add(replica.topicName);
      return;
    }
  }

  /** For a dry run, which downloads nothing else. Reads the oldest and the newest records. Rejects with StoreError. */
  sampleRecords(): Promise<void> {
    return forEachPartition([...this.#mayExpire], async ([replica, retentionMs]) => {
      const { extents, topicName } = replica;
      const oldest = this.#unchecked.has(replica) ? extents.slice(0, 1) : [];
      const newest = this.#isPointExpired(retentionMs) || this.#retainedTopics.has(topicName) ? [] : extents.slice(-1);
      for (const extent of new Set([...oldest, ...newest])) {
        for await (const { batches } of readExtents(this.#point.folder, [extent], { skipsDamaged: true })) {
          if (batches !== null) this.onBatches(replica, batches);
        }
      }
    });
  }

  #isPointExpired(retentionMs: number): boolean {
    return retentionMs <= this.#nowMs - this.#point.header.timeMs;
  }

  /** Counts from the later of a batch's timestamps and its arrival (B24). Without a timestamp, it counts from the restore. */
  #ageMs({ arrivalMarks }: LocalReplica, batches: Buffer, position: number): number {
    const timestamp = batchMaxTimestamp(batches, position);
    const offset = batchLastOffset(batches, position);
    const arrivalMs = new ArrivalTimes(arrivalMarks).arrivalMsOf(offset, offset + 1, this.#nowMs);
    return timestamp < 0 ? 0 : this.#nowMs - Math.max(timestamp, arrivalMs);
  }

  /** Only the first timestamp matters, because retention deletes from the start. */
  #checkOldest(replica: LocalReplica, batches: Buffer): void {
    const retentionMs = this.#unchecked.get(replica);
    if (retentionMs === undefined) return;
    for (const position of eachBatch(batches)) {
      const timestamp = batchMaxTimestamp(batches, position);
      if (timestamp < 0 || batchLastOffset(batches, position) < replica.startOffset) continue;
      if (this.#ageMs(replica, batches, position) > retentionMs) this.#add(`retention.ms=${retentionMs}`, replica);
      this.#unchecked.delete(replica);
      return;
    }
  }

  #checkConfigs(replica: LocalReplica, overrides: ConfigMap, retention: Retention): void {
    const { isDeleting, isCompacting, isTiered, retentionMs, retentionBytes } = retention;
    const hasNewPolicy = !overrides.has('cleanup.policy') && !isTiered && isCompacting !== replica.mayBeCompacted;
    const isInherited = (name: string): boolean => hasNewPolicy || !overrides.has(name);
    if (hasNewPolicy && isCompacting) this.#add('cleanup.policy=compact', replica);
    if (!isDeleting) return;
    if (isInherited('retention.bytes') && sizeOfExtents(replica.extents) > retentionBytes)
      this.#add(`retention.bytes=${retentionBytes}`, replica);
    if (retentionMs === Infinity) return;
    this.#mayExpire.set(replica, retentionMs);
    if (isInherited('retention.ms') && !this.#isPointExpired(retentionMs)) this.#unchecked.set(replica, retentionMs);
  }

  #add(setting: string, { topicName }: LocalReplica): void {
    this.topicsByDefault.set(setting, (this.topicsByDefault.get(setting) ?? new Set<string>()).add(topicName));
  }
}
