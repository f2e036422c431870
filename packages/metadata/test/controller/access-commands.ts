/**
 * Controller script commands for users, ACLs, delegation tokens and quotas. Each builds one request from its arguments.
 */
import { AclOperation, AclPattern, AclPermission, AclResource, ApiKey } from '@jackdaw/protocol';
import { testHmac } from '../fixtures.ts';

interface Arguments {
  readonly words: readonly string[];
  readonly named: ReadonlyMap<string, string>;
}

interface ScriptRequest {
  readonly apiKey: number;
  readonly body: unknown;
}

const codeOf = (values: Readonly<Record<string, number>>, name: string | undefined, otherwise: number): number =>
  name === undefined ? otherwise : (values[name.toUpperCase()] ?? 99);

/** `allow alice read topic:orders [from=host] [prefixed]`, or `deny …`; several are separated by `and`. */
function create(permission: 'ALLOW' | 'DENY'): (args: Arguments) => ScriptRequest {
  return ({ words, named }) => {
    const creations = sections(words).map(([user = '', operation, resource = '', pattern]) => {
      const [type, resourceName = ''] = resource.split(':');
      return {
        resourceType: codeOf(AclResource, type, 0),
        resourceName,
        resourcePatternType: codeOf(AclPattern, pattern, AclPattern.LITERAL),
        principal: user.includes('!') ? user.slice(1) : `User:${user}`,
        host: named.get('from') ?? '*',
        operation: codeOf(AclOperation, operation, 0),
        permissionType: AclPermission[permission],
      };
    });
    return { apiKey: ApiKey.CreateAcls, body: { creations } };
  };
}

/** `forget [user=] [topic=] [operation=] [pattern=]` */
function forget({ named }: Arguments): ScriptRequest {
  const user = named.get('user');
  const filter = {
    resourceTypeFilter: named.has('topic') ? AclResource.TOPIC : AclResource.ANY,
    resourceNameFilter: named.get('topic') ?? null,
    patternTypeFilter: codeOf(AclPattern, named.get('pattern'), AclPattern.ANY),
    principalFilter: user === undefined ? null : `User:${user}`,
    hostFilter: null,
    operation: codeOf(AclOperation, named.get('operation'), AclOperation.ANY),
    permissionType: AclPermission.ANY,
  };
  return { apiKey: ApiKey.DeleteAcls, body: { filters: [filter] } };
}

/** `password alice [mechanism=1] [iterations=4096]`, and `no-password alice`; several users at once. */
function password({ words, named }: Arguments): ScriptRequest {
  const upsertions = words.map((name) => ({
    name: name === "''" ? '' : name,
    mechanism: Number(named.get('mechanism') ?? 1),
    iterations: Number(named.get('iterations') ?? 4_096),
    salt: Uint8Array.of(1),
    saltedPassword: Uint8Array.of(2),
  }));
  return { apiKey: ApiKey.AlterUserScramCredentials, body: { deletions: [], upsertions } };
}

function noPassword({ words, named }: Arguments): ScriptRequest {
  const deletions = words.map((name) => ({ name, mechanism: Number(named.get('mechanism') ?? 1) }));
  return { apiKey: ApiKey.AlterUserScramCredentials, body: { deletions, upsertions: [] } };
}

/** `token [owner=] [lifetime=] [renewers …]`, `renew-token T1 [for=]`, `expire-token T1 [after=]` */
function token({ words, named }: Arguments): ScriptRequest {
  const body = {
    ownerPrincipalType: 'User',
    ownerPrincipalName: named.get('owner') ?? null,
    renewers: words.map((word) => {
      const [principalType, principalName] = word.includes(':') ? word.split(':') : ['User', word];
      return { principalType, principalName };
    }),
    maxLifetimeMs: Number(named.get('lifetime') ?? -1),
  };
  return { apiKey: ApiKey.CreateDelegationToken, body };
}

function renewToken({ words: [id = ''], named }: Arguments): ScriptRequest {
  return { apiKey: ApiKey.RenewDelegationToken, body: { hmac: testHmac(id), renewPeriodMs: Number(named.get('for') ?? -1) } };
}

function expireToken({ words: [id = ''], named }: Arguments): ScriptRequest {
  const expiryTimePeriodMs = Number(named.get('after') ?? -1);
  return { apiKey: ApiKey.ExpireDelegationToken, body: { hmac: testHmac(id), expiryTimePeriodMs } };
}

/** `quota user:alice,client-id:app producer_byte_rate=100 !consumer_byte_rate`; `user` alone is the default of all users. */
function quota({ words, named }: Arguments): ScriptRequest {
  const entries = sections(words).map(([parts = '', ...rest]) => {
    const entity = parts.split(',').map((part) => {
      const [entityType = '', entityName = null] = part.split(':');
      return { entityType, entityName };
    });
    const set = [...named].map(([key, value]) => ({ key, value: Number(value), remove: false }));
    const removed = rest.filter((word) => word.startsWith('!')).map((word) => ({ key: word.slice(1), value: 0, remove: true }));
    return { entity, ops: [...set, ...removed] };
  });
  return { apiKey: ApiKey.AlterClientQuotas, body: { entries, validateOnly: words.includes('validate-only') } };
}

function sections(words: readonly string[]): string[][] {
  const all: string[][] = [[]];
  for (const word of words) {
    if (word === 'and') all.push([]);
    else all.at(-1)?.push(word);
  }
  return all;
}

export const accessCommands: ReadonlyMap<string, (args: Arguments) => ScriptRequest> = new Map([
  ['allow', create('ALLOW')],
  ['deny', create('DENY')],
  ['forget', forget],
  ['password', password],
  ['no-password', noPassword],
  ['token', token],
  ['renew-token', renewToken],
  ['expire-token', expireToken],
  ['quota', quota],
]);
