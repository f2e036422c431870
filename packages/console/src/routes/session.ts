/**
 * Routes for logging in and out, and for reading the current user and their permissions.
 */
import { ApiError, fieldsOf, secretOf, textOf } from '@jackdaw/http';
import type { Session } from '../contract.ts';
import type { ConsoleUser } from '../host.ts';
import { addressOf } from '../http/sessions.ts';
import type { Call, Route } from '../http/call.ts';
import { permissionsOf } from '../permissions.ts';
import { auditLogin } from '../audit.ts';

export const sessionRoutes: readonly Route[] = [
  { method: 'GET', path: '/session', isOpen: true, handle: async (call) => sessionOf(call, await call.sessions.userOf(call)) },
  {
    method: 'POST',
    path: '/session',
    fields: ['user', 'password'],
    isOpen: true,
    handle: async (call) => {
      const { host, sessions, request } = call;
      const fields = fieldsOf(call.body);
      const login = { user: textOf(fields, 'user'), password: secretOf(fields, 'password'), address: addressOf(request) };
      let user: ConsoleUser | null;
      let changes: number;
      do {
        changes = sessions.passwordChanges;
        user = await host.logIn(login);
      } while (user !== null && changes !== sessions.passwordChanges);
      if (user === null) throw new ApiError(401, 'SASL_AUTHENTICATION_FAILED', 'Invalid username or password.');
      sessions.begin(call, user, null);
      auditLogin(host, 'Login', { ...user, method: 'password' });
      return sessionOf(call, user);
    },
  },
  {
    method: 'DELETE',
    path: '/session',
    isOpen: true,
    handle: async (call) => {
      const user = await call.sessions.end(call);
      if (user !== null) auditLogin(call.host, 'Logout', user);
      return sessionOf(call, null);
    },
  },
];

function sessionOf({ host, sessions, request }: Call, user: ConsoleUser | null): Session {
  const rights = user === null ? null : permissionsOf(host, user);
  return {
    isLoginRequired: host.hasUsers,
    isKnownEverywhere: user !== null && sessions.isKnownEverywhere(request),
    principal: user === null ? null : `${user.principal.type}:${user.principal.name}`,
    groups: user?.principal.groups ?? [],
    hasToken: user?.expiresMs !== undefined,
    hasSingleSignOn: host.identityProvider !== null,
    clusterId: host.clusterId(),
    nodeId: host.nodeId,
    version: host.version,
    isReadOnly: host.settings.isReadOnly,
    command: host.settings.command,
    devOptions: host.settings.devOptions,
    hasSchemas: host.schemas !== null,
    rights: {
      describeCluster: rights?.onCluster('DESCRIBE') ?? false,
      alterCluster: rights?.onCluster('ALTER') ?? false,
      createTopics: rights !== null && (rights.onCluster('CREATE') || rights.onSome('TOPIC', 'CREATE')),
      describeConfigs: rights?.onCluster('DESCRIBE_CONFIGS') ?? false,
      alterConfigs: rights?.onCluster('ALTER_CONFIGS') ?? false,
    },
  };
}
