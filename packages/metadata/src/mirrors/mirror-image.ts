/**
 * The mirrors of a cluster and the state of their topics.
 *
 * They are stored in records of their own. Metadata from below `jackdaw.version` 3 has them as configs (`mirror-configs.ts`).
 * The image has the same content either way.
 */
import { expectDefined } from '@jackdaw/base';
import { mirrorTopicStates, type MirrorTopicState } from '@jackdaw/protocol';
import type { RecordOf } from '../records.ts';

export interface MirrorTopic {
  /** The local topic's id and name. */
  readonly topicId: string;
  readonly name: string;
  readonly mirror: string;
  readonly sourceTopic: string;
  /** Detects a topic that was deleted and recreated at the source. Empty if the source has no topic ids. */
  readonly sourceTopicId: string;
  readonly state: MirrorTopicState;
  /** Shared by the topics that are promoted together, and different for each attempt. −1 before the first. */
  readonly promotionId: number;
  /** The wall-clock time at which the copy was created, or −1 if that is unknown. */
  readonly createdAtMs: number;
  /**
   * True once the source has turned compaction off. The clusters compact at different times, so the copy may lack records that
   * the source now keeps.
   */
  readonly wasCompacted: boolean;
  /** For a promoted topic, the offset at which each partition's copied records end. Otherwise empty. */
  readonly copiedEndOffsets: readonly number[];
  /** The codes of the obstacles that the operator has accepted for the promotion in progress. */
  readonly accepted: readonly string[];
}

export type MirrorConfigs = ReadonlyMap<string, string>;

/** The names of the mirrors and mirrored topics that were added, changed or removed. */
export class MirrorDelta {
  readonly mirrors = new Set<string>();
  readonly topics = new Set<string>();

  isEmpty(): boolean {
    return this.mirrors.size === 0 && this.topics.size === 0;
  }
}

export class MirrorImage {
  #configs = new Map<string, MirrorConfigs>();
  #topics = new Map<string, MirrorTopic>();

  /** Each mirror's configs, by its name. */
  get configs(): ReadonlyMap<string, MirrorConfigs> {
    return this.#configs;
  }

  /** By local topic name. A promoted topic stays here until it or its mirror is deleted. */
  get topics(): ReadonlyMap<string, MirrorTopic> {
    return this.#topics;
  }

  /** Returns null unless the topic is a read-only copy. */
  copyOf(topicName: string): MirrorTopic | null {
    const topic = this.#topics.get(topicName);
    return topic === undefined || topic.state === 'promoted' ? null : topic;
  }

  /** Returns the mirror's topics, including the promoted ones. */
  topicsOf(mirror: string): MirrorTopic[] {
    return [...this.#topics.values()].filter((topic) => topic.mirror === mirror);
  }

  /** Empty configs delete the mirror. */
  setConfigs(mirror: string, configs: MirrorConfigs, delta?: MirrorDelta): void {
    delta?.mirrors.add(mirror);
    if (configs.size > 0) {
      this.#configs.set(mirror, configs);
      return;
    }
    this.#configs.delete(mirror);
    for (const { name, state } of this.topicsOf(mirror)) if (state === 'promoted') this.removeTopic(name, delta);
  }

  setTopic(topic: MirrorTopic, delta?: MirrorDelta): void {
    this.#topics.set(topic.name, topic);
    delta?.topics.add(topic.name);
  }

  removeTopic(topicName: string, delta?: MirrorDelta): void {
    if (this.#topics.delete(topicName)) delta?.topics.add(topicName);
  }

  clone(): MirrorImage {
    const copy = new MirrorImage();
    copy.#configs = new Map(this.#configs);
    copy.#topics = new Map(this.#topics);
    return copy;
  }

  *toRecords(): Generator<RecordOf<'mirror' | 'mirrorTopic'>> {
    for (const [name, configs] of this.#configs) yield mirrorRecordOf(name, configs);
    for (const topic of this.#topics.values()) yield mirrorTopicRecordOf(topic);
  }
}

export function mirrorRecordOf(mirror: string, configs: MirrorConfigs): RecordOf<'mirror'> {
  return { type: 'mirror', name: mirror, configs: Array.from(configs, ([name, value]) => ({ name, value })) };
}

export function mirrorTopicRecordOf({ name: _name, state, ...fields }: MirrorTopic): RecordOf<'mirrorTopic'> {
  return { type: 'mirrorTopic', ...fields, state: mirrorTopicStates.indexOf(state) };
}

export function mirrorTopicFromRecord(name: string, { type: _type, state, ...fields }: RecordOf<'mirrorTopic'>): MirrorTopic {
  return { name, ...fields, state: expectDefined(mirrorTopicStates[state], `unknown mirror state ${state}`) };
}

/** Records every mirror and topic that is not the same object in both images. */
export function diffMirrorImages(before: MirrorImage, after: MirrorImage, delta: MirrorDelta): void {
  for (const { configs, topics } of [before, after]) {
    for (const name of configs.keys()) if (before.configs.get(name) !== after.configs.get(name)) delta.mirrors.add(name);
    for (const name of topics.keys()) if (before.topics.get(name) !== after.topics.get(name)) delta.topics.add(name);
  }
}
