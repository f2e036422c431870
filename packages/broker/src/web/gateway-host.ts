/**
 * What the HTTP gateway needs of its broker. Loaded only if there is an API port.
 */
import { compilePattern } from '@jackdaw/coordinator';
import {
  Gateway,
  type ConversionTask,
  type Converted,
  type DecodedPart,
  type GatewayHost,
  type LargeBatch,
  type MayDo,
} from '@jackdaw/gateway';
import { ApiError } from '@jackdaw/http';
import { brokerOfLink, isInternalTopic } from '@jackdaw/metadata';
import { controllerFor } from '../api/03-metadata.ts';
import type { BrokerServices } from '../api/broker-services.ts';
import type { ClientLinks } from '../console/client-links.ts';
import type { ScanThread } from '../console/scan-thread.ts';
import type { Platform } from '../platform/platform.ts';
import { TaskThread } from '../platform/task-thread.ts';
import { to } from '../security/access-guard.ts';
import type { WebCallers } from './web-callers.ts';

export interface GatewayParts {
  readonly services: BrokerServices;
  readonly platform: Platform;
  readonly clients: ClientLinks;
  readonly scans: ScanThread;
  readonly callers: WebCallers;
  readonly onError: (error: unknown) => void;
}

export function newGateway(parts: GatewayParts): Gateway {
  return new Gateway(gatewayHostOf(parts));
}

const needs = {
  CREATE: to('CREATE', 'TOPIC'),
  DESCRIBE: to('DESCRIBE', 'TOPIC'),
  READ: to('READ', 'TOPIC'),
  WRITE: to('WRITE', 'TOPIC'),
};
const program = new URL('../../data-thread.cjs', import.meta.url);
const conversionTimeoutMs = 5_000;
const conversionHeapMb = 256;
/** Checks without an API are not written to the audit log. */
const noApi = -1;

function gatewayHostOf({ services, platform, clients, scans, callers, onError }: GatewayParts): GatewayHost {
  const { config, access, image, registry } = services;
  const conversions = conversionThread(platform);
  return {
    nodeId: services.nodeId,
    clock: platform.clock,
    scheduler: platform.scheduler,
    random: platform.random,
    codecs: services.codecs,
    connect: (brokerId, user) => clients.connect(brokerId, user),
    brokerAt: brokerOfLink,
    clusterId: services.clusterId,
    cluster: image,
    controllerId: () => controllerFor(services, [...image().brokers.values()].filter(({ fenced }) => !fenced).map(idOf)),
    isInternalTopic,
    shownListener: config.interBrokerListenerName ?? config.listeners[0]?.name ?? null,
    publicUrl: null,
    topicPattern: compilePattern,
    mayDo: ({ principal, address }): MayDo => {
      const guard = access.guardFor({ principal, remoteAddress: address }, noApi);
      return (operation, topic) => guard.wouldAllow(needs[operation], topic);
    },
    userOf: (request) => callers.userOf(request),
    decodeLarge: (batch) => decodeLarge(scans, batch),
    convertLarge: (task) => conversions.run(task),
    schemas: {
      schemaOf: async (id, user) => (await registry.get()).schemaOf(id, registry.callerOf(user)),
      latestOf: async (subject, user) => (await registry.get()).latestOf(subject, registry.callerOf(user)),
      aclVersion: () => access.aclVersion,
      idFor: async (subject, schema, user) => (await registry.get()).idFor(subject, schema, registry.callerOf(user)),
    },
    onError,
    close: () => conversions.close(),
  };
}

function conversionThread({ clock, scheduler: timers }: Platform): TaskThread<ConversionTask, Converted> {
  const refusal = (problem: string) => new ApiError(503, 'BROKER_NOT_AVAILABLE', problem);
  return new TaskThread({
    ...{ clock, timers, program, timeoutMs: conversionTimeoutMs, maxHeapMb: conversionHeapMb },
    // A copy: the bytes are a part of the request's buffer, and the whole buffer would be sent to the thread.
    pack: (task) => ({ message: { ...task, bytes: new Uint8Array(task.bytes) }, transfer: [] }),
    tooLong: ({ schema: { id } }) => refusal(`data of schema ${id} takes more than ${conversionTimeoutMs} ms to convert`),
    failed: ({ message }) => refusal(`this data cannot be converted: ${message}`),
    stopping: () => refusal('the broker is stopping'),
  });
}

function idOf({ brokerId }: { readonly brokerId: number }): number {
  return brokerId;
}

async function decodeLarge(scans: ScanThread, batch: LargeBatch): Promise<DecodedPart> {
  const { topic, partition, bytes, from, to, maxRecords: limit, maxText, maxRecordText } = batch;
  const parts = [{ partition, bytes, from, to, offset: from, aborted: null }];
  const whole = { terms: { contains: '', where: '' }, isBackward: false, form: 'line' } as const;
  const [scanned] = await scans.scan({ topic, parts, ...whole, limit, maxText, maxRecordText });
  return { records: scanned?.found ?? [], next: scanned?.from ?? to };
}
