/**
 * Adds what is known about Kafka Streams applications to the groups in a page of the source's inventory.
 */
import type { DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import type { SelectedGroup } from './group-listing.ts';
import { isSelected } from './names.ts';
import type { InventoryContext, RecordedCopy } from './source-page.ts';
import {
  hidesInternalTopics,
  isStreamsApplication,
  listInternalTopics,
  mayBeStreamsApplication,
  type GroupTypes,
} from './streams-topics.ts';

type Group = DescribeMirrorSourceResponse['groups'][number];

export type Application = Pick<
  Group,
  | 'isStreamsApplication'
  | 'streamsTopics'
  | 'mayHideStreamsTopics'
  | 'omittedStreamsTopics'
  | 'promotedStreamsTopics'
  | 'unselectedOffsets'
>;

export const noApplication: Application = {
  isStreamsApplication: false,
  streamsTopics: [],
  mayHideStreamsTopics: false,
  omittedStreamsTopics: [],
  promotedStreamsTopics: [],
  unselectedOffsets: [],
};

export class SourceApplications {
  readonly #context: InventoryContext;
  readonly #groups: GroupTypes;
  /** The mirrored and promoted topics, keyed by source topic name. */
  readonly #copies: ReadonlyMap<string, RecordedCopy>;
  #listing: ReturnType<typeof listInternalTopics> | null = null;

  constructor(context: InventoryContext, groups: GroupTypes) {
    this.#context = context;
    this.#groups = groups;
    this.#copies = new Map(context.copies.map((copy) => [copy.sourceTopic, copy]));
  }

  /**
   * Describes a group that may be a Streams application. `offsets` are all of its committed offsets, with the source's topic
   * names. Returns null if it cannot be an application, or if the request includes none of its input and internal topics.
   */
  async describe({ groupId, type }: SelectedGroup, offsets: Group['offsets']): Promise<Application | null> {
    const { source, definition, requested, hasLocalTopic } = this.#context;
    const inputs = offsets.map(({ topic }) => topic);
    if (!mayBeStreamsApplication(groupId, type) || inputs.length === 0) return null;
    this.#listing ??= listInternalTopics(source, this.#groups);
    const { byGroup, isExhaustive } = await this.#listing;
    const internal = byGroup.get(groupId)?.names ?? [];
    const copies = [...new Set([...inputs, ...internal])].flatMap((name) => this.#copies.get(name) ?? []);
    const isRequested = ({ name }: { readonly name: string }): boolean => requested?.has(name) ?? true;
    if (!copies.some(isRequested)) return null;
    const streamsTopics = internal.map((name) => ({
      name,
      localName: this.#copies.get(name)?.name ?? (isSelected(name, definition.topics) ? definition.prefix + name : null),
    }));
    const mirrored = copies.filter(({ copiedEndOffsets }) => copiedEndOffsets.length === 0);
    const uncopied = streamsTopics.filter(({ name, localName }) => localName === name && !this.#copies.has(name));
    const isStatePending = uncopied.length > 0 || mirrored.some(({ sourceTopic }) => internal.includes(sourceTopic));
    const promoted = copies.filter(({ copiedEndOffsets }) => copiedEndOffsets.length > 0);
    const isSplit = internal.length > 0 && mirrored.some(isRequested);
    const pending = isStatePending ? [...mirrored, ...uncopied] : [];
    const isConfirmed =
      byGroup.get(groupId)?.isConfirmed ?? (!isExhaustive && (await isStreamsApplication(source, groupId, type)) === true);
    const isUnselected = (name: string): boolean => !this.#copies.has(name) && !isSelected(name, definition.topics);
    return {
      unselectedOffsets: (isConfirmed ? offsets : [])
        .filter(({ topic }) => isUnselected(topic) && !internal.includes(topic))
        .map((one) => ({ ...one, existsHere: hasLocalTopic(one.topic) })),
      isStreamsApplication: isConfirmed,
      streamsTopics,
      mayHideStreamsTopics: isConfirmed && !isExhaustive && (await hidesInternalTopics(source, groupId)),
      omittedStreamsTopics: pending.filter((topic) => !isRequested(topic)).map(({ name }) => name),
      promotedStreamsTopics: isSplit ? promoted.map(({ name }) => name) : [],
    };
  }
}
