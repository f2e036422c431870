/**
 * Adds what is known about Kafka Streams applications to the groups in a page of the source's inventory.
 */
import type { DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import type { SelectedGroup } from './group-listing.ts';
import { isSelected } from './names.ts';
import type { InventoryContext, RecordedCopy } from './source-page.ts';
import { hidesInternalTopics, listInternalTopics, mayBeStreamsApplication, type InternalTopics } from './streams-topics.ts';

export type Application = Pick<
  DescribeMirrorSourceResponse['groups'][number],
  'streamsTopics' | 'mayHideStreamsTopics' | 'omittedStreamsTopics'
>;

export const noApplication: Application = { streamsTopics: [], mayHideStreamsTopics: false, omittedStreamsTopics: [] };

export class SourceApplications {
  readonly #context: InventoryContext;
  readonly #groupIds: ReadonlySet<string>;
  /** By source topic. */
  readonly #copies: ReadonlyMap<string, RecordedCopy>;
  #listing: Promise<InternalTopics> | null = null;

  constructor(context: InventoryContext, groupIds: ReadonlySet<string>) {
    this.#context = context;
    this.#groupIds = groupIds;
    this.#copies = new Map(context.copies.map((copy) => [copy.sourceTopic, copy]));
  }

  /** `inputs` are the source topics in which the group has offsets. Returns null unless the request concerns the application. */
  async describe(group: SelectedGroup, inputs: readonly string[]): Promise<Application | null> {
    const { source, definition, hasLocalTopic, requested } = this.#context;
    if (!mayBeStreamsApplication(group) || !inputs.some((name) => this.#copies.has(name))) return null;
    this.#listing ??= listInternalTopics(source, this.#groupIds);
    const { byGroup, isExhaustive } = await this.#listing;
    const internal = byGroup.get(group.groupId) ?? [];
    const copies = [...new Set([...inputs, ...internal])].flatMap((name) => this.#copies.get(name) ?? []);
    const isRequested = ({ name }: { readonly name: string }): boolean => requested?.has(name) ?? true;
    if (!copies.some(isRequested)) return null;
    const streamsTopics = internal.map((name) => ({
      name,
      localName: this.#copies.get(name)?.name ?? (isSelected(name, definition.topics) ? definition.prefix + name : null),
      isNameTaken: hasLocalTopic(name),
    }));
    const mirrored = copies.filter(({ copiedEndOffsets }) => copiedEndOffsets.length === 0);
    const uncopied = streamsTopics.filter((one) => one.localName === one.name && !one.isNameTaken && !this.#copies.has(one.name));
    const isStatePending = uncopied.length > 0 || mirrored.some(({ sourceTopic }) => internal.includes(sourceTopic));
    const pending = isStatePending ? [...mirrored, ...uncopied] : [];
    return {
      streamsTopics,
      mayHideStreamsTopics: !isExhaustive && (await hidesInternalTopics(source, group.groupId)),
      omittedStreamsTopics: pending.filter((topic) => !isRequested(topic)).map(({ name }) => name),
    };
  }
}
