/** Writes the cluster's ACLs and quotas as the items of a file. */
import { isDeepStrictEqual } from 'node:util';
import { Document } from 'yaml';
import { quotaTypes } from '@jackdaw/base/notation';
import { listAcls, listQuotas, quotaEntityText, type Acl, type Cluster, type QuotaEntityType } from '@jackdaw/client';
import { toKebabCase } from '../access/acl-args.ts';
import { allAcls } from '../access/authorizer-settings.ts';
import { aclShape, keyOfResource } from './acl-format.ts';
import type { LeaveOut } from './export-topics.ts';
import { idOf } from './plan-acls.ts';
import { defaultsKeys, quotaShape, quotaText } from './quota-format.ts';
import { typedValue, type Shape } from './shapes.ts';

/** Returns one item for the operations that a principal is allowed, or denied, on a resource from a host. */
export async function exportAcls(cluster: Cluster, leaveOut: LeaveOut): Promise<object[]> {
  const acls = (await listAcls(cluster, {}, allAcls)).toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  return [...Map.groupBy(acls, (acl) => idOf({ ...acl, operation: 'ALL' })).values()].flatMap((group) => {
    const ids = group.map(idOf);
    const isFaithful = (item: object): boolean =>
      isDeepStrictEqual(
        readBack(aclShape, item)?.map(({ acl }) => idOf(acl)),
        ids,
      );
    const item = [aclItem(group, false), aclItem(group, true)].find(isFaithful);
    if (item === undefined) leaveOut(`ACLs that a file cannot express: ${ids.join(', ')}`);
    return item ?? [];
  });
}

function aclItem(group: readonly Acl[], isVerbatim: boolean): object {
  const [{ principal, permission, resourceType, resourceName, patternType, host }] = group as [Acl];
  const pattern = patternType === 'PREFIXED' && !isVerbatim ? `${resourceName}*` : resourceName;
  return {
    principal,
    [toKebabCase(permission)]: group.map(({ operation }) => toKebabCase(operation)),
    [keyOfResource(resourceType)]: resourceType === 'CLUSTER' ? true : pattern,
    ...(host !== '*' && { host }),
    ...(isVerbatim && { verbatim: toKebabCase(patternType) }),
  };
}

export async function exportQuotas(cluster: Cluster, leaveOut: LeaveOut): Promise<object[]> {
  const quotas = (await listQuotas(cluster)).toSorted((a, b) => (quotaEntityText(a.entity) < quotaEntityText(b.entity) ? -1 : 1));
  return quotas.flatMap(({ entity, values }) => {
    const names = Object.entries(entity).map(([type, name]) =>
      name === null ? [defaultsKeys[type as QuotaEntityType], true] : [type, name],
    );
    const limits = quotaTypes.flatMap(({ word, key }) => {
      const text = quotaText(key, values[key]);
      return text === null ? [] : [[word, typedValue(text)]];
    });
    const item = Object.fromEntries([...names, ...limits]) as object;
    const read = readBack(quotaShape, item);
    if (isDeepStrictEqual([read?.entity, read?.values], [entity, values])) return [item];
    leaveOut(`the quota of ${quotaEntityText(entity)}, which a file cannot express`);
    return [];
  });
}

/** Returns what `jackdaw apply` would read from the item, or undefined if it would reject it. */
function readBack<T>(shape: Shape<T>, item: object): T | undefined {
  const at = { file: '', line: 0 };
  return shape.read(new Document(item).contents, { source: { locate: () => at, problems: [] }, key: '', at });
}
