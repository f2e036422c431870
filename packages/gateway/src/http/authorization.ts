/**
 * ACL checks that the gateway makes itself, for streams and consumers that outlive the request that was first authorized.
 */
import { ApiError, type HttpUser } from '@jackdaw/http';
import type { GatewayHost } from '../host.ts';

/** The part of a `Call` that identifies the user and holds the ACLs. */
interface Caller {
  readonly host: GatewayHost;
  readonly user: HttpUser;
  readonly may: (operation: 'READ' | 'WRITE', topic: string) => boolean;
}

/** Throws status 403 unless the user is authorized for the operation on the topic. */
export function expectTopicAcl({ host, may, user }: Caller, operation: 'READ' | 'WRITE', topic: string): void {
  if (may(operation, topic) || host.authorize(user, { operation, resourceType: 'TOPIC', name: topic })) return;
  throw denied(user, 'TOPIC_AUTHORIZATION_FAILED', `${operation} the topic ${topic}`);
}

/** Throws status 403 unless the user may read the group. */
export function expectGroupRead({ host, user }: Caller, group: string): void {
  const denial = groupDenial(host, { user, group, source: { autoCommit: true } });
  if (denial !== null) throw denial;
}

export interface GroupAccess {
  readonly user: HttpUser;
  readonly group: string;
  readonly source: { readonly autoCommit: boolean };
}

/**
 * Returns the 403 error if the user lacks the group ACL that this consumer needs, and otherwise null. As in Kafka, DESCRIBE is
 * enough for a consumer that neither joins nor commits.
 */
export function groupDenial(host: GatewayHost, { user, group, source }: GroupAccess): ApiError | null {
  const operation = source.autoCommit ? 'READ' : 'DESCRIBE';
  if (host.authorize(user, { operation, resourceType: 'GROUP', name: group })) return null;
  return denied(user, 'GROUP_AUTHORIZATION_FAILED', `${operation} the group ${group.slice(0, 249)}`);
}

function denied({ principal: { type, name } }: HttpUser, code: string, action: string): ApiError {
  return new ApiError(403, code, `${type}:${name} is not authorized to ${action}; ask an administrator for that ACL`);
}
