/** Creates the audit topic, keeps its retention as configured, and appends to it through its leader. */
import { auditTrailKey, configResourceTypes, isAuditTopic, type MetadataImage } from '@jackdaw/metadata';
import { auditTopic, encodeBatch, ErrorCode, errorName, type CreateTopicsRequestDraft } from '@jackdaw/protocol';
import { peerApis } from '../../core/peers/peer-apis.ts';
import type { PeerClient } from '../../core/peers/peer-client.ts';
import { controllerApis } from '../../core/quorum/controller-apis.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { AuditedController } from './audited-call.ts';

export interface AuditTopicOptions {
  readonly config: BrokerConfig;
  readonly image: () => MetadataImage;
  readonly expectedBrokers: () => number;
  readonly peers: Pick<PeerClient, 'call'>;
  readonly controller: () => AuditedController;
  /** Resolves to null, or to the reason for a failure. */
  readonly createTopic: (topic: CreateTopicsRequestDraft['topics'][number]) => Promise<string | null>;
}

const timeoutMs = 5_000;

/** The topic overrides every cluster default with which a client could remove, hide or block its records. */
const fixedConfigs = {
  [auditTrailKey]: 'true',
  'cleanup.policy': 'delete',
  'retention.bytes': '-1',
  'segment.ms': '86400000',
  'segment.bytes': '104857600',
  'max.message.bytes': '1048588',
  'max.decompressed.message.bytes': '1048588',
  'compression.type': 'producer',
  'message.timestamp.type': 'LogAppendTime',
  'unclean.leader.election.enable': 'false',
  // In a degraded cluster, an event is safer on one disk than in a broker's memory.
  'min.insync.replicas': '1',
};

/** The asynchronous methods reject with a message for the operator. */
export class AuditTopic {
  readonly #options: AuditTopicOptions;

  constructor(options: AuditTopicOptions) {
    this.#options = options;
  }

  get exists(): boolean {
    return isAuditTopic(this.#options.image(), auditTopic);
  }

  /** Only the leader applies its retention, because below `jackdaw.version` 8 the brokers may have different values. */
  get isRetentionStale(): boolean {
    const { image, config } = this.#options;
    if (!this.exists || this.#leaderId !== config.nodeId) return false;
    return image().overridesOf(configResourceTypes.topic, auditTopic).get('retention.ms') !== this.#retentionMs;
  }

  async create(): Promise<void> {
    const { image, config, expectedBrokers, createTopic } = this.#options;
    if (image().topicByName(auditTopic) !== null) {
      throw new Error('a client has created an ordinary topic with that name; copy its records if you need them, and delete it');
    }
    const failure = await createTopic({
      name: auditTopic,
      numPartitions: 1,
      replicationFactor: Math.min(config.view.number('offsets.topic.replication.factor'), expectedBrokers()),
      assignments: [],
      configs: Object.entries({ ...fixedConfigs, 'retention.ms': this.#retentionMs }).map(([name, value]) => ({ name, value })),
    });
    if (failure !== null) throw new Error(`it cannot be created: ${failure}`);
  }

  async updateRetention(): Promise<void> {
    const configs = [{ name: 'retention.ms', value: this.#retentionMs, configOperation: 0 }];
    const resources = [{ resourceType: configResourceTypes.topic, resourceName: auditTopic, configs }];
    const request = { resources, validateOnly: false };
    const { responses } = await this.#options.controller().call(controllerApis.incrementalAlterConfigs, request, timeoutMs);
    expectSuccess('the controller', responses[0]?.errorCode);
  }

  async append(values: readonly Uint8Array[], timestamp: number): Promise<void> {
    const { image, peers } = this.#options;
    const topicId = image().topicByName(auditTopic)?.id;
    if (topicId === undefined || this.#leaderId < 0) throw new Error('it has no leader');
    const records = encodeBatch({ records: values.map((value) => ({ key: null, value, timestamp })) });
    const request = { acks: -1, timeoutMs, topicData: [{ topicId, partitionData: [{ index: 0, records }] }] };
    const { responses } = await peers.call(this.#leaderId, peerApis.produce, { request, timeoutMs: 2 * timeoutMs });
    expectSuccess('its leader', responses[0]?.partitionResponses[0]?.errorCode);
  }

  get #retentionMs(): string {
    return String(this.#options.config.view.number('jackdaw.audit.retention.ms'));
  }

  get #leaderId(): number {
    return this.#options.image().topicByName(auditTopic)?.partitions.get(0)?.leader ?? -1;
  }
}

function expectSuccess(responder: string, errorCode: number = ErrorCode.UNKNOWN_SERVER_ERROR): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(`${responder} returned ${errorName(errorCode)}`);
}
