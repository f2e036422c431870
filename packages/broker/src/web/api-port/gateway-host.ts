/**
 * Implements the HTTP gateway's host interface. It is loaded only if the API port is enabled.
 */
import { compilePattern, maxStepsPerCall, PatternMatcher } from '@jackdaw/coordinator';
import {
  Gateway,
  gatewayClientId,
  type DecodedPart,
  type GatewayHost,
  type LargeBatch,
  type MayDo,
  type TopicPattern,
} from '@jackdaw/gateway';
import { ownerOf, unavailable, type LargeBatches, type RequestScopes } from '@jackdaw/http';
import { brokerOfLink, isBrokerTopic, linkListenerName } from '@jackdaw/metadata';
import { controllerFor } from '../../api/03-metadata.ts';
import { tooManyPatternsMessage, type PatternScheduler } from '../../runtime/time/pattern-scheduler.ts';
import type { ClientLinks } from '../console/client-links.ts';
import type { ConversionThread } from '../console/conversion-thread.ts';
import type { ScanThread } from '../console/scan-thread.ts';
import { schemaSourceOf } from '../console/schema-source.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { to } from '../../core/security/access-guard.ts';
import type { WebBroker } from './web-broker.ts';
import type { WebCallers } from './web-callers.ts';

export interface GatewayParts {
  readonly services: WebBroker;
  readonly platform: Platform;
  readonly scopes: RequestScopes;
  readonly clients: ClientLinks;
  readonly scans: ScanThread;
  readonly largeBatches: LargeBatches;
  readonly conversions: ConversionThread;
  readonly callers: WebCallers;
  readonly onError: (error: unknown) => void;
}

export function newGateway(parts: GatewayParts): Gateway {
  return new Gateway(gatewayHostOf(parts));
}

/** A placeholder API key for permission checks that are not written to the audit log. */
const noApi = -1;

function gatewayHostOf(parts: GatewayParts): GatewayHost {
  const { services, platform, clients, scans, largeBatches, conversions, callers, onError } = parts;
  const { config, access, image } = services;
  const { registry, usage } = services.features;
  const topicNames = (): string[] => Array.from(image().topicsById.values(), ({ name }) => name);
  return {
    nodeId: services.nodeId,
    limits: services.limits,
    scopes: parts.scopes,
    clock: platform.clock,
    scheduler: platform.scheduler,
    random: platform.random,
    codecs: services.codecs,
    connect: (brokerId, user) => clients.connect(brokerId, user),
    brokerAt: brokerOfLink,
    clusterId: services.clusterId,
    cluster: image,
    controllerId: () => controllerFor(services, [...image().brokers.values()].filter(({ fenced }) => !fenced).map(idOf)),
    isInternalTopic: (name) => isBrokerTopic(services.image(), name),
    maxMessageBytes: (topic) => services.topicConfigs.of(topic).maxMessageBytes,
    shownListener: config.interBrokerListenerName ?? config.listeners[0]?.name ?? null,
    publicUrl: null,
    topicPattern: (text, user) => compileTopicPattern(text, { patterns: services.patterns, owner: ownerOf(user), topicNames }),
    mayDo: ({ principal, address }): MayDo => {
      const guard = access.guardFor({ principal, remoteAddress: address }, noApi);
      return (operation, topic) => guard.wouldAllow(to(operation, 'TOPIC'), topic);
    },
    mayDescribeGroup: ({ principal, address }, groupId) =>
      access.guardFor({ principal, remoteAddress: address }, noApi).wouldAllow(to('DESCRIBE', 'GROUP'), groupId),
    authorize: ({ principal, address }, { operation, resourceType, name }) =>
      access.guardFor({ principal, remoteAddress: address }, 'gateway').allows(to(operation, resourceType), name),
    onWaitingRead: (user, topic) => {
      const link = { listenerName: linkListenerName, clientId: gatewayClientId, clientSoftware: 'unknown' };
      const connection = { ...link, principal: user.principal, remoteAddress: user.address, owner: ownerOf(user) };
      usage.onRead(connection, { topic, topicId: '' }, 0, platform.clock.monotonicMs());
    },
    userOf: (request) => callers.userOf(request),
    largeBatches,
    decodeLarge: (batch) => decodeLarge(scans, batch),
    convertLarge: (task, owner) => conversions.run(task, owner),
    schemas: schemaSourceOf(registry, access, { isAudited: true }),
    onError,
  };
}

function idOf({ brokerId }: { readonly brokerId: number }): number {
  return brokerId;
}

async function decodeLarge(scans: ScanThread, batch: LargeBatch): Promise<DecodedPart> {
  const { topic, partition, bytes, from, to, maxRecords: limit, maxText, maxRecordText } = batch;
  const parts = [{ partition, bytes, from, to, offset: from, aborted: null }];
  const whole = { terms: { contains: '' }, isBackward: false, form: 'line' } as const;
  const [scanned] = await scans.scan({ topic, parts, ...whole, limit, maxText, maxRecordText }, batch.owner);
  return { records: scanned?.found ?? [], next: scanned?.from ?? to };
}

interface TopicPatternContext {
  readonly patterns: PatternScheduler;
  readonly owner: string;
  readonly topicNames: () => string[];
}

/** Compiles and matches the `topic_pattern` of a consumer in the broker's pattern scheduler. */
async function compileTopicPattern(
  text: string,
  { patterns, owner, topicNames }: TopicPatternContext,
): Promise<TopicPattern | { readonly error: string }> {
  const compiled = await patterns.run({ next: () => ({ done: true, value: compilePattern(text) }) }, { owner });
  if (compiled.kind !== 'done') throw unavailable(tooManyPatternsMessage);
  if ('error' in compiled.value) return compiled.value;
  // The matcher keeps its results, so a later scan matches only new topics, and a cancelled one loses no work.
  const matcher = new PatternMatcher(text, compiled.value);
  function* scan(isAllowed: (topic: string) => boolean): Generator<void, string[]> {
    matcher.requestScan(isAllowed);
    for (;;) {
      const budget = { steps: maxStepsPerCall };
      matcher.advance({ topicNames }, budget);
      if (budget.steps > 0) return matcher.takeResult() ?? [];
      yield;
    }
  }
  return {
    async matchingTopics(isAllowed, isCancelled) {
      const outcome = await patterns.run(scan(isAllowed), { owner, isCancelled });
      if (outcome.kind === 'rejected') throw unavailable(tooManyPatternsMessage);
      return outcome.kind === 'done' ? outcome.value : null;
    },
  };
}
