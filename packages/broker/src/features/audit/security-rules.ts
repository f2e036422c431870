/** Audit rules for ACLs, users, quotas and delegation tokens. Salts, keys and HMACs are never copied. */
import { aclResourceName } from '@jackdaw/base/notation';
import { timingSafeEqual } from 'node:crypto';
import { quotaEntityKey, scramMechanisms, type AclBinding, type MetadataImage } from '@jackdaw/metadata';
import {
  AclOperation,
  AclPattern,
  AclPermission,
  apis,
  ErrorCode,
  userImportOutcomes,
  type AuditChange,
} from '@jackdaw/protocol';
import { nameIn, resourceTypeName } from '../../core/security/audit-log.ts';
import { auditRule, change, detail, hidden, item, type AuditItem, type AuditRule } from './audit-rule.ts';

/** ACL results have no names, so all items share one key and get their results in order. */
const inOrder = '';

const tokenExpiryRule: AuditRule<
  { readonly hmac: Uint8Array },
  { readonly errorCode: number; readonly expiryTimestampMs: number }
> = {
  items({ hmac }, { image, tokens }) {
    const token = [...image().access.tokens.values()].find(({ tokenId }) => {
      const expected = tokens.hmacOf?.(tokenId);
      return expected?.length === hmac.length && timingSafeEqual(expected, hmac);
    });
    const changes = token === undefined ? [] : [detail('owner', token.owner)];
    return [item('delegation-token', token?.tokenId ?? '<unknown>', changes, inOrder)];
  },
  results: ({ errorCode, expiryTimestampMs }) => [
    {
      key: inOrder,
      errorCode,
      actual: (requested) => [{ ...requested, changes: [...requested.changes, detail('expiry timestamp', expiryTimestampMs)] }],
    },
  ],
};

export const securityRules = [
  auditRule(apis.createAcls, {
    *items({ creations }, { image }) {
      for (const { resourcePatternType: patternType, ...creation } of creations) {
        const acl = { ...creation, patternType };
        yield aclItem(acl, { existed: image().access.hasAcl(acl), exists: true });
      }
    },
    results: ({ results }) => results.map(({ errorCode }) => ({ key: inOrder, errorCode })),
  }),
  auditRule(apis.deleteAcls, {
    *items({ filters }) {
      for (const filter of filters) {
        const acl = {
          resourceType: filter.resourceTypeFilter,
          resourceName: filter.resourceNameFilter ?? '<any>',
          patternType: filter.patternTypeFilter,
          principal: filter.principalFilter ?? '<any>',
          host: filter.hostFilter ?? '<any>',
          operation: filter.operation,
          permissionType: filter.permissionType,
        };
        yield aclItem(acl, { existed: true, exists: false });
      }
    },
    results: ({ filterResults }) =>
      filterResults.map(({ errorCode, matchingAcls }) => ({
        key: inOrder,
        errorCode,
        isUnchanged: errorCode === ErrorCode.NONE && matchingAcls.length === 0,
        *actual(filter) {
          if (matchingAcls.length === 0)
            yield { ...filter, changes: [detail('filter without matches', filter.changes[0]?.old ?? null)] };
          for (const { patternType = AclPattern.LITERAL, ...acl } of matchingAcls) {
            yield aclItem({ ...acl, patternType }, { existed: true, exists: false });
          }
        },
      })),
  }),
  auditRule(apis.alterUserScramCredentials, {
    *items({ deletions, upsertions }, { image }) {
      for (const { name, mechanism } of deletions) yield item('user', name, [credentialChange(image(), name, mechanism, null)]);
      for (const { name, mechanism } of upsertions)
        yield item('user', name, [credentialChange(image(), name, mechanism, hidden)]);
    },
    results: ({ results }) => results.map(({ user, errorCode }) => ({ key: user, errorCode })),
  }),
  auditRule(apis.importUsers, {
    *items({ users }, { image }) {
      for (const { name, credentials } of users) {
        const changes = credentials.map(({ mechanism }) => credentialChange(image(), name, mechanism, hidden));
        yield item('user', name, changes);
      }
    },
    *results({ results }) {
      for (const { name, errorCode, outcome } of results) {
        const isUnchanged = outcome === userImportOutcomes.same || outcome === userImportOutcomes.kept;
        yield { key: name, errorCode, isUnchanged, actual: (requested) => (isUnchanged ? [] : [requested]) };
      }
    },
  }),
  auditRule(apis.alterClientQuotas, {
    *items({ entries }, { image }) {
      for (const { entity, ops } of entries) {
        const entityKey = quotaEntityKey(entity);
        const before = image().access.quotas.get(entityKey)?.values;
        const name = entity.map(({ entityType, entityName }) => `${entityType}=${entityName ?? '<default>'}`).join(',');
        const changes = ops.map(({ key, value, remove }) => change(key, before?.get(key) ?? null, remove ? null : value));
        yield item('quota', name, changes, entityKey);
      }
    },
    writesOf: (record) =>
      record.type === 'clientQuota'
        ? { key: quotaEntityKey(record.entity), changes: [detail(record.key, record.remove ? null : record.value)] }
        : null,
    *results({ entries }) {
      for (const { entity, errorCode } of entries) yield { key: quotaEntityKey(entity), errorCode };
    },
  }),
  auditRule(apis.createDelegationToken, {
    items({ renewers }) {
      const changes = renewers.map(({ principalType, principalName }) => detail('renewer', `${principalType}:${principalName}`));
      return [item('delegation-token', '<new>', changes, inOrder)];
    },
    *results({ errorCode, tokenId, principalType, principalName, expiryTimestampMs }) {
      const details = [detail('owner', `${principalType}:${principalName}`), detail('expiry timestamp', expiryTimestampMs)];
      yield { key: inOrder, errorCode, actual: ({ changes }) => [item('delegation-token', tokenId, [...details, ...changes])] };
    },
  }),
  auditRule(apis.renewDelegationToken, tokenExpiryRule),
  auditRule(apis.expireDelegationToken, tokenExpiryRule),
];

/** An ACL is recorded under the resource that it protects, so that it appears in a topic's history. */
function aclItem(acl: AclBinding, { existed, exists }: { readonly existed: boolean; readonly exists: boolean }): AuditItem {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl;
  const text = `${nameIn(AclPermission, permissionType)} ${nameIn(AclOperation, operation)} for ${principal} from ${host}`;
  const resource = aclResourceName(resourceName, patternType === AclPattern.PREFIXED);
  return item(resourceTypeName(resourceType), resource, [change('acl', existed ? text : null, exists ? text : null)], inOrder);
}

function credentialChange(image: MetadataImage, user: string, mechanism: number, after: string | null): AuditChange {
  const before = image.access.users.get(user)?.has(mechanism) === true ? hidden : null;
  return change(`${nameIn(scramMechanisms, mechanism)} password`, before, after);
}
