/**
 * Generates the text of /metrics in small parts that each take a fraction of a millisecond (`page-stream.ts`).
 *
 * Other work runs between the parts, so counters may grow meanwhile, and a topic that is deleted meanwhile is still reported.
 * Any statistic that requires scanning all partitions is computed once per page.
 */
import { coordinatorFamilies } from './coordinator-families.ts';
import type { Family, HistogramFamily, Labels } from '../../runtime/metrics/family.ts';
import type { CountedSources, Counting, GroupOffsetStats, MetricSources, PartitionStats } from './metric-sources.ts';
import type { MetricRegistry } from './metric-registry.ts';
import { groupFamilies, groupLabels, partitionFamilies } from './partition-families.ts';
import type { PagePart } from './page-stream.ts';
import { requestFamilies } from './request-families.ts';
import type { ApiMetrics } from './request-metrics.ts';
import { scalarFamilies } from './scalar-families.ts';
import { familyParts, labelsText } from './text-format.ts';
import { topicFamilies } from './topic-families.ts';
import { webFamilies } from './web-families.ts';

/** With `metrics.per.partition=auto`, per-partition series are omitted if the broker has more partitions than this. */
export const maxAutoPartitions = 2_000;
/** The maximum number of group partitions with their own series. */
const maxGroupOffsets = 10_000;
const itemsInPart = 100;

export interface PageContent {
  readonly sources: MetricSources;
  readonly registry: MetricRegistry;
  readonly perPartition: 'auto' | 'on' | 'off';
  readonly apis: readonly ApiMetrics[];
  /** The process and event-loop metrics. */
  readonly families: readonly Family[];
  readonly histograms: readonly HistogramFamily[];
}

export function* pageParts(content: PageContent): Generator<PagePart> {
  const { registry, perPartition } = content;
  const sources = yield* counted(content.sources);
  const features = sources.features();
  const families = [
    ...scalarFamilies(sources),
    ...coordinatorFamilies(sources),
    ...features.flatMap(({ bounded = [] }) => bounded),
    ...webFamilies(sources),
    ...content.families,
    ...requestFamilies(content.apis),
  ];
  for (const family of families) yield registry.render(family);
  for (const histogram of content.histograms) yield registry.renderHistogram(histogram);
  for (const { streamed = [] } of features) for (const family of streamed) yield* familyParts(family);
  const topics = yield* labelled(sources.topics(), ({ topic }) => ({ topic }));
  for (const family of topicFamilies(sources.traffic(), topics)) yield* familyParts(family);
  if (perPartition === 'off') return;
  const maxPartitions = perPartition === 'auto' ? maxAutoPartitions : Number.POSITIVE_INFINITY;
  const partitions = yield* labelled(take(sources.partitions(), maxPartitions + 1), partitionLabels);
  if (partitions.length > maxPartitions) return;
  for (const family of partitionFamilies(partitions)) yield* familyParts(family);
  const offsets = yield* labelled<GroupOffsetStats>(take(sources.groupOffsets(), maxGroupOffsets), groupLabels);
  for (const family of groupFamilies(offsets)) yield* familyParts(family);
}

/** Computes each statistic once, because many families read the same ones. */
function* counted(sources: MetricSources): Generator<string, CountedSources> {
  const replicas = yield* withYields(sources.replicas());
  const controller = yield* withYields(sources.controller());
  return {
    ...sources,
    replicas: () => replicas,
    controller: () => controller,
    traffic: once(() => sources.traffic()),
    raft: once(() => sources.raft()),
    groups: once(() => sources.groups()),
    transactions: once(() => sources.transactions()),
  };
}

/** Runs a computation, yielding an empty part at each point where it can be suspended. */
function* withYields<Stats>(counting: Counting<Stats>): Generator<string, Stats> {
  for (;;) {
    const step = counting.next();
    if (step.done === true) return step.value;
    yield '';
  }
}

function once<T>(read: () => T): () => T {
  let known: { readonly value: T } | null = null;
  return () => (known ??= { value: read() }).value;
}

/** Renders each item's labels once, because many families share them. Yields only empty parts. */
function* labelled<T>(
  items: Iterable<T | 'pause'>,
  labelsOf: (item: T) => Labels,
): Generator<string, { labels: string; item: T }[]> {
  const all: { labels: string; item: T }[] = [];
  for (const item of items) {
    if (item !== 'pause') all.push({ labels: labelsText(labelsOf(item)), item });
    if (item === 'pause' || all.length % itemsInPart === 0) yield '';
  }
  return all;
}

function partitionLabels({ topic, partition }: PartitionStats): Labels {
  return { topic, partition };
}

function* take<T>(items: Iterable<T>, limit: number): Generator<T> {
  let count = 0;
  for (const item of items) {
    if (item !== 'pause' && count++ >= limit) return;
    yield item;
  }
}
