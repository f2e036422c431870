/**
 * DescribeMirrorSource v0 and FetchMirrorSource v0, which are Jackdaw-specific: the broker reads a mirror's source cluster for a
 * client that verifies the mirror.
 *
 * Both require ALTER_CONFIGS on the cluster. That permission already lets its holder copy whatever the mirror's user can read.
 */
import { errorMessageOf } from '@jackdaw/base';
import { apiError, type ApiError } from '@jackdaw/metadata';
import { describeSourcePage, fetchChunk, maxSourceSessions, type MirrorSource } from '@jackdaw/mirror';
import {
  apis,
  ErrorCode,
  mirrorSourceSections,
  type DescribeMirrorSourceResponse,
  type FetchMirrorSourceResponse,
} from '@jackdaw/protocol';
import { to } from '../../../core/security/access-guard.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';
import { alterClusterConfigs } from './mirror-access.ts';

const maxFetchBytes = 4 * 1024 * 1024;

const noError = { throttleTimeMs: 0, errorCode: ErrorCode.NONE, errorMessage: null, sourceError: null };

const emptyPage: DescribeMirrorSourceResponse = {
  ...noError,
  sourceClusterId: null,
  isExhaustive: true,
  unselectedCount: 0,
  nextCursor: null,
  topics: [],
  groups: [],
  acls: [],
  quotas: [],
};

const noBatches: FetchMirrorSourceResponse = { ...noError, endOffset: -1, abortedTransactions: [], batches: new Uint8Array(0) };

export const describeMirrorSourceHandler = defineHandler({
  api: apis.describeMirrorSource,
  access: ({ requires }) => requires(alterClusterConfigs),
  handle: async (broker, request) => {
    const section = mirrorSourceSections[request.section];
    if (section === undefined) return { ...emptyPage, ...apiError('INVALID_REQUEST', `Unknown section ${request.section}.`) };
    const source = findSource(broker, request.mirror);
    if ('errorCode' in source) return { ...emptyPage, ...source };
    try {
      return await broker.features.mirrors.sourceSessions.run(source, request.timeoutMs, async (cluster, timeoutMs) => {
        const context = {
          source: cluster,
          definition: source.definition,
          copies: broker.image().mirrors.topicsOf(request.mirror),
          target: broker.features.mirrors.targetOf(request.mirror),
          hasLocalTopic: (name: string) =>
            broker.image().topicByName(name) !== null && broker.image().mirrors.topics.get(name)?.mirror !== request.mirror,
          requested: request.topics === null ? null : new Set(request.topics),
          cursor: request.cursor,
          timeoutMs,
        };
        return { ...emptyPage, sourceClusterId: cluster.clusterId, ...(await describeSourcePage(context, section)) };
      });
    } catch (error) {
      return { ...emptyPage, sourceError: errorMessageOf(error) };
    }
  },
  errorResponse: (_request, error) => ({ ...emptyPage, ...error }),
});

export const fetchMirrorSourceHandler = defineHandler({
  api: apis.fetchMirrorSource,
  access: ({ allOf, requires }) =>
    allOf(
      requires(alterClusterConfigs),
      requires(to('READ', 'TOPIC'), ({ topic }) => topic),
    ),
  handle: async (broker, { mirror, topic, partition, offset, isReadCommitted, maxBytes, timeoutMs }) => {
    const source = findSource(broker, mirror);
    if ('errorCode' in source) return { ...noBatches, ...source };
    const copy = broker.image().mirrors.topics.get(topic);
    if (copy?.mirror !== mirror || broker.image().topicByName(topic)?.partitions.has(partition) !== true) {
      const message = `Mirror ${mirror} has not copied partition ${partition} of topic ${topic.slice(0, 249)}.`;
      return { ...noBatches, ...apiError('INVALID_REQUEST', message) };
    }
    const limit = Math.min(Math.max(1, maxBytes), maxFetchBytes);
    try {
      const { bytes, aborted, endOffset } = await broker.features.mirrors.sourceSessions.run(source, timeoutMs, (cluster) =>
        fetchChunk(cluster, { topic: copy.sourceTopic, partition, offset, isReadCommitted, maxBytes: limit }),
      );
      return { ...noError, endOffset, abortedTransactions: [...(aborted ?? [])], batches: bytes };
    } catch (error) {
      return { ...noBatches, sourceError: errorMessageOf(error) };
    }
  },
  errorResponse: (_request, error) => ({ ...noBatches, ...error }),
});

function findSource({ features: { mirrors } }: BrokerServices, mirror: string): MirrorSource | ApiError {
  const source = mirrors.sourceOf(mirror);
  if (source === null) return apiError('RESOURCE_NOT_FOUND', `Mirror ${mirror.slice(0, 249)} does not exist.`);
  if (!mirrors.sourceSessions.isFull) return source;
  return apiError('THROTTLING_QUOTA_EXCEEDED', `This broker is already serving ${maxSourceSessions} reads of source clusters.`);
}
