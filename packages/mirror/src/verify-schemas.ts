/**
 * The part of a verification that checks that this cluster's registry knows the source's schemas. It runs whichever topics are
 * verified, because any of them may have records that refer to a schema by its id.
 *
 * Once `_schemas` is promoted, the source's registry can still assign ids to the applications that have not moved. Those schemas
 * must be imported here, with the same ids, before their topics are promoted.
 */
import { isDeepStrictEqual } from 'node:util';
import { abridged, errorMessageOf, expectDefined, rethrowIfAssertion } from '@jackdaw/base';
import { describeMirrorSource, listOffsets, type Cluster, type MirrorStatus } from '@jackdaw/client';
import { decodeRecords, ErrorCode, schemasTopic } from '@jackdaw/protocol';
import { batchesOf, type ComparedRange, type ReadChunk } from './compare-records.ts';
import { compareTopic } from './compare-topics.ts';
import type { FindingCode } from './finding-codes.ts';
import type { Finding } from './findings.ts';
import { ScanMonitor } from './scan-monitor.ts';
import type { SourceTopic } from './source-topics.ts';
import { fetchChunk, sourceReader, type RecordOptions } from './verify-records.ts';

interface SchemaVersion {
  readonly subject: string;
  readonly id: number;
  readonly schema: string;
}

const maxBytes = 1024 * 1024;
const maxDecompressedBytes = 64 * 1024 * 1024;
/** The findings which mean that the copy of `_schemas` will not get the source's schemas by itself. */
const stalledCodes: ReadonlySet<FindingCode> = new Set([
  'topic-missing',
  'copy-stopped',
  'source-topic-recreated',
  'source-unreadable',
]);

/** `status` must include `_schemas`. `isCompared` is true if that topic is among those that are verified like any other. */
export async function verifySchemas(
  cluster: Cluster,
  status: MirrorStatus,
  options: RecordOptions & { readonly isCompared: boolean },
): Promise<Finding[]> {
  const copy = status.topics.find(({ topic }) => topic === schemasTopic);
  const promoted = status.promoted.find(({ topic }) => topic === schemasTopic);
  if (promoted === undefined && options.isCompared) return [];
  try {
    const query = { mirror: status.name, topics: [schemasTopic], timeoutMs: options.timeoutMs };
    const { sourceError, topics } = await describeMirrorSource(cluster, 'topics', query);
    if (sourceError !== null) throw new Error(sourceError);
    const [source] = topics;
    if (source === undefined || source.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return [];
    if (promoted === undefined) {
      return compareTopic(source, copy, { error: 'it was not read' }, status).filter(({ code }) => stalledCodes.has(code));
    }
    if (source.errorCode !== ErrorCode.NONE) throw new Error(source.errorMessage ?? `error ${source.errorCode}`);
    const copiedEnd = source.isRecreated ? 0 : (promoted.copiedEndOffsets[0] ?? 0);
    return await compareNewSchemas(cluster, { mirror: status.name, source, copiedEnd }, options);
  } catch (error) {
    rethrowIfAssertion(error);
    const message = `cannot check whether this cluster has the source's schemas: ${errorMessageOf(error)}`;
    const remedy = `check that you and the mirror's user have READ on ${schemasTopic}, and try again`;
    return [{ severity: 'unknown', code: 'schemas', resource: schemasTopic, message, remedy, resolvedBy: 'operator' }];
  }
}

async function compareNewSchemas(
  cluster: Cluster,
  { mirror, source, copiedEnd }: { readonly mirror: string; readonly source: SourceTopic; readonly copiedEnd: number },
  options: RecordOptions,
): Promise<Finding[]> {
  const { timeoutMs, codecs = cluster.options.codecs } = options;
  const partition = { topic: schemasTopic, partition: 0 };
  const monitor = new ScanMonitor(cluster.options.platform, options);
  const readers: Pick<ComparedRange, 'source' | 'local'> = {
    source: sourceReader(cluster, { ...partition, mirror, maxBytes, timeoutMs }),
    local: (offset, isReadCommitted) => fetchChunk(cluster, { ...partition, offset, isReadCommitted, maxBytes }),
  };
  /** Returns the versions that `isWanted` selects among those that a range of the log registers and does not purge. */
  const versionsIn = async (read: ReadChunk, startOffset: number, endOffset: number, isWanted: (id: number) => boolean) => {
    const range = monitor.watch({ ...partition, ...readers, startOffset, endOffset });
    const byKey = new Map<string, SchemaVersion>();
    for await (const { bytes, isHidden } of batchesOf(range, read, false)) {
      if (isHidden) continue;
      for (const { key, value } of decodeRecords(bytes, expectDefined(codecs, 'a verification has codecs'), {
        maxDecompressedBytes,
      })) {
        const version = schemaVersionIn(textOf(value));
        if (version !== null && isWanted(version.id)) byKey.set(textOf(key), version);
        else byKey.delete(textOf(key));
      }
    }
    return [...byKey.values()];
  };
  const { startOffset = 0, endOffset = 0 } = source.partitions[0] ?? {};
  const added = await versionsIn(readers.source, Math.max(startOffset, copiedEnd), endOffset, () => true);
  if (added.length === 0) return [];
  const ids = new Set(added.map(({ id }) => id));
  const [start, end] = await listOffsets(cluster, [
    { ...partition, at: 'earliest' },
    { ...partition, at: 'latest' },
  ]);
  const local = await versionsIn(readers.local, start?.offset ?? 0, end?.offset ?? 0, (id) => ids.has(id));
  const localById = Map.groupBy(local, ({ id }) => id);
  const missing = added.filter(
    ({ subject, id, schema }) =>
      !(localById.get(id) ?? []).some((one) => one.subject === subject && isSameText(one.schema, schema)),
  );
  if (missing.length === 0) return [];
  const names = abridged(
    missing.map(({ subject, id }) => `id ${id} of ${subject}`),
    20,
  );
  const message = `the source has registered schemas since ${schemasTopic} was promoted, and this registry lacks them: ${names}`;
  const remedy = 'import them with their ids, as "Migrate from another registry" in the manual describes';
  return [{ severity: 'difference', code: 'schemas', resource: schemasTopic, message, remedy, resolvedBy: 'operator' }];
}

/** Returns null for a tombstone, and for a record that is not a schema version. */
function schemaVersionIn(value: string): SchemaVersion | null {
  const { subject, id, schema } = Object(parseJson(value)) as Record<string, unknown>;
  return typeof subject === 'string' && typeof id === 'number' && typeof schema === 'string' ? { subject, id, schema } : null;
}

/** Registries format a schema differently when they store it. */
function isSameText(one: string, other: string): boolean {
  const contentOf = (text: string): unknown => parseJson(text) ?? text.replaceAll(/\s/g, '');
  return isDeepStrictEqual(contentOf(one), contentOf(other));
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

function textOf(bytes: Uint8Array | null): string {
  return bytes === null ? '' : new TextDecoder().decode(bytes);
}
