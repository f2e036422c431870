/**
 * Executes a request, and records each item's outcome.
 *
 * The broker that receives a request records it. The controller cannot, because most requests reach it without a principal, and
 * the authorizer cannot, because it does not see outcomes or every resource that a super user changes.
 */
import { Slices } from '@jackdaw/base';
import { apiDefinitions, ErrorCode, errorName, type AuditChange, type AuditOutcome } from '@jackdaw/protocol';
import type { ControllerClient } from '../../core/quorum/controller-client.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import type { MetadataCursor } from '../../core/quorum/metadata-state.ts';
import type { AuditActor, AuditEntry } from '../../core/security/audit-entry.ts';
import { maxChangesPerEvent } from '../../core/security/audit-trail.ts';
import { auditRules, recordsDenials } from './api-rules.ts';
import { hidden, type AuditedBroker, type AuditItem, type AuditRule, type ItemResult } from './audit-rule.ts';
import { oldValueCorrector } from './old-values.ts';
import type { RequestGrants } from './request-grants.ts';

export interface AuditedCall {
  readonly apiKey: number;
  readonly rule: AuditRule;
  readonly actor: AuditActor;
  readonly request: unknown;
  /** Set if the user has groups. */
  readonly grants?: RequestGrants | undefined;
  /** See `AuditTrail.record`. */
  readonly isRoutine?: boolean;
  /** Defaults to true, except for a routine call. */
  readonly logsAttempt?: boolean;
  readonly isSkipped?: (item: AuditItem) => boolean;
}

export type AuditedController = Pick<ControllerClient, 'call'>;

/** After these errors, the change may still have been applied. */
const indefiniteErrors: ReadonlySet<number> = new Set([
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.UNKNOWN_SERVER_ERROR,
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

/** A request with fewer items is executed synchronously, as it is without a rule. */
const minSlicedItems = 100;

export async function auditCall<Response>(
  broker: AuditedBroker,
  call: AuditedCall,
  execute: () => Response | Promise<Response>,
): Promise<Response> {
  const cursor = call.rule.writesOf === undefined ? null : broker.metadataCursor();
  const items: AuditItem[] = [];
  const slices = slicesOf(broker, call);
  for (const item of call.rule.items(call.request, broker)) {
    if (items.push(item) > minSlicedItems && slices.isOver) await new Promise<void>(slices.next);
  }
  if (items.every((item) => call.isSkipped?.(item) === true)) return await execute();
  if (!isDryRun(call) && call.isRoutine !== true && call.logsAttempt !== false)
    broker.audit.logAttempt(call.actor, actionOf(call), items);
  const retryCount = broker.controller.retryCountOf(call.apiKey);
  let response: Response;
  try {
    response = await execute();
  } catch (error) {
    // Whatever the error is, earlier parts of the request may have been applied.
    const errorCode = error instanceof ControllerError ? error.errorCode : ErrorCode.UNKNOWN_SERVER_ERROR;
    await record(
      broker,
      call,
      items,
      items.map((item) => ({ item, errorCode, outcome: 'unknown' })),
    );
    throw error;
  }
  const wasRetried = broker.controller.retryCountOf(call.apiKey) > retryCount;
  await record(broker, call, items, outcomesOf(call, items, { response, wasRetried, cursor }));
  return response;
}

/**
 * Returns a controller client for changes that do not pass through the dispatcher. It skips the items that change nothing,
 * because a mirror sends all of its ACLs and quotas at every sync.
 */
export function auditedController(
  broker: AuditedBroker & { controller: AuditedController },
  actor: AuditActor,
): AuditedController {
  const isUnchanged = (change: AuditChange): boolean => change.old === change.new && change.new !== hidden;
  return {
    call: (api, request, timeoutMs) => {
      const execute = () => broker.controller.call(api, request, timeoutMs);
      const rule = auditRules.get(api.apiKey);
      if (rule === undefined) return execute();
      const isSkipped = ({ changes }: AuditItem): boolean => changes.length > 0 && changes.every(isUnchanged);
      return auditCall(broker, { apiKey: api.apiKey, rule, actor, request, isSkipped }, execute);
    },
  };
}

interface Execution {
  readonly response: unknown;
  readonly wasRetried: boolean;
  /** The position at which the old values were read, if the rule can correct them. */
  readonly cursor: MetadataCursor | null;
}

interface ItemOutcome {
  readonly item: AuditItem;
  readonly errorCode: number;
  readonly outcome: AuditOutcome;
}

/** Yields null while it indexes the results, so that the caller can end a time slice. */
function* outcomesOf(
  { rule, request }: AuditedCall,
  items: readonly AuditItem[],
  { response, wasRetried, cursor }: Execution,
): Generator<ItemOutcome | null> {
  const byKey = new Map<string, { readonly results: ItemResult[]; used: number }>();
  // A handler returns a symbol if it sends no response.
  for (const result of typeof response === 'object' ? (rule.results?.(response, request) ?? []) : []) {
    const known = byKey.get(result.key);
    if (known === undefined) byKey.set(result.key, { results: [result], used: 0 });
    else known.results.push(result);
    yield null;
  }
  const { errorCode: topLevelError = ErrorCode.UNKNOWN_SERVER_ERROR } = response as { readonly errorCode?: number };
  const correct = cursor && oldValueCorrector(rule, items, cursor);
  for (const requested of items) {
    const known = byKey.get(requested.key);
    const result = known && (known.results[known.used++] ?? known.results.at(-1));
    const errorCode = result?.errorCode ?? topLevelError;
    let outcome = outcomeOf(errorCode);
    // A retry fails, or finds nothing to change, if the previous controller had already applied the request.
    if (wasRetried && (outcome === 'failed' || result?.isUnchanged === true)) outcome = 'unknown';
    const actual = outcome === 'success' ? result?.actual?.(requested) : undefined;
    for (const item of actual ?? [requested]) yield { item: correct?.(item) ?? item, errorCode, outcome };
  }
}

function outcomeOf(errorCode: number): AuditOutcome {
  if (errorCode === ErrorCode.NONE) return 'success';
  if (indefiniteErrors.has(errorCode)) return 'unknown';
  if (errorCode === ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH) return 'denied';
  return errorName(errorCode).endsWith('AUTHORIZATION_FAILED') ? 'denied' : 'failed';
}

/** Consecutive items with the same resource and result become one event. It omits error messages, which may quote secrets. */
async function record(
  broker: AuditedBroker,
  call: AuditedCall,
  items: readonly AuditItem[],
  outcomes: Iterable<ItemOutcome | null>,
): Promise<void> {
  const groupsOf = call.grants?.groupsOf(items);
  const slices = slicesOf(broker, call);
  const action = actionOf(call);
  let pending: (AuditEntry & { changes: readonly AuditChange[] }) | null = null;
  const options = { isRoutine: call.isRoutine === true, isAdminRequest: call.isRoutine !== true };
  let steps = 0;
  for (const next of outcomes) {
    if (++steps > minSlicedItems && slices.isOver) await new Promise<void>(slices.next);
    if (next === null || call.isSkipped?.(next.item) === true) continue;
    const { item, errorCode, outcome } = next;
    if (outcome === 'denied' ? !recordsDenials(call.apiKey) : isDryRun(call)) continue;
    const { resourceType, resource, changes } = item;
    const error = errorCode === ErrorCode.NONE ? undefined : errorName(errorCode);
    if (pending !== null) {
      const isSame = pending.resourceType === resourceType && pending.resource === resource && pending.error === error;
      if (isSame && pending.outcome === outcome && pending.changes.length + changes.length <= maxChangesPerEvent) {
        pending.changes = [...pending.changes, ...changes];
        continue;
      }
      broker.audit.record(pending, options);
    }
    const grantingGroups: AuditActor['grantingGroups'] =
      outcome === 'denied' ? [] : (groupsOf?.(item) ?? call.actor.grantingGroups);
    pending = { ...call.actor, grantingGroups, action, resourceType, resource, changes, outcome, error };
  }
  if (pending !== null) broker.audit.record(pending, options);
}

function slicesOf(broker: AuditedBroker, { actor }: AuditedCall): Slices {
  return new Slices('audit trail', broker, { owner: actor.principal ?? undefined });
}

function actionOf({ apiKey }: AuditedCall): string {
  return apiDefinitions.get(apiKey)?.name ?? String(apiKey);
}

function isDryRun({ request }: AuditedCall): boolean {
  return (request as { readonly validateOnly?: boolean }).validateOnly === true;
}
