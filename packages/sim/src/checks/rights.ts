/**
 * Checks authorization decisions against the ACLs in the metadata that the broker had applied (F16, F17).
 *
 * - ServedByRight: a request that was served was allowed by the broker's metadata at some point during the request.
 * - RefusedByRight: a request that was rejected was denied at some point during the request.
 * - LoginComesFirst: before authentication, only ApiVersions and SASL requests get a response.
 * - LastWordCounts: eventually every broker enforces the administrator's final ACLs.
 *
 * The ACLs are evaluated here entry by entry, independently of the broker's index. Clients use both old and new connections.
 */
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { clientHost, type AclEntry } from '@jackdaw/metadata';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { HistoryEvent, Right, RightUsed } from '../history/history.ts';
import { guestPrincipal } from '../node/logins.ts';
import { guestTopic } from '../workload/plan.ts';
import { fail, type Check } from './check.ts';
import type { Family, LiveNode } from './watch.ts';

const rights: readonly Right[] = ['READ', 'WRITE', 'DESCRIBE'];

/**
 * A request in progress. The ACLs may change while the request is in flight, so this tracks every authorization result that the
 * broker could have given since the request started.
 */
interface PendingRequest {
  readonly nodeId: number;
  readonly right: Right;
  wasAllowed: boolean;
  wasForbidden: boolean;
}

interface Known {
  readonly appliedIndex: number;
  readonly rights: ReadonlySet<Right>;
}

const nothing: ReadonlySet<Right> = new Set();

export class Rights implements Check, Family {
  readonly name = 'ServedByRight';
  /** The allowed operations on each node. A node that is down allows nothing. */
  readonly #known = new Map<number, Known>();
  /** Each client's in-flight request. A client sends only one request at a time. */
  readonly #open = new Map<string, PendingRequest>();
  #finalRights: readonly Right[] | null = null;

  onEvent({ node, services }: LiveNode): void {
    const { appliedIndex, access } = services.image();
    if (this.#known.get(node.id)?.appliedIndex === appliedIndex) return;
    this.#known.set(node.id, { appliedIndex, rights: rightsOf([...access.acls.values()]) });
    for (const request of this.#open.values()) if (request.nodeId === node.id) this.#check(request);
  }

  onDied({ node }: LiveNode): void {
    this.#known.delete(node.id);
    for (const request of this.#open.values()) if (request.nodeId === node.id) this.#check(request);
  }

  onHistory(_: SimCluster, event: HistoryEvent): void {
    if (event.op === 'right') this.#onUsed(event);
    else if (event.op === 'rights-settled') this.#finalRights = event.rights;
    else if (event.op === 'intruded') fail('LoginComesFirst', `${event.process} was answered ${event.request} without a login`);
  }

  atEnd({ nodes }: SimCluster): void {
    const finalRights = this.#finalRights;
    if (finalRights === null) return;
    const subject = { principal: guestPrincipal, host: clientHost('anywhere') };
    for (const { id, services } of nodes) {
      for (const right of rights) {
        const need = { operation: AclOperation[right], resourceType: AclResource.TOPIC };
        const isAllowed = services?.access.explain(subject, need, guestTopic)?.isAllowed;
        if (isAllowed === finalRights.includes(right)) continue;
        fail(
          'LastWordCounts',
          `node ${id} says ${isAllowed} of ${right}; the guests may ${finalRights.join(', ') || 'do nothing'}`,
        );
      }
    }
  }

  #onUsed({ type, process, nodeId, right }: RightUsed): void {
    if (type === 'invoke') {
      const request = { nodeId, right, wasAllowed: false, wasForbidden: false };
      this.#open.set(process, request);
      this.#check(request);
      return;
    }
    const request = this.#open.get(process);
    this.#open.delete(process);
    if (request === undefined || type === 'info') return;
    const detail = `${process} was ${type} when it asked node ${nodeId} for ${right}, which its metadata`;
    if (type === 'served' && !request.wasAllowed) fail('ServedByRight', `${detail} did not allow at any moment`);
    if (type === 'refused' && !request.wasForbidden) fail('RefusedByRight', `${detail} allowed continuously`);
  }

  #check(request: PendingRequest): void {
    const isAllowed = (this.#known.get(request.nodeId)?.rights ?? nothing).has(request.right);
    if (isAllowed) request.wasAllowed = true;
    else request.wasForbidden = true;
  }
}

/** Returns the operations that the guest principal may perform on its topic. A DENY overrides any ALLOW. */
function rightsOf(acls: readonly AclEntry[]): ReadonlySet<Right> {
  const applicable = acls.filter(
    ({ principal, resourceType, patternType, resourceName }) =>
      resourceType === AclResource.TOPIC &&
      (principal === guestPrincipal || principal === 'User:*') &&
      (patternType === AclPattern.PREFIXED
        ? guestTopic.startsWith(resourceName)
        : resourceName === guestTopic || resourceName === '*'),
  );
  const hasAcl = (right: Right, permission: number): boolean =>
    applicable.some(
      ({ permissionType, operation }) =>
        permissionType === permission &&
        (operation === AclOperation[right] ||
          operation === AclOperation.ALL ||
          (right === 'DESCRIBE' && permission === AclPermission.ALLOW && describing.has(operation))),
    );
  return new Set(rights.filter((right) => hasAcl(right, AclPermission.ALLOW) && !hasAcl(right, AclPermission.DENY)));
}

/** The operations that imply DESCRIBE. */
const describing: ReadonlySet<number> = new Set([AclOperation.READ, AclOperation.WRITE, AclOperation.DELETE, AclOperation.ALTER]);
