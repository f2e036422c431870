/**
 * The v3 routes that search, create and delete ACLs. The broker authorizes each request.
 */
import { createAcls, deleteAcls, KafkaError, listAcls, type Acl, type AclFilter } from '@jackdaw/client';
import { expectOnly, expectSingleValues, optionalText, textOf, type Fields } from '@jackdaw/http';
import { AclOperation, AclPattern, AclPermission, AclResource } from '@jackdaw/protocol';
import { knownFields, readFields, readUnusedFields } from '../http/bodies.ts';
import { noContent, type Call, type Route, type RouteResponse } from '../http/call.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { clusterRoute, listInSlices, urlOf } from './resources.ts';

const aclFields = ['resource_type', 'resource_name', 'pattern_type', 'principal', 'host', 'operation', 'permission'];
const anyAcl = { resource_type: 'ANY', pattern_type: 'ANY', operation: 'ANY', permission: 'ANY' };

export const aclRoutes: readonly Route[] = [
  clusterRoute('GET', '/acls', search),
  clusterRoute('POST', '/acls', createOne),
  clusterRoute('POST', '/acls:batch', createBatch),
  clusterRoute('DELETE', '/acls', deleteMatching),
];

async function search(call: Call): Promise<RouteResponse> {
  const filter = filterOf({ ...anyAcl, ...queryOf(call) });
  const acls = await call.withClient((cluster) => listAcls(cluster, filter));
  return listAll(call, acls);
}

async function createOne(call: Call): Promise<RouteResponse> {
  const acl = aclOf(await readFields(call, aclFields));
  await create(call, [acl]);
  call.response.setHeader('location', aclUrl(call, acl));
  return { status: 201, text: '' };
}

async function createBatch(call: Call): Promise<RouteResponse> {
  const { data } = await readFields(call, ['data']);
  if (!Array.isArray(data) || data.length === 0)
    throw new RestError(restCodes.badRequest, 'data must be a non-empty list of ACLs');
  await create(
    call,
    data.map((item: unknown) => aclOf(knownFields(item, aclFields, { what: 'each element of data' }))),
  );
  return noContent;
}

async function create({ withClient }: Call, acls: readonly Acl[]): Promise<void> {
  const errors = (await withClient((cluster) => createAcls(cluster, acls))).map(({ error }) => error);
  const failed = errors.flatMap((error, index) => (error === undefined ? [] : [index]));
  const first = errors.find((error) => error !== undefined);
  if (first === undefined) return;
  if (failed.length === acls.length) throw first;
  const positions = `${failed.slice(0, 20).join(', ')}${failed.length > 20 ? ' and more' : ''}`;
  const summary = `${acls.length - failed.length} of ${acls.length} ACLs were created, but not those at index ${positions}`;
  throw new KafkaError(first.code, `${summary}: ${first.message}`);
}

/**
 * Deletes the ACLs that match the query parameters. The four enum parameters are required here, so that a request without
 * parameters cannot delete every ACL.
 */
async function deleteMatching(call: Call): Promise<RouteResponse> {
  // Reject body fields and empty parameters, which would both widen the deletion: a filter in the body would be ignored, and an
  // empty parameter, as from an unset variable in a script, would match everything.
  expectOnly(await readUnusedFields(call), []);
  const [empty] = [...call.query].find(([, value]) => value === '') ?? [];
  if (empty !== undefined)
    throw new RestError(restCodes.badRequest, `${empty.slice(0, 40)} is empty; omit it to match everything`);
  const filter = filterOf(queryOf(call));
  return listAll(call, await call.withClient((cluster) => deleteAcls(cluster, [filter])));
}

/** Rejects unknown parameters, because a misspelled one would widen the filter. An empty parameter matches everything. */
function queryOf({ query }: Call): Fields {
  expectOnly(Object.fromEntries(query), aclFields);
  expectSingleValues(query, aclFields);
  return Object.fromEntries([...query].filter(([, value]) => value !== ''));
}

function filterOf(fields: Fields): AclFilter {
  const [resourceName, principal, host] = ['resource_name', 'principal', 'host'].map((name) => optionalText(fields, name));
  return {
    ...enumsOf(fields, ['UNKNOWN']),
    ...(resourceName !== undefined && { resourceName }),
    ...(principal !== undefined && { principal }),
    ...(host !== undefined && { host }),
  };
}

function aclOf(fields: Fields): Acl {
  return {
    ...enumsOf(fields, ['UNKNOWN', 'ANY', 'MATCH']),
    resourceName: textOf(fields, 'resource_name'),
    principal: textOf(fields, 'principal'),
    host: textOf(fields, 'host'),
  };
}

function enumsOf(fields: Fields, excluded: readonly string[]): Omit<Acl, 'resourceName' | 'principal' | 'host'> {
  const enumOf = <Name extends string>(field: string, codes: Readonly<Record<Name, number>>): Name => {
    const names = (Object.keys(codes) as Name[]).filter((name) => !excluded.includes(name));
    const given = optionalText(fields, field);
    const found = names.find((name) => name === given?.toUpperCase());
    if (found !== undefined) return found;
    throw new RestError(restCodes.badRequest, `${field} is ${given?.slice(0, 40) ?? 'missing'}; use one of ${names.join(', ')}`);
  };
  return {
    resourceType: enumOf('resource_type', AclResource),
    patternType: enumOf('pattern_type', AclPattern),
    operation: enumOf('operation', AclOperation),
    permission: enumOf('permission', AclPermission),
  };
}

function listAll(call: Call, acls: readonly Acl[]): Promise<RouteResponse> {
  const rowOf = (acl: Acl): object => ({
    kind: 'KafkaAcl',
    metadata: { self: aclUrl(call, acl) },
    cluster_id: call.host.clusterId(),
    ...restFieldsOf(acl),
  });
  return listInSlices(call, 'KafkaAcl', { items: acls, rowOf });
}

function aclUrl(call: Call, acl: Acl): string {
  return urlOf(call, `/acls?${new URLSearchParams(restFieldsOf(acl)).toString()}`);
}

function restFieldsOf({
  resourceType,
  resourceName,
  patternType,
  principal,
  host,
  operation,
  permission,
}: Acl): Record<string, string> {
  return {
    resource_type: resourceType,
    resource_name: resourceName,
    pattern_type: patternType,
    principal,
    host,
    operation,
    permission,
  };
}
