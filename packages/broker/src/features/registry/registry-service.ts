/**
 * This broker's schema registry, which serves the API port, other brokers and local components. It is loaded on first use,
 * because many brokers have no API port and do not lead `_schemas`.
 */
import { expectDefined, type EventLoop, type Limits, type NodeId, type Timers } from '@jackdaw/base';
import { configResourceTypes, schemaContextOf, schemaOriginOf, type MetadataImage, type TopicConfig } from '@jackdaw/metadata';
import type {
  Codecs,
  ForwardToRegistryRequest,
  ForwardToRegistryResponseDraft,
  ReadSchemaLogRequest,
  ReadSchemaLogResponseDraft,
} from '@jackdaw/protocol';
import type { Caller, SchemaRegistry } from '@jackdaw/registry';
import type { AppendCheck, AppendOrigin } from '../../core/append/append-check.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import type { GroupService } from '../../core/groups/group-service.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import type { AccessControl } from '../../core/security/access-control.ts';
import { isDeadLetterTopic } from '../delivery/dead-letter-target.ts';
import { OtherRegistry } from './other-registry.ts';
import { registryFamilies } from './registry-metrics.ts';
import { checkSchemas } from './schema-check.ts';
import { SchemaTopic, type SchemaTopicOptions } from './schema-topic.ts';
import { callerOf, type RegistryUser } from './subject-permissions.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';
import { fromForwarded } from '../../core/security/principal.ts';

export interface RegistryServiceOptions extends EventLoop, SchemaTopicOptions {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly clock: EventLoop['clock'];
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly codecs: Codecs;
  readonly limits: Limits;
  readonly access: AccessControl;
  readonly audit: AuditTrail;
  readonly groups: GroupService;
  readonly peers: PeerClient;
  readonly onError: (error: unknown) => void;
}

export class RegistryService implements BrokerFeature {
  readonly #options: RegistryServiceOptions;
  readonly #topic: SchemaTopic;
  readonly #users = new WeakMap<Caller, RegistryUser>();
  #loading: Promise<SchemaRegistry> | null = null;
  #loaded: SchemaRegistry | null = null;
  #close: (() => void) | null = null;

  constructor(options: RegistryServiceOptions) {
    this.#options = options;
    this.#topic = new SchemaTopic(options);
  }

  appendCheck(topicName: string, config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null {
    if (!config.areKeySchemasChecked && !config.areValueSchemasChecked) return null;
    // A dead-letter topic must also accept records that failed because they have no valid schema.
    if (origin === 'broker' && isDeadLetterTopic(topicName, this.#options.image())) return null;
    return { kind: 'async', run: (batch) => checkSchemas(batch, () => this.get(), this.#options) };
  }

  /** Returns the registry, loading it on the first call. */
  get(): Promise<SchemaRegistry> {
    return (this.#loading ??= this.#load());
  }

  /** Loads the registry and reads all schemas. */
  async warmUp(): Promise<void> {
    await (await this.get()).readAll();
  }

  /**
   * Returns the registry's metrics. Also starts reading new schemas, so that an otherwise idle broker's statistics stay current.
   */
  metrics(): FeatureMetrics {
    this.#loaded?.refresh();
    const stats = this.#loaded?.stats() ?? null;
    return { bounded: stats === null ? [] : registryFamilies(stats) };
  }

  /** Returns the schema context that the topic's config names, if any. */
  contextOfTopic(topic: string): string | null {
    return schemaContextOf(this.#options.image().overridesOf(configResourceTypes.topic, topic));
  }

  /** Returns the topic whose subjects also apply to this topic's keys or values, `*` for all subjects, or null. */
  originOfTopic(topic: string, part: 'key' | 'value'): string | null {
    return schemaOriginOf(this.#options.image().overridesOf(configResourceTypes.topic, topic), part);
  }

  callerOf(user: RegistryUser): Caller {
    const { access, audit } = this.#options;
    const caller = callerOf(user, access, audit);
    this.#users.set(caller, user);
    return caller;
  }

  /** Serves another broker's read of `_schemas`. */
  readLog({ topicId, offset }: ReadSchemaLogRequest): Promise<ReadSchemaLogResponseDraft> {
    return this.#topic.read(topicId, offset);
  }

  /** Handles a request that another broker has forwarded to this one as the topic's leader. */
  async handleForwarded(request: ForwardToRegistryRequest): Promise<ForwardToRegistryResponseDraft> {
    const { method, url, body, address } = request;
    const registry = await this.get();
    const parsed = body === null ? undefined : (JSON.parse(Buffer.from(body).toString()) as unknown);
    const caller = this.callerOf({ principal: fromForwarded(request), address });
    const { status, text } = await registry.handleForwarded({ method, url, body: parsed }, caller);
    return { status, text: Buffer.from(text) };
  }

  close(): void {
    this.#close?.();
  }

  async #load(): Promise<SchemaRegistry> {
    const { newRegistry } = await import('./registry-host.ts');
    const { config } = this.#options;
    this.#loaded = newRegistry({
      ...this.#options,
      topic: this.#topic,
      others: new OtherRegistry({ ...this.#options, groupId: config.view.string('schema.registry.group.id') ?? '' }),
      onClose: (close) => {
        this.#close = close;
      },
      userOf: (caller) => expectDefined(this.#users.get(caller), 'a caller that this service did not make'),
    });
    return this.#loaded;
  }
}
