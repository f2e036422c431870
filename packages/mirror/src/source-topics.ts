/**
 * Lists the source topics that a mirror selects or has copied, with their effective configs and offsets.
 */
import { expectDefined, pushAll } from '@jackdaw/base';
import {
  describeConfigs,
  eachFetchedBatch,
  fetchBatches,
  listOffsets,
  listTopicsInPages,
  type Cluster,
  type DescribedConfigs,
  type TopicMetadata,
  type TopicPartition,
} from '@jackdaw/client';
import { ErrorCode, mirrorSourceTails, readEndTxnMarker, zeroUuid, type DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import { isSelected } from './names.ts';
import { topicConfigsError, topicMetadataError } from './source-denials.ts';
import {
  fillPage,
  hasWildcard,
  itemError,
  literalNames,
  storedTopics,
  type InventoryContext,
  type InventoryPage,
  type RecordedCopy,
} from './source-page.ts';

export type SourceTopic = DescribeMirrorSourceResponse['topics'][number];
export type SourcePartition = SourceTopic['partitions'][number];

type Copies = ReadonlyMap<string, readonly RecordedCopy[]>;
type PartitionsOrError = Pick<SourceTopic, 'errorCode' | 'errorMessage' | 'partitions'>;

const topicsPerChunk = 50;
/**
 * Limits on reading a source partition beyond a promoted copy's end, to see whether it has only transaction markers there (78
 * bytes each). A longer range is assumed to contain records.
 */
const maxTailOffsets = 1_000;
const maxTailBytes = 128 * 1024;
const tailsAtOnce = 16;

export async function describeSourceTopics(context: InventoryContext): Promise<InventoryPage> {
  const { requested, definition } = context;
  const copies = Map.groupBy(
    context.copies.filter(({ name }) => requested?.has(name) ?? true),
    ({ sourceTopic }) => sourceTopic,
  );
  const { names, ...coverage } = requested === null ? await listNames(context) : requestedNames(context, requested);
  const selected = names.filter((name) => isSelected(name, definition.topics));
  const { items, nextCursor } = await fillPage(context, new Set([...selected, ...copies.keys()]), {
    chunkSize: topicsPerChunk,
    describe: (chunk) => describeChunk(context, chunk, copies),
    entriesOf: ({ configs, partitions }) => configs.length + partitions.length,
  });
  const unselectedCount =
    requested === null ? names.filter((name) => !copies.has(name) && !isSelected(name, definition.topics)).length : 0;
  return { ...coverage, unselectedCount, nextCursor, topics: items };
}

async function listNames({ source, definition }: InventoryContext): Promise<{ names: string[]; isExhaustive: boolean }> {
  const listed = await listTopicsInPages(source);
  await source.fetchMetadata([]);
  const stored = hasWildcard(definition.topics) ? await storedTopics(source, null) : new Set<string>();
  const visible = new Set(listed.map(({ name }) => name));
  // The source does not say whether a hidden topic is internal. By convention, such names start with two underscores.
  const hidden = [...(stored ?? [])].filter((name) => !visible.has(name) && !name.startsWith('__'));
  const named = literalNames(definition.topics).filter((name) => !visible.has(name) && isSelected(name, definition.topics));
  const names = [...listed.filter(({ isInternal }) => !isInternal).map(({ name }) => name), ...hidden, ...named];
  // With a wildcard, a hidden topic is either among `hidden`, or reported as one that cannot be ruled out.
  const implied = hasWildcard(definition.topics) ? [] : (definition.topics.implied ?? []);
  return {
    names: [...new Set([...names, ...implied.filter((name) => isSelected(name, definition.topics))])],
    isExhaustive: stored !== null,
  };
}

function requestedNames({ definition: { prefix } }: InventoryContext, requested: ReadonlySet<string>) {
  const names = [...requested].filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  return { names, isExhaustive: true };
}

async function describeChunk(context: InventoryContext, names: readonly string[], copies: Copies): Promise<SourceTopic[]> {
  const { source, definition, hasLocalTopic, requested } = context;
  const named = new Set(literalNames(definition.topics));
  // Omit a missing topic if only a wildcard selects it. It may have been deleted since it was listed, or its name may come from a
  // leftover log directory.
  const topics = (await withoutAbsentImplied(context, (await source.fetchMetadata(names)).topics)).filter(
    ({ name, errorCode }) =>
      errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION || copies.has(name) || named.has(name) || requested !== null,
  );
  const found = topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE);
  const resources = found.map(({ name }) => ({ type: 'topic' as const, name }));
  const configs = new Map((await describeConfigs(source, resources)).map((one) => [one.name, one]));
  const offsets = await offsetsOfTopics(context, found);
  const described: SourceTopic[] = [];
  for (const topic of topics) {
    const { name, topicId, errorCode } = topic;
    const configError = configs.get(name)?.error;
    const result =
      configError === undefined
        ? (offsets.get(name) ?? failed(topicMetadataError(errorCode)))
        : failed(topicConfigsError(configError));
    for (const copy of copies.get(name) ?? [null]) {
      const localName = copy?.name ?? definition.prefix + name;
      const isRecreated = copy !== null && copy.sourceTopicId !== '' && topicId !== zeroUuid && topicId !== copy.sourceTopicId;
      described.push({
        name,
        localName,
        isNameTaken: copy === null && hasLocalTopic(localName),
        isRecreated,
        configs: result.errorCode === ErrorCode.NONE ? effectiveConfigs(context, configs.get(name)) : [],
        ...(copy === null || isRecreated ? result : await withTails(source, copy, result).catch(failed)),
      });
    }
  }
  return described;
}

/** Metadata denies access to a topic whether or not it exists, so the log directories decide for a topic that is only implied. */
async function withoutAbsentImplied(
  { source, definition }: InventoryContext,
  topics: readonly TopicMetadata[],
): Promise<readonly TopicMetadata[]> {
  const isInDoubt = ({ name, errorCode }: TopicMetadata): boolean =>
    errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED && definition.topics.implied?.includes(name) === true;
  const stored = topics.some(isInDoubt) ? await storedTopics(source, null) : null;
  return stored === null ? topics : topics.filter((topic) => !isInDoubt(topic) || stored.has(topic.name));
}

function effectiveConfigs(
  { target: { configs } }: InventoryContext,
  described: DescribedConfigs | undefined,
): SourceTopic['configs'] {
  return (described?.entries ?? []).flatMap(({ name, value, source }) =>
    value === null ? [] : [{ name, value, isOverride: source === 'topic', isAccepted: configs.accepts(name, value) }],
  );
}

/** Queries all topics together. If that fails, it queries each on its own, so that one topic cannot hide the others. */
async function offsetsOfTopics(
  context: InventoryContext,
  topics: readonly TopicMetadata[],
): Promise<Map<string, PartitionsOrError>> {
  const { source, timeoutMs } = context;
  const partitions = topics.flatMap(({ name: topic, partitions: all }) => all.map(({ partition }) => ({ topic, partition })));
  const query = (at: 'earliest' | 'latest', isolationLevel: 'read_committed' | 'read_uncommitted') =>
    listOffsets(
      source,
      partitions.map((one) => ({ ...one, at })),
      { isolationLevel, withDelayed: at === 'latest', deadlineMs: timeoutMs / 6 },
    );
  try {
    const starts = await query('earliest', 'read_uncommitted');
    const ends = await query('latest', 'read_uncommitted');
    // Read the last stable offset after the end offset, so that it is lower only if a transaction is open.
    const stable = await query('latest', 'read_committed');
    const results = new Map<string, PartitionsOrError>();
    for (const { name } of topics) results.set(name, { errorCode: ErrorCode.NONE, errorMessage: null, partitions: [] });
    for (const [i, { topic, partition }] of partitions.entries()) {
      const offsetIn = (found: typeof ends): number => expectDefined(found[i], 'ListOffsets answers every query').offset;
      const offsets = { startOffset: offsetIn(starts), endOffset: offsetIn(ends), lastStableOffset: offsetIn(stable) };
      results.get(topic)?.partitions.push({ partition, ...offsets, tail: mirrorSourceTails.nothing });
    }
    return results;
  } catch (error) {
    if (topics.length <= 1) return new Map(topics.map(({ name }) => [name, failed(error)]));
    return new Map((await Promise.all(topics.map((topic) => offsetsOfTopics(context, [topic])))).flatMap((one) => [...one]));
  }
}

async function withTails(source: Cluster, copy: RecordedCopy, result: PartitionsOrError): Promise<PartitionsOrError> {
  const withTail = async (one: SourcePartition): Promise<SourcePartition> => {
    const copiedEnd = copy.copiedEndOffsets[one.partition];
    if (copiedEnd === undefined || one.endOffset <= copiedEnd) return one;
    return {
      ...one,
      tail: await tailOf(source, { topic: copy.sourceTopic, partition: one.partition }, copiedEnd, one.endOffset),
    };
  };
  const partitions: SourcePartition[] = [];
  for (let start = 0; start < result.partitions.length; start += tailsAtOnce) {
    pushAll(partitions, await Promise.all(result.partitions.slice(start, start + tailsAtOnce).map(withTail)));
  }
  return { ...result, partitions };
}

/** Classifies the offsets from `offset` to `endOffset`. Whatever is not shown to be a marker counts as a record. */
async function tailOf(source: Cluster, { topic, partition }: TopicPartition, offset: number, endOffset: number): Promise<number> {
  if (endOffset - offset > maxTailOffsets) return mirrorSourceTails.records;
  const from = [{ partition, offset }];
  const [range] = await fetchBatches(source, { topic, from, isolationLevel: 'read_uncommitted', maxBytes: maxTailBytes });
  const { bytes } = expectDefined(range, 'a fetch has one result per partition');
  let tail: number = mirrorSourceTails.abortMarkers;
  let nextOffset = offset;
  for (const { header } of eachFetchedBatch({ topic, partition, bytes, aborted: null })) {
    if (!header.isControl) return mirrorSourceTails.records;
    if (readEndTxnMarker(bytes, header.position)?.isCommit === true) tail = mirrorSourceTails.commitMarker;
    nextOffset = header.lastOffset + 1;
  }
  return nextOffset >= endOffset ? tail : mirrorSourceTails.records;
}

function failed(error: unknown): PartitionsOrError {
  return { ...itemError(error), partitions: [] };
}
