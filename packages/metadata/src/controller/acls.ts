/**
 * CreateAcls (30) and DeleteAcls (31). Each request is applied atomically.
 *
 * Creating an ACL that already exists succeeds without a change, so retries are safe (`AclControlManager`).
 */

import type { CreateAclsRequest, CreateAclsResponseDraft, DeleteAclsRequest, DeleteAclsResponseDraft } from '@jackdaw/protocol';
import { aclKey, invalidAcl, invalidAclFilter, matchesFilter, type AclBinding, type AclEntry } from '../access/acl.ts';
import type { AccessRecord } from '../access/access-records.ts';
import type { MetadataImage } from '../image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

export function createAcls(
  image: MetadataImage,
  { creations }: CreateAclsRequest,
  context: ControllerContext,
): OperationResult<CreateAclsResponseDraft> {
  const records: AccessRecord[] = [];
  const created = new Set<string>();
  const results = creations.map(({ resourcePatternType: patternType, ...rest }) => {
    const acl: AclBinding = { ...rest, patternType };
    const invalid = invalidAcl(acl);
    if (invalid !== null) return apiError('INVALID_REQUEST', invalid);
    const key = aclKey(acl);
    if (image.access.hasAcl(acl) || created.has(key)) return noError;
    created.add(key);
    records.push({ type: 'accessControlEntry', id: context.newUuid(), ...acl });
    return noError;
  });
  return { records, response: { throttleTimeMs: 0, results }, events: [] };
}

export function failedCreateAcls(error: ApiError, { creations }: CreateAclsRequest): CreateAclsResponseDraft {
  return { throttleTimeMs: 0, results: creations.map(() => error) };
}

export function deleteAcls(image: MetadataImage, { filters }: DeleteAclsRequest): OperationResult<DeleteAclsResponseDraft> {
  const removed = new Set<string>();
  const filterResults = filters.map((filter) => {
    const invalid = invalidAclFilter(filter);
    if (invalid !== null) return { ...apiError('INVALID_REQUEST', invalid), matchingAcls: [] };
    const matching = [...image.access.acls.values()].filter((acl) => matchesFilter(acl, filter));
    for (const { id } of matching) removed.add(id);
    return { ...noError, matchingAcls: matching.map(matchingAcl) };
  });
  const records = Array.from(removed, (id): AccessRecord => ({ type: 'removeAccessControlEntry', id }));
  return { records, response: { throttleTimeMs: 0, filterResults }, events: [] };
}

export function failedDeleteAcls(error: ApiError, { filters }: DeleteAclsRequest): DeleteAclsResponseDraft {
  return { throttleTimeMs: 0, filterResults: filters.map(() => ({ ...error, matchingAcls: [] })) };
}

function matchingAcl({ id: _id, ...acl }: AclEntry): DeleteAclsResponseDraft['filterResults'][number]['matchingAcls'][number] {
  return { ...noError, ...acl };
}
