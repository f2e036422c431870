/**
 * Routes for ACLs, users and quotas. Enum values use the CLI's lowercase spelling.
 */
import { maxOf } from '@jackdaw/base';
import {
  alterQuotas,
  checkAcl,
  checkNewUserName,
  createAcls,
  createUser,
  deleteAcls,
  deleteUser,
  fetchAclObstacle,
  fetchGroupAclWarning,
  listAcls,
  listQuotas,
  listUsers,
  scramMechanismNames,
  setPassword,
  type Acl,
  type QuotaEntity,
} from '@jackdaw/client';
import { AclOperation, AclResource, type AclOperationName, type AclResourceName } from '@jackdaw/protocol';
import { ApiError, badRequest, type Fields, fieldsOf, notFound, optionalText, secretOf, textOf, writeJson } from '@jackdaw/http';
import type { AclRow, DeletedUser, QuotaRow, SavedUser, UserRow } from '../contract.ts';
import { orUnknown } from '../groups/group-progress.ts';
import { responseSent, type Call, type Route } from '../http/call.ts';
import { expectSuccess } from './topics.ts';

/** The SCRAM iteration count for new passwords. */
const iterations = 8_192;

const aclFields = ['principal', 'host', 'operation', 'permission', 'resourceType', 'resourceName', 'patternType'];

export const accessRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/acls',
    handle: async ({ withClient }) => {
      const acls = await withClient((cluster) => listAcls(cluster));
      const warning = await withClient((cluster) => fetchGroupAclWarning(cluster, acls));
      return { acls: acls.map(rowOfAcl), ...(warning !== null && { warning }) };
    },
  },
  {
    method: 'POST',
    path: '/acls',
    fields: aclFields,
    handle: async ({ withClient, body }) => {
      const acl = aclOf(fieldsOf(body));
      const mistake = checkAcl(acl);
      if (mistake !== null) throw badRequest(`${mistake.problem}; ${mistake.remedy}`);
      const obstacle = await withClient((cluster) => fetchAclObstacle(cluster, [acl]));
      if (obstacle !== null) throw badRequest(`${obstacle}. To prepare this ACL, use \`jackdaw acl\` with --for-later`);
      expectSuccess(await withClient((cluster) => createAcls(cluster, [acl])));
      return rowOfAcl(acl);
    },
  },
  {
    method: 'DELETE',
    path: '/acls',
    fields: aclFields,
    handle: async ({ withClient, body }) => {
      const acls = await withClient((cluster) => deleteAcls(cluster, [aclOf(fieldsOf(body))]));
      if (acls.length === 0) throw notFound('no matching ACL was found; nothing was deleted');
      return { acls: acls.map(rowOfAcl) };
    },
  },
  {
    method: 'GET',
    path: '/users',
    handle: async ({ withClient }) => {
      const users = await withClient((cluster) => listUsers(cluster));
      return { users: users.map(({ name, mechanisms }): UserRow => ({ name, mechanisms: Object.keys(mechanisms) })) };
    },
  },
  { method: 'POST', path: '/users', fields: ['name', 'password', 'mechanism', 'isNew'], handle: saveUser },
  { method: 'POST', path: '/users/password', fields: ['name', 'password'], handle: changePassword },
  {
    method: 'DELETE',
    path: '/users',
    fields: ['name', 'mechanisms'],
    handle: async ({ withClient, body }): Promise<DeletedUser> => {
      const name = textOf(fieldsOf(body), 'name');
      return await withClient(async (cluster) => {
        const [user] = await listUsers(cluster, [name]);
        if (user === undefined) throw notFound(`user ${name} not found`);
        // List the ACLs first, because users who delete themselves can send no further request.
        const acls = await orUnknown(listAcls(cluster.probing(), { principal: `User:${name}` }));
        expectSuccess([await deleteUser(cluster, user)]);
        return { name, remainingAcls: acls?.length ?? null };
      });
    },
  },
  {
    method: 'GET',
    path: '/quotas',
    handle: async ({ withClient }) => {
      const quotas = await withClient((cluster) => listQuotas(cluster));
      return { quotas: quotas.map(({ entity, values }) => ({ entity, quotas: values })) };
    },
  },
  {
    method: 'POST',
    path: '/quotas',
    fields: ['entity', 'quotas'],
    handle: async ({ withClient, body }) => {
      const fields = fieldsOf(body);
      const entity = entityOf(fields);
      const values = valuesOf(fieldsOf(fields['quotas'], 'quotas'));
      expectSuccess([await withClient((cluster) => alterQuotas(cluster, entity, values))]);
      return { entity, quotas: values };
    },
  },
  {
    method: 'DELETE',
    path: '/quotas',
    fields: ['entity', 'quotas'],
    handle: async ({ withClient, body }) => {
      const fields = fieldsOf(body);
      const entity = entityOf(fields);
      const shown = fields['quotas'] === undefined ? null : fieldsOf(fields['quotas'], 'quotas');
      await withClient(async (cluster) => {
        const found = (await listQuotas(cluster)).find((one) => isSameEntity(one.entity, entity));
        if (found === undefined) throw notFound('no quota was found for this entity; nothing was deleted');
        if (shown !== null && Object.entries(found.values).some(([key, value]) => shown[key] !== value)) {
          const message = `the quotas of this entity are now ${JSON.stringify(found.values)}; nothing was deleted`;
          throw new ApiError(409, 'QUOTA_CHANGED', message);
        }
        expectSuccess([
          await alterQuotas(cluster, entity, Object.fromEntries(Object.keys(found.values).map((key) => [key, null]))),
        ]);
      });
      return { entity };
    },
  },
];

async function saveUser({ host, rights, withClient, body }: Call): Promise<SavedUser> {
  rights.expectOnCluster('ALTER');
  const fields = fieldsOf(body);
  const [name, password] = [textOf(fields, 'name'), secretOf(fields, 'password')];
  const { isNew = false } = fields;
  if (typeof isNew !== 'boolean') throw badRequest('isNew must be true or false');
  const requested = optionalText(fields, 'mechanism') ?? (isNew ? null : 'SCRAM-SHA-512');
  const mechanisms = scramMechanismNames.filter((one) => one === (requested ?? one));
  if (mechanisms.length === 0)
    throw badRequest(`unsupported mechanism ${requested}; supported mechanisms are ${scramMechanismNames.join(' and ')}`);
  const mistake = host.cluster().access.users.has(name) ? null : checkNewUserName(name);
  if (mistake !== null) throw badRequest(`${mistake.problem}; ${mistake.remedy}`);
  await withClient((cluster) => (isNew ? createUser : setPassword)(cluster, name, { password, mechanisms, iterations }));
  const accepted = host.acceptedMechanisms();
  if (mechanisms.some((mechanism) => accepted.has(mechanism))) return { name, mechanisms };
  const problem = `${name} cannot log in with this password yet, because no listener accepts ${mechanisms.join(' or ')}`;
  return { name, mechanisms, warning: `${problem}; see sasl.enabled.mechanisms` };
}

/**
 * Changes the password for all of the user's mechanisms, so that the old one stops working. As in Kafka, this requires ALTER on
 * the cluster even for the caller's own password.
 */
async function changePassword({ rights, withClient, clients, user: caller, body, request, response }: Call): Promise<symbol> {
  rights.expectOnCluster('ALTER');
  const fields = fieldsOf(body);
  const [name, password] = [textOf(fields, 'name'), secretOf(fields, 'password')];
  const [user] = await withClient((cluster) => listUsers(cluster, [name]));
  if (user === undefined) {
    throw notFound(
      `${name.slice(0, 100)} is not a SCRAM user; add the user, or change a PLAIN password in the listener's JAAS config`,
    );
  }
  const mechanisms = scramMechanismNames.filter((mechanism) => mechanism in user.mechanisms);
  // Never lower the iteration count, because that would make the password easier to brute-force.
  const given = { password, mechanisms, iterations: maxOf(Object.values(user.mechanisms), iterations) };
  // If users change their own password, updating the first SCRAM mechanism ends their session and aborts this request's scope. So
  // use a client outside that scope and write the response directly, so that the second mechanism is updated too.
  await clients.with(caller, (cluster) => setPassword(cluster, name, given));
  writeJson(request, response, { status: 200, body: { name, mechanisms } satisfies UserRow });
  return responseSent;
}

/** `DESCRIBE_CONFIGS` → `describe-configs` */
function kebabCaseOf(name: string): string {
  return name.toLowerCase().replaceAll('_', '-');
}

function rowOfAcl(acl: Acl): AclRow {
  return {
    principal: acl.principal,
    host: acl.host,
    operation: kebabCaseOf(acl.operation),
    resourceType: kebabCaseOf(acl.resourceType),
    permission: acl.permission === 'DENY' ? 'deny' : 'allow',
    resourceName: acl.resourceName,
    patternType: acl.patternType === 'PREFIXED' ? 'prefixed' : 'literal',
  };
}

function aclOf(fields: Fields): Acl {
  const permission = choiceOf(fields, 'permission', { allow: 'ALLOW', deny: 'DENY' } as const);
  const patternType = choiceOf(fields, 'patternType', { literal: 'LITERAL', prefixed: 'PREFIXED' } as const);
  const operation = choiceOf(fields, 'operation', choicesFor<AclOperationName>(AclOperation));
  const resourceType = choiceOf(fields, 'resourceType', choicesFor<AclResourceName>(AclResource));
  const [principal, host, resourceName] = [textOf(fields, 'principal'), textOf(fields, 'host'), textOf(fields, 'resourceName')];
  return { principal, host, operation, permission, resourceType, resourceName, patternType };
}

/** Maps lowercase names to enum names, excluding ANY and UNKNOWN, which are not valid in an ACL binding. */
function choicesFor<Name extends string>(names: Readonly<Record<Name, number>>): Readonly<Record<string, Name>> {
  const definite = (Object.keys(names) as Name[]).filter((name) => name !== 'ANY' && name !== 'UNKNOWN');
  return Object.fromEntries(definite.map((name) => [kebabCaseOf(name), name]));
}

function choiceOf<Value>(fields: Fields, name: string, choices: Readonly<Record<string, Value>>): Value {
  const text = textOf(fields, name);
  const value = Object.hasOwn(choices, text) ? choices[text] : undefined;
  if (value === undefined)
    throw badRequest(`${name} is ${text.slice(0, 40)}; it must be one of ${Object.keys(choices).join(', ')}`);
  return value;
}

const entityTypes = ['user', 'client-id', 'ip'] as const;

function entityOf(fields: Fields): QuotaEntity {
  const entity = fieldsOf(fields['entity'], 'entity');
  const entries = Object.entries(entity);
  const isValid = entries.every(([type, name]) => {
    return entityTypes.some((one) => one === type) && (name === null || (typeof name === 'string' && name !== ''));
  });
  if (isValid && entries.length > 0) return entity;
  throw badRequest(`entity must map one or more of ${entityTypes.join(', ')} to a name, or to null for the default entity`);
}

function valuesOf(quotas: Fields): Record<string, number> {
  const entries = Object.entries(quotas).map(([key, value]): [string, number] => {
    if (typeof value === 'number' && value > 0) return [key, value];
    throw badRequest(`quotas.${key} is ${JSON.stringify(value)}; it must be a number above 0`);
  });
  if (entries.length === 0) throw badRequest('quotas is empty; specify at least one, such as {"producer_byte_rate": 1048576}');
  return Object.fromEntries(entries);
}

function isSameEntity(a: QuotaRow['entity'] | QuotaEntity, b: QuotaEntity): boolean {
  return entityTypes.every((type) => a[type] === b[type]);
}
