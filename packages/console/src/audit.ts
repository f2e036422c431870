/**
 * Declares how each route is audited, and records what the brokers cannot see in the console's Kafka requests. A test fails if a
 * route other than a GET has no declaration.
 */
import { fieldsOf, isOn, problemOf } from '@jackdaw/http';
import type { ResendResult } from './contract/messages.ts';
import type { ConsoleAuditEntry, ConsoleHost, ConsoleUser } from './host.ts';
import type { Call, Route } from './http/call.ts';
import { permissionsOf } from './permissions.ts';

interface RecordedRoute {
  readonly action: string;
  readonly resourceType: string;
  /** The operation that the route needs on its topic. Default READ. */
  readonly operation?: 'READ' | 'WRITE';
  /** The fields of the request's body to record. */
  readonly fields?: readonly string[];
}

/** The console records these routes itself, because to a broker they are ordinary produces and fetches. */
export const recordedRoutes: ReadonlyMap<string, RecordedRoute> = new Map<string, RecordedRoute>([
  ['GET /topics/:name/download', { action: 'ExportRecords', resourceType: 'topic' }],
  ['GET /topics/:name/record', { action: 'ExportRecords', resourceType: 'topic' }],
  ['POST /topics/:name/messages', { action: 'ProduceRecord', resourceType: 'topic', operation: 'WRITE' }],
  ['POST /topics/:name/resend', { action: 'ResendRecords', resourceType: 'topic', fields: ['to'] }],
  ['POST /topics/:name/redrive', { action: 'RedriveDeadLetters', resourceType: 'topic' }],
  ['POST /queues/:name/add', { action: 'AddJob', resourceType: 'topic', fields: ['jobId', 'delay'] }],
  ['POST /queues/:name/jobs', { action: 'AlterJob', resourceType: 'topic', fields: ['action', 'id'] }],
  ['POST /queues/:name/purge', { action: 'PurgeQueue', resourceType: 'topic', fields: ['repeating', 'dead'] }],
  ['POST /transactions/:name/abort', { action: 'AbortTransaction', resourceType: 'transactional-id' }],
]);

/** The other routes, by the reason why they need no entry above. */
export const otherRoutes: Readonly<Record<string, readonly string[]>> = {
  'it calls auditLogin': ['POST /session', 'DELETE /session', 'GET /session/oidc/callback'],
  'it changes nothing': ['POST /session/oidc', 'POST /subjects/:name/check'],
  'the schema registry records it': ['POST /subjects/:name/versions'],
  'the broker records its Kafka requests': [
    'POST /acls',
    'DELETE /acls',
    'POST /users',
    'POST /users/password',
    'DELETE /users',
    'POST /quotas',
    'DELETE /quotas',
    'POST /elections',
    'PUT /groups/:name',
    'DELETE /groups/:name',
    'POST /groups/:name/offsets',
    'POST /groups/:name/skip',
    'PUT /mirrors/:name',
    'POST /mirrors/:name/promote',
    'POST /mirrors/:name/cancel',
    'PUT /queues/:name',
    'DELETE /queues/:name',
    'POST /moves',
    'DELETE /moves',
    'PUT /balance',
    'POST /brokers/:name/drain',
    'POST /brokers/:name/restore',
    'PATCH /brokers/:name/config',
    'POST /topics',
    'DELETE /topics/:name',
    'PATCH /topics/:name/config',
    'POST /topics/:name/waiting',
    'POST /topics/:name/partitions',
    'POST /topics/:name/trim',
  ],
};

export interface AuditedLogin {
  /** Null if the login failed before the user was known. */
  readonly principal: ConsoleUser['principal'] | null;
  readonly address: string;
  /** For example `password` or `sso`. */
  readonly method?: string;
  /** Why the login was denied, or why the session ended without the user's request. It must not contain a token. */
  readonly error?: string;
}

/** Records a login, a denied login or a logout. The broker itself records a password or token that it has rejected. */
export function auditLogin(host: Pick<ConsoleHost, 'audit'>, action: 'Login' | 'Logout', login: AuditedLogin): void {
  const { method, error } = login;
  const outcome = action === 'Login' && error !== undefined ? 'denied' : 'success';
  const changes = method === undefined ? [] : [{ name: 'method', new: method }];
  host.audit(login, { action, resourceType: 'listener', resource: 'admin', changes, outcome, error });
}

/** The type of the resource that a route's `:name` refers to, by the first segment of its path. */
const resourceTypes: ReadonlyMap<string, string> = new Map([
  ['topics', 'topic'],
  ['queues', 'topic'],
  ['groups', 'group'],
  ['brokers', 'broker'],
  ['mirrors', 'mirror'],
  ['subjects', 'subject'],
  ['transactions', 'transactional-id'],
]);

/** Describes a write that the console rejects before a broker sees it. */
export function rejectedWrite({ method, path }: Route, name: string, error: string): ConsoleAuditEntry {
  const resourceType = name === '' ? undefined : resourceTypes.get(path.split('/')[1] ?? '');
  return {
    action: `${method} ${path}`,
    resourceType: resourceType ?? 'console',
    resource: name || path,
    outcome: 'denied',
    error,
  };
}

export function audited(route: Route): Route {
  const declared = recordedRoutes.get(`${route.method} ${route.path}`);
  if (declared === undefined) return route.method !== 'GET' && route.path.includes(':name') ? withDenialsRecorded(route) : route;
  return {
    ...route,
    handle: async (call) => {
      const { host, user, name: resource, query, response } = call;
      if (route.parameters?.includes('dryRun') === true && isOn(query, 'dryRun')) return await route.handle(call);
      const { fields = [], operation = 'READ', ...target } = declared;
      const body = fieldsOf(call.body ?? {});
      const changes = fields.flatMap((name) => {
        const value = body[name];
        return typeof value === 'string' || typeof value === 'boolean' ? [{ name, new: String(value) }] : [];
      });
      const needs: NonNullable<ConsoleAuditEntry['needs']> = [
        ...(target.resourceType === 'topic' ? [{ operation, topic: resource }] : []),
        ...changes.flatMap(({ name, new: topic }) => (name === 'to' ? [{ operation: 'WRITE' as const, topic }] : [])),
      ];
      const watched = watchDenials(call);
      try {
        const result = await route.handle(watched.call);
        // A resend or a redrive responds with 200 even if it has sent nothing.
        const { sent, problems = [] } = (result ?? {}) as Partial<ResendResult>;
        if (sent !== undefined) changes.push({ name: 'records sent', new: String(sent) });
        const outcome = sent === 0 && problems.length > 0 ? 'failed' : 'success';
        host.audit(user, { ...target, resource, changes, needs, outcome });
        return result;
      } catch (error) {
        const problem = problemOf(error);
        const status = problem?.status ?? 500;
        const code = watched.denial() ?? problem?.body.error.code;
        // A topic that the user may not describe is reported to the user as missing.
        const isDenied = status === 403 || watched.denial() !== null;
        // An interrupted download has still exported some records.
        const outcome = response.headersSent || status >= 500 ? 'unknown' : isDenied ? 'denied' : 'failed';
        host.audit(user, { ...target, resource, changes, needs: outcome === 'denied' ? [] : needs, outcome, error: code });
        throw error;
      }
    },
  };
}

/** The authorizer records only the missing permission, which may concern another resource than the one to be changed. */
function withDenialsRecorded(route: Route): Route {
  return {
    ...route,
    handle: async (call) => {
      const watched = watchDenials(call);
      try {
        return await route.handle(watched.call);
      } catch (error) {
        const denial = watched.denial();
        if (denial !== null) call.host.audit(call.user, rejectedWrite(route, call.name, denial));
        throw error;
      }
    },
  };
}

/** `denial` returns Kafka's error code for the last permission that the returned call was denied. */
function watchDenials(call: Call): { readonly call: Call; readonly denial: () => string | null } {
  let denial: string | null = null;
  const rights = permissionsOf(call.host, call.user, (resource) => (denial = `${resource}_AUTHORIZATION_FAILED`));
  return { call: { ...call, rights }, denial: () => denial };
}
