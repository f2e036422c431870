/**
 * Verifies a migration: reads this cluster and, through a broker, the mirror's source, and compares the two.
 */
import { pushAll } from '@jackdaw/base';
import {
  describeMirrors,
  describeMirrorSource,
  KafkaError,
  sleepUnlessAborted,
  type Cluster,
  type MirrorStatus,
} from '@jackdaw/client';
import { ErrorCode, schemasTopic } from '@jackdaw/protocol';
import { compareInventories, copiesByName } from './compare-inventories.ts';
import { isComplete, type Finding, type LocalInventory, type SourceInventory } from './findings.ts';
import { readLocalGroups, readLocalTopics, unreadable } from './local-inventory.ts';
import { enforcedAclEntries, quotaEntries } from './source-inventory.ts';
import { checkPromotedTogether } from './streams-state.ts';
import { findLeftovers } from './verify-leftovers.ts';
import { checkBrokersCopyJobStates, checkDeadLetterTopics, checkReportedProblems } from './verify-problems.ts';
import { verifyRecords, type RecordOptions } from './verify-records.ts';
import { verifySchemas } from './verify-schemas.ts';

export interface VerifyOptions extends RecordOptions {
  /** Local topic names. With them, only these topics and their groups' offsets are compared. */
  readonly topics?: readonly string[] | undefined;
  /** Whether to watch a source that has changed recently for a few seconds, to find out if it is still being written. */
  readonly waitsForIdle?: boolean;
  /** Whether the topics are about to be promoted, and must therefore include all that belongs with them. */
  readonly isForPromotion?: boolean;
  /** Decides from the other findings whether to skip the comparison of records, which can take long. */
  readonly skipsRecords?: (findings: readonly Finding[]) => boolean;
}

export interface Verification {
  readonly mirror: string;
  /** True if there are no findings other than warnings. */
  readonly isComplete: boolean;
  readonly isDeep: boolean;
  /** How many of the source's items were compared. */
  readonly compared: Readonly<Record<'topics' | 'partitions' | 'groups' | 'acls' | 'quotas', number>>;
  readonly findings: readonly Finding[];
}

const maxIdleWaitMs = 10_000;
const pollMs = 500;

/** Compares what the mirror selects at its source with this cluster. */
export async function verifyMirror(cluster: Cluster, mirror: string, options: VerifyOptions): Promise<Verification> {
  const { topics: names, isDeep = false } = options;
  const status = await (options.waitsForIdle === true ? statusWhenIdle : mirrorStatus)(cluster, mirror, names);
  const topics = await readLocalTopics(cluster, [...copiesByName(status).values()]);
  const source = await readSource(cluster, mirror, options);
  const [groups, acls, quotas] = [source.groups?.groups ?? [], source.acls?.acls ?? [], source.quotas?.quotas ?? []];
  const local: LocalInventory = {
    status,
    topics,
    groups: await readLocalGroups(cluster, groups),
    acls: acls.length === 0 ? [] : await enforcedAclEntries(cluster).catch(unreadable),
    quotas: quotas.length === 0 ? [] : await quotaEntries(cluster).catch(unreadable),
  };
  const sourceTopics = source.topics.topics;
  const findings = [
    ...checkRequested(names ?? [], source, mirror),
    ...compareInventories(source, local),
    ...checkReportedProblems(status, groups),
    ...(options.isForPromotion === true ? groups.flatMap((group) => checkPromotedTogether(group, mirror)) : []),
    ...(options.isForPromotion === true ? await checkDeadLetterTopics(cluster, status, groups) : []),
    ...(options.isForPromotion === true ? await checkBrokersCopyJobStates(cluster, local) : []),
    ...(await findLeftovers(cluster, source, local)),
  ];
  if (source.topics.sourceError === null) {
    const isCompared = names?.includes(schemasTopic) ?? true;
    const withSchemas = isCompared ? status : await mirrorStatus(cluster, mirror, [schemasTopic]);
    pushAll(findings, await verifySchemas(cluster, withSchemas, { ...options, isCompared }));
  }
  if (options.skipsRecords?.(findings) !== true) pushAll(findings, await verifyRecords(cluster, sourceTopics, local, options));
  const partitions = sourceTopics.reduce((sum, topic) => sum + topic.partitions.length, 0);
  const compared = { topics: sourceTopics.length, partitions, groups: groups.length, acls: acls.length, quotas: quotas.length };
  return { mirror, isComplete: isComplete(findings), isDeep, compared, findings };
}

/** Rejects with RESOURCE_NOT_FOUND if the mirror does not exist. */
export async function mirrorStatus(cluster: Cluster, mirror: string, topics?: readonly string[]): Promise<MirrorStatus> {
  const [status] = await describeMirrors(cluster, topics === undefined ? { mirror } : { mirror, topics });
  if (status === undefined) throw new KafkaError(ErrorCode.RESOURCE_NOT_FOUND, `mirror ${mirror} does not exist`);
  return status;
}

/** Returns how long all of the source's partitions have gone without writes, as far as the mirror has seen. */
export function sourceIdleMs({ topics }: MirrorStatus): number {
  return topics.flatMap(({ partitions }) => partitions).reduce((least, one) => Math.min(least, one.sourceIdleMs ?? 0), Infinity);
}

/** Polls until the source has been idle for `promotion.idle.ms`, or until it is clear that it has not. */
async function statusWhenIdle(cluster: Cluster, mirror: string, topics?: readonly string[]): Promise<MirrorStatus> {
  const { clock, scheduler } = cluster.options.platform;
  let status = await mirrorStatus(cluster, mirror, topics);
  const deadlineMs = clock.monotonicMs() + Math.min(status.promotionIdleMs, maxIdleWaitMs) + 4 * pollMs;
  while (!status.isPaused && sourceIdleMs(status) < status.promotionIdleMs && clock.monotonicMs() < deadlineMs) {
    await sleepUnlessAborted(scheduler, pollMs, undefined);
    status = await mirrorStatus(cluster, mirror, topics);
  }
  return status;
}

async function readSource(
  cluster: Cluster,
  mirror: string,
  { topics: names, timeoutMs }: VerifyOptions,
): Promise<SourceInventory> {
  const query = { mirror, topics: names, timeoutMs };
  const topics = await describeMirrorSource(cluster, 'topics', query);
  if (topics.sourceError !== null) return { topics, groups: null, acls: null, quotas: null };
  const groups = await describeMirrorSource(cluster, 'groups', query);
  if (names !== undefined) return { topics, groups, acls: null, quotas: null };
  const acls = await describeMirrorSource(cluster, 'acls', query);
  return { topics, groups, acls, quotas: await describeMirrorSource(cluster, 'quotas', query) };
}

function checkRequested(names: readonly string[], { topics }: SourceInventory, mirror: string): Finding[] {
  if (topics.sourceError !== null) return [];
  const found = new Set(topics.topics.map(({ localName }) => localName));
  return names
    .filter((name) => !found.has(name))
    .map((name) => ({
      severity: 'unknown',
      code: 'not-selected',
      resource: name,
      message: `mirror ${mirror} neither selects topic ${name} nor has a record of promoting it`,
      remedy: "use the topic's name in this cluster",
      resolvedBy: 'operator',
    }));
}
