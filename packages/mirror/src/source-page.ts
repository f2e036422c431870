/**
 * What the sections of a source's inventory have in common: their context, their paging, and the search for hidden items.
 */
import { errorMessageOf } from '@jackdaw/base';
import { apis, KafkaError, UnsupportedError, type Cluster } from '@jackdaw/client';
import { ErrorCode, type DescribeMirrorSourceResponse } from '@jackdaw/protocol';
import type { MirrorDefinition } from './definition.ts';
import type { Selection } from './names.ts';
import type { TargetCluster } from './target.ts';

/** A mirrored or promoted topic. */
export interface RecordedCopy {
  readonly name: string;
  readonly sourceTopic: string;
  readonly sourceTopicId: string;
  /** The offset at which each partition's copied records end. Empty unless the topic is promoted. */
  readonly copiedEndOffsets: readonly number[];
}

export interface InventoryContext {
  readonly source: Cluster;
  readonly definition: MirrorDefinition;
  readonly copies: readonly RecordedCopy[];
  readonly target: TargetCluster;
  readonly hasLocalTopic: (name: string) => boolean;
  /** The local names that the client has asked for, or null for all. */
  readonly requested: ReadonlySet<string> | null;
  readonly cursor: string | null;
  readonly timeoutMs: number;
}

export type InventoryPage = Partial<DescribeMirrorSourceResponse>;

/** The maximum number of partitions, configs and offsets in a page. The last chunk may exceed it. */
const maxPageEntries = 10_000;

/**
 * Describes the names after the cursor, `chunkSize` at a time. The page ends when it is full, or when a third of the timeout has
 * passed, so that a distant source yields shorter pages instead of timeouts.
 */
export async function fillPage<Item>(
  { source, cursor, timeoutMs }: InventoryContext,
  names: Iterable<string>,
  options: { chunkSize: number; describe: (names: string[]) => Promise<Item[]>; entriesOf: (item: Item) => number },
): Promise<{ items: Item[]; nextCursor: string | null }> {
  const { clock } = source.options.platform;
  const deadlineMs = clock.monotonicMs() + timeoutMs / 3;
  const remaining = [...names].filter((name) => cursor === null || name > cursor).sort();
  const items: Item[] = [];
  let entries = 0;
  while (remaining.length > 0) {
    const chunk = remaining.splice(0, options.chunkSize);
    for (const item of await options.describe(chunk)) {
      items.push(item);
      entries += 1 + options.entriesOf(item);
    }
    const isOver = entries >= maxPageEntries || clock.monotonicMs() >= deadlineMs;
    if (isOver && remaining.length > 0) return { items, nextCursor: chunk.at(-1) ?? null };
  }
  return { items, nextCursor: null };
}

/**
 * Returns the topics in the source's log directories, whatever the user's ACLs on them. Returns null if the user lacks DESCRIBE
 * on the cluster, or if a broker does not respond. With `topics` empty, it only checks for that permission. A source that does
 * not support the request has no topics to add.
 */
export async function storedTopics(source: Cluster, topics: [] | null): Promise<Set<string> | null> {
  const responses = await Promise.allSettled(
    [...source.brokers.keys()].map((id) => source.callNode(id, apis.describeLogDirs, { topics })),
  );
  const names = new Set<string>();
  for (const result of responses) {
    if (result.status === 'rejected' && result.reason instanceof UnsupportedError) continue;
    const response = result.status === 'fulfilled' ? result.value : null;
    // Before version 3, an unauthorized user gets an empty list instead of an error.
    if (response === null || response.errorCode !== ErrorCode.NONE || response.results.length === 0) return null;
    for (const directory of response.results) for (const { name } of directory.topics) names.add(name);
  }
  return names;
}

/** Returns the names that a selection includes without a wildcard. */
export function literalNames({ included }: Selection): string[] {
  return included.filter((name) => !name.includes('*'));
}

export function hasWildcard({ included }: Selection): boolean {
  return included.some((name) => name.includes('*'));
}

/** Converts a client error to an item's error fields. */
export function itemError(error: unknown): { errorCode: number; errorMessage: string } {
  return {
    errorCode: error instanceof KafkaError ? error.code : ErrorCode.REQUEST_TIMED_OUT,
    errorMessage: errorMessageOf(error),
  };
}
