/**
 * Client telemetry (KIP-714): gives clients their subscriptions, and keeps the metrics that they push. The order of the checks
 * and the error codes are those of Kafka's `ClientMetricsManager`. Nothing is stored on disk or sent to other brokers.
 */
import { errorMessageOf, type Clock, type Limits, type Randomness, type Timers } from '@jackdaw/base';
import { configResourceTypes, defaultPushIntervalMs, type MetadataDelta, type MetadataImage } from '@jackdaw/metadata';
import {
  codecGzip,
  codecLz4,
  codecNone,
  codecSnappy,
  codecZstd,
  ErrorCode,
  errorName,
  isCodecId,
  metadataTopicUuid,
  uuidBytes,
  uuidOf,
  zeroUuid,
  type GetTelemetrySubscriptionsResponse,
  type PushTelemetryRequest,
  type TelemetryState,
} from '@jackdaw/protocol';
import type { BrokerFeature } from '../host/broker-feature.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { Connection } from '../../core/net/connection.ts';
import { principalText } from '../../core/security/principal.ts';
import type { PatternScheduler } from '../../runtime/time/pattern-scheduler.ts';
import { addressOf, softwareOf } from './client-identity.ts';
import type { Push } from './decode-push.ts';
import { InstanceTable, type InstanceEntry } from './instance-table.ts';
import { PushDecoder } from './push-decoder.ts';
import type { WorkaroundSwitches } from '../../core/workarounds/switches.ts';
import { Subscriptions, type ClientSubscription } from './subscriptions.ts';
import { telemetryMemoryOf } from './telemetry-memory.ts';
import { telemetryMetrics } from './telemetry-metrics.ts';

export interface TelemetryBroker {
  readonly workarounds: WorkaroundSwitches;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly limits: Limits;
  readonly random: Randomness;
  readonly image: () => MetadataImage;
  /** Returns the broker's pattern scheduler. It is created after this service, so call this only once the broker is running. */
  readonly patterns: PatternScheduler;
  /** The open connections of all Kafka listeners. */
  readonly connections: () => Connection[];
  /** `telemetry.max.bytes` */
  readonly maxBytes: number;
  readonly warn: (fields: object, message: string) => void;
}

/** The sender of a request. `clientId` is the whole id, whereas the connection's may be shortened. */
export interface TelemetryCaller {
  readonly connection: Connection;
  readonly clientId: string;
}

/** A higher `telemetry.max.bytes` acts like this value. */
const maxPushBytes = 8 * 1024 * 1024;
/** A push holds up its connection's next requests, so after this time it is acknowledged and decoded in the background. */
const maxPushWaitMs = 1_000;
const acceptedCompressionTypes = [codecZstd, codecLz4, codecGzip, codecSnappy];
const reservedIds: ReadonlySet<string> = new Set([zeroUuid, metadataTopicUuid]);
const noSubscription: ClientSubscription = { id: 0, metrics: [], intervalMs: defaultPushIntervalMs, isExcluded: false };

export class TelemetryService implements BrokerFeature {
  readonly instances: InstanceTable;
  readonly connections: TelemetryBroker['connections'];
  readonly #broker: TelemetryBroker;
  readonly #maxBytes: number;
  readonly #decoder: PushDecoder;
  /** Why a connection has no telemetry instance, for the cases in which the broker is the cause and not the client. */
  readonly #connectionStates = new WeakMap<Connection, TelemetryState>();
  readonly #pushes = new Map<ErrorCode, number>([[ErrorCode.NONE, 0]]);
  /** Null until they are needed after a change. */
  #subscriptions: Subscriptions | null = null;
  #subscriptionsVersion = 0;

  constructor(broker: TelemetryBroker) {
    this.#broker = broker;
    this.#maxBytes = Math.min(broker.maxBytes, maxPushBytes);
    const memory = telemetryMemoryOf(broker.limits);
    this.#decoder = new PushDecoder(broker.clock, broker.timers, memory.queuedPushes);
    this.instances = new InstanceTable(broker.clock, broker.timers, memory);
    this.connections = broker.connections;
  }

  get subscriptionCount(): number {
    return this.#current.count;
  }

  get #current(): Subscriptions {
    return (this.#subscriptions ??= new Subscriptions(this.#broker.image()));
  }

  /**
   * Returns whether ApiVersions lists the telemetry APIs. Kafka lists them only if it has a plug-in for the metrics. Here the
   * first subscription plays that role, so that clients do nothing new in a cluster that does not use telemetry.
   */
  offerTo(connection: Connection): boolean {
    const isOffered = this.subscriptionCount > 0;
    if (isOffered) this.#connectionStates.delete(connection);
    else this.#connectionStates.set(connection, 'not-offered');
    return isOffered;
  }

  stateOf(connection: Connection): TelemetryState {
    return this.subscriptionCount === 0 ? 'none' : (this.#connectionStates.get(connection) ?? 'none');
  }

  async getSubscription(caller: TelemetryCaller, requestedId: string): Promise<GetTelemetrySubscriptionsResponse | ErrorCode> {
    const instanceId = requestedId === zeroUuid ? uuidOf(this.#broker.random.bytes(uuidBytes)) : requestedId;
    const subscribed = await this.#subscribe(caller, instanceId);
    if (subscribed?.entry.instance.tryGet(this.#broker.clock.monotonicMs()) === false) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    // A client for which there is no room gets an empty subscription, so it asks again after the interval.
    const { id, metrics, intervalMs } = subscribed?.subscription ?? noSubscription;
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      clientInstanceId: instanceId,
      subscriptionId: id,
      acceptedCompressionTypes,
      pushIntervalMs: intervalMs,
      telemetryMaxBytes: this.#maxBytes,
      deltaTemporality: true,
      requestedMetrics: [...metrics],
    };
  }

  async push(caller: TelemetryCaller, request: PushTelemetryRequest): Promise<ErrorCode> {
    if (reservedIds.has(request.clientInstanceId)) return this.#count(ErrorCode.INVALID_REQUEST);
    const { connection } = caller;
    let entry = this.instances.find(connection, request.clientInstanceId);
    if (entry?.instance.subscriptionsVersion === this.#subscriptionsVersion) this.instances.touch(entry, connection);
    else entry = (await this.#subscribe(caller, request.clientInstanceId))?.entry;
    if (entry === undefined) return this.#count(ErrorCode.THROTTLING_QUOTA_EXCEEDED);

    const { instance } = entry;
    const { terminating, compressionType: codec, metrics: payload } = request;
    if (instance.isTerminated) return this.#count(ErrorCode.INVALID_REQUEST);
    instance.isTerminated = terminating;
    if (!instance.tryPush(this.#broker.clock.monotonicMs()) && !terminating) {
      return this.#count(ErrorCode.THROTTLING_QUOTA_EXCEEDED);
    }
    if (request.subscriptionId !== instance.subscription.id) return this.#complete(entry, ErrorCode.UNKNOWN_SUBSCRIPTION_ID);
    if (!isCodecId(codec)) return this.#complete(entry, ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
    if (payload.length > this.#maxBytes) {
      const reason = `it has ${payload.length} bytes, but the limit is ${this.#maxBytes}`;
      return this.#reject(entry, connection, ErrorCode.TELEMETRY_TOO_LARGE, reason);
    }
    if (!instance.subscription.hasMetrics) return this.#complete(entry, ErrorCode.NONE);
    // Clients name a codec even if they have nothing to compress.
    const push: Push = { codec: payload.length === 0 ? codecNone : codec, payload, maxDecompressedBytes: this.#maxBytes };
    return this.#withDeadline(this.#decode(entry, connection, push));
  }

  onMetadata({ changedConfigs }: MetadataDelta): void {
    if (![...changedConfigs.values()].some(({ resourceType }) => resourceType === configResourceTypes.clientMetrics)) return;
    this.#subscriptions = null;
    this.#subscriptionsVersion++;
  }

  warnings(): readonly string[] {
    const subscriptions = this.#current;
    if (subscriptions.count > 0) this.#broker.patterns.runInBackground(subscriptions.compile(), '', 'client metrics');
    return subscriptions.problems;
  }

  metrics(): FeatureMetrics {
    return telemetryMetrics(this.instances, this.#pushes);
  }

  close(): void {
    this.instances.close();
    this.#decoder.close();
  }

  /** Matches the client against the subscriptions, and remembers it. Returns null if the user has reached a limit. */
  async #subscribe(
    { connection, clientId }: TelemetryCaller,
    instanceId: string,
  ): Promise<{ entry: InstanceEntry; subscription: ClientSubscription } | null> {
    const version = this.#subscriptionsVersion;
    const { softwareName, softwareVersion } = softwareOf(connection);
    const steps = this.#current.resolve(
      {
        client_instance_id: instanceId,
        client_id: clientId,
        client_software_name: softwareName,
        client_software_version: softwareVersion,
        client_source_address: addressOf(connection),
        client_source_port: connection.remotePort === null ? null : String(connection.remotePort),
      },
      this.#broker.workarounds,
    );
    const matched = await this.#broker.patterns.run(steps, { owner: connection.owner, isCancelled: () => connection.isClosed });
    if (matched.kind === 'cancelled') return null;
    const entry = matched.kind === 'done' ? this.instances.findOrAdd(connection, instanceId) : null;
    if (matched.kind !== 'done' || entry === null) {
      this.#connectionStates.set(connection, 'over-limit');
      const message =
        'too many clients request telemetry, so further ones send none for now: raise jackdaw.telemetry.memory.max.bytes';
      this.#broker.warn(senderOf(connection), message);
      return null;
    }
    this.#connectionStates.delete(connection);
    entry.instance.subscribe(matched.value, version);
    this.instances.touch(entry, connection);
    return { entry, subscription: matched.value };
  }

  async #decode(entry: InstanceEntry, connection: Connection, push: Push): Promise<ErrorCode> {
    const result = await (this.#decoder.decode(push, entry.owner)?.catch(errorMessageOf) ?? 'too many pushes are queued');
    if (typeof result === 'string') return this.#reject(entry, connection, ErrorCode.THROTTLING_QUOTA_EXCEEDED, result);
    if (result.kind === 'rejected') return this.#reject(entry, connection, result.errorCode, result.reason);
    this.instances.store(entry, connection, result);
    return this.#complete(entry, ErrorCode.NONE);
  }

  #withDeadline(decoded: Promise<ErrorCode>): Promise<ErrorCode> {
    return new Promise((resolve, reject) => {
      const timer = this.#broker.timers.setTimer(maxPushWaitMs, () => resolve(ErrorCode.NONE));
      decoded.finally(() => timer.cancel()).then(resolve, reject);
    });
  }

  /** The response has no error message, so the reason is logged. */
  #reject(entry: InstanceEntry, connection: Connection, errorCode: ErrorCode, reason: string): ErrorCode {
    const remedy =
      errorCode === ErrorCode.TELEMETRY_TOO_LARGE ? ': subscribe to fewer metrics, or raise telemetry.max.bytes' : '';
    this.#broker.warn({ ...senderOf(connection), reason }, `rejected a client's telemetry with ${errorName(errorCode)}${remedy}`);
    return this.#complete(entry, errorCode);
  }

  #complete({ instance }: InstanceEntry, errorCode: ErrorCode): ErrorCode {
    instance.lastPushError = errorCode;
    return this.#count(errorCode);
  }

  #count(errorCode: ErrorCode): ErrorCode {
    this.#pushes.set(errorCode, (this.#pushes.get(errorCode) ?? 0) + 1);
    return errorCode;
  }
}

function senderOf(connection: Connection): object {
  return { client: addressOf(connection), clientId: connection.clientId, principal: principalText(connection.principal) };
}
