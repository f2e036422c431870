/** An audit rule describes what the requests of one API change, and finds each item's result in the response. */
import type { EventLoop } from '@jackdaw/base';
import type { MetadataImage, MetadataRecord } from '@jackdaw/metadata';
import type { Api, AuditChange } from '@jackdaw/protocol';
import type { GroupService } from '../../core/groups/group-service.ts';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import type { MetadataCursor } from '../../core/quorum/metadata-state.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { AuditTrail } from '../../core/security/audit-trail.ts';
import type { TokenSecrets } from '../../core/security/token-secrets.ts';
import type { Loggers } from '../../runtime/logging/loggers.ts';

/** The trail, and the parts of the broker that hold the old values. */
export interface AuditedBroker extends EventLoop {
  readonly audit: AuditTrail;
  readonly image: () => MetadataImage;
  readonly metadataCursor: () => MetadataCursor;
  readonly controller: Pick<ControllerClient, 'retryCountOf'>;
  readonly groups: Pick<GroupService, 'committedOffsetOf'>;
  readonly replicas: Pick<ReplicaManager, 'get'>;
  readonly tokens: Pick<TokenSecrets, 'hmacOf'>;
  readonly loggers: Pick<Loggers, 'levelOf'>;
}

/** A part of a request that has its own result. */
export interface AuditItem {
  readonly resourceType: string;
  readonly resource: string;
  readonly changes: readonly AuditChange[];
  /** Identifies the item's result. Items with the same key get their results in order. */
  readonly key: string;
}

export interface ItemResult {
  readonly key: string;
  readonly errorCode: number;
  /** Set if the item succeeded without finding anything to change. */
  readonly isUnchanged?: boolean;
  /** Replaces a successful item, if only the response shows what has changed. */
  readonly actual?: (requested: AuditItem) => Iterable<AuditItem>;
}

export interface AuditRule<Request = unknown, Response = unknown> {
  /** Called before the request is authorized or validated. It must not copy secrets. */
  items(request: Request, broker: AuditedBroker): Iterable<AuditItem>;
  /** An item without a result gets the response's top-level error code. */
  results?(response: Response, request: Request): Iterable<ItemResult>;
  /** Returns the values that a metadata record sets, named as in `items`, so that concurrent changes are detected. */
  writesOf?(record: MetadataRecord): Pick<AuditItem, 'key' | 'changes'> | null;
}

/** Type-checks a rule against its API, and returns an entry for the table of rules. */
export function auditRule<Request, Response>(
  api: Api<string, number, Request, unknown, unknown, Response>,
  rule: NoInfer<AuditRule<Request, Response>>,
): readonly [number, AuditRule] {
  return [api.key, rule];
}

export const hidden = '[hidden]';

type Value = string | number | boolean | null;

export function item(
  resourceType: string,
  resource: string | number,
  changes: readonly AuditChange[] = [],
  key = String(resource),
): AuditItem {
  return { resourceType, resource: String(resource), changes, key };
}

/** `before` is undefined if it is unknown. */
export function change(name: string, before: Value | undefined, after: Value): AuditChange {
  return { name, old: before === undefined ? undefined : textOf(before), new: textOf(after) };
}

/** A parameter of the request, which has no old value. */
export function detail(name: string, value: Value): AuditChange {
  return change(name, undefined, value);
}

export function partitionName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

interface TopicResult {
  readonly name?: string | undefined;
  readonly topicName?: string | undefined;
  readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
}

/** Keys the results by `partitionName`. */
export function* partitionResults(topics: readonly TopicResult[]): Generator<ItemResult> {
  for (const { name, topicName, partitions } of topics) {
    for (const { partitionIndex, errorCode } of partitions) {
      yield { key: partitionName(name ?? topicName ?? '', partitionIndex), errorCode };
    }
  }
}

function textOf(value: Value): string | null {
  return value === null ? null : String(value);
}
