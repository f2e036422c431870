/**
 * CreateAcls (30) and DeleteAcls (31). Each request is applied atomically.
 *
 * Creating an ACL that already exists succeeds without a change, so retries are safe (`AclControlManager`).
 */

import { limitTable } from '@jackdaw/base';
import {
  AclPattern,
  type CreateAclsRequest,
  type CreateAclsResponseDraft,
  type DeleteAclsRequest,
  type DeleteAclsResponseDraft,
} from '@jackdaw/protocol';
import {
  aclKey,
  invalidAcl,
  invalidAclFilter,
  matchesFilter,
  type AclBinding,
  type AclEntry,
  type AclFilter,
} from '../access/acl.ts';
import type { AccessRecord } from '../access/access-records.ts';
import { supportsCompleteMoves } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

/** A DeleteAcls request applies no further filters after this many comparisons of a filter with an ACL. */
const maxAclComparisons = limitTable.aclComparisons.value;
/**
 * The extra comparisons charged against `maxAclComparisons` when a filter matches an ACL that an earlier filter also matched,
 * because the response lists that ACL again.
 */
const comparisonsPerRepeatedMatch = 40;

const tooManyComparisons = apiError(
  'INVALID_REQUEST',
  `Earlier filters took more than ${maxAclComparisons} comparisons, or overlap too much; send this one in another request.`,
);

export function createAcls(
  image: MetadataImage,
  request: CreateAclsRequest,
  context: ControllerContext,
): OperationResult<CreateAclsResponseDraft> {
  const records: AccessRecord[] = [];
  const created = new Set<string>();
  const mirror = supportsCompleteMoves(image) && image.mirrors.configs.has(request.mirror) ? request.mirror : null;
  const results = request.creations.map(({ resourcePatternType: patternType, ...rest }) => {
    const acl: AclBinding = { ...rest, patternType };
    const invalid = invalidAcl(acl);
    if (invalid !== null) return apiError('INVALID_REQUEST', invalid);
    const key = aclKey(acl);
    if (image.access.hasAcl(acl) || created.has(key)) return noError;
    created.add(key);
    records.push({ type: 'accessControlEntry', id: context.newUuid(), ...acl, mirror });
    return noError;
  });
  return { records, response: { throttleTimeMs: 0, results }, events: [] };
}

export function failedCreateAcls(error: ApiError, { creations }: CreateAclsRequest): CreateAclsResponseDraft {
  return { throttleTimeMs: 0, results: creations.map(() => error) };
}

export function deleteAcls(image: MetadataImage, { filters }: DeleteAclsRequest): OperationResult<DeleteAclsResponseDraft> {
  const removed = new Set<string>();
  const candidatesOf = aclIndex([...image.access.acls.values()]);
  let comparisons = 0;
  const filterResults = filters.map((filter) => {
    const invalid = invalidAclFilter(filter);
    if (invalid !== null) return { ...apiError('INVALID_REQUEST', invalid), matchingAcls: [] };
    if (comparisons > maxAclComparisons) return { ...tooManyComparisons, matchingAcls: [] };
    const candidates = candidatesOf(filter);
    const matching = candidates.filter((acl) => matchesFilter(acl, filter));
    comparisons += candidates.length;
    for (const { id } of matching) {
      if (removed.has(id)) comparisons += comparisonsPerRepeatedMatch;
      removed.add(id);
    }
    return { ...noError, matchingAcls: matching.map(matchingAcl) };
  });
  const records = Array.from(removed, (id): AccessRecord => ({ type: 'removeAccessControlEntry', id }));
  return { records, response: { throttleTimeMs: 0, filterResults }, events: [] };
}

/** Returns a function that narrows the ACLs to those with a filter's principal or resource name, whichever are fewer. */
function aclIndex(all: readonly AclEntry[]): (filter: AclFilter) => readonly AclEntry[] {
  const byPrincipal = Map.groupBy(all, ({ principal }) => principal);
  const byName = Map.groupBy(all, ({ resourceName }) => resourceName);
  return ({ principalFilter, resourceNameFilter, patternTypeFilter }) => {
    const ofPrincipal = principalFilter === null ? all : (byPrincipal.get(principalFilter) ?? []);
    // A MATCH filter cannot use the name index, because it also selects prefixed and wildcard ACLs, whose resource names differ.
    if (resourceNameFilter === null || patternTypeFilter === AclPattern.MATCH) return ofPrincipal;
    const ofName = byName.get(resourceNameFilter) ?? [];
    return ofName.length < ofPrincipal.length ? ofName : ofPrincipal;
  };
}

export function failedDeleteAcls(error: ApiError, { filters }: DeleteAclsRequest): DeleteAclsResponseDraft {
  return { throttleTimeMs: 0, filterResults: filters.map(() => ({ ...error, matchingAcls: [] })) };
}

function matchingAcl({ id: _id, ...acl }: AclEntry): DeleteAclsResponseDraft['filterResults'][number]['matchingAcls'][number] {
  return { ...noError, ...acl };
}
