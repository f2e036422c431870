/** Detects that `Group:` ACLs are not enforced, or can be escaped. The cluster stores them anyway, so they can be prepared. */
import { groupPrincipalPrefix, unknownGroups, type AccessDelta, type MetadataImage } from '@jackdaw/metadata';
import { AclPermission } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import { ListenerSettings } from './listener-settings.ts';
import { groupsClaimKey, groupsClaimOf, hasProvider } from './sasl-settings.ts';

/** Returns null if this broker takes groups from tokens. */
export function groupAclWarning({ view, listeners }: BrokerConfig): string | null {
  const hasClaim = listeners.some(
    ({ name, protocol }) => protocol.startsWith('SASL') && groupsClaimOf(new ListenerSettings(view, name)) !== undefined,
  );
  return hasClaim ? null : `Group: ACLs have no effect until ${groupsClaimKey} is set for a listener with OAUTHBEARER`;
}

/** Returns null unless a provider's tokens have groups on one listener, and another listener ignores those groups. */
export function groupDenyWarning({ view, listeners }: BrokerConfig): string | null {
  const withTokens = listeners
    .filter(({ protocol }) => protocol.startsWith('SASL'))
    .map(({ name }) => new ListenerSettings(view, name))
    .filter(hasProvider)
    .map((settings) => settings.forMechanism('OAUTHBEARER'));
  const issuerOf = (settings: ListenerSettings): string | null => settings.string('sasl.oauthbearer.expected.issuer');
  const withGroups = withTokens.filter((settings) => groupsClaimOf(settings) !== undefined);
  const remedies = withTokens.flatMap((settings) => {
    const peer = withGroups.find((other) => issuerOf(other) === issuerOf(settings));
    return peer === undefined || withGroups.includes(settings)
      ? []
      : [`${settings.nameOf(groupsClaimKey)}=${groupsClaimOf(peer)}`];
  });
  if (remedies.length === 0) return null;
  const remedy = [...new Set(remedies)].join(' and ');
  return `a DENY for a group does not stop its members on a listener that ignores the groups claim; set ${remedy}`;
}

/** Whether a delegation token, which has no groups, could let a user with these groups bypass a DENY. */
export function mayBypassGroupDeny(groups: readonly string[], { access }: MetadataImage): boolean {
  if (groups.length === 0) return false;
  if (!groups.every((group) => group.endsWith(unknownGroups))) return true;
  return [...access.acls.values()].some(
    ({ principal, permissionType }) => permissionType === AclPermission.DENY && principal.startsWith(groupPrincipalPrefix),
  );
}

/** Checks committed ACLs, which covers those from Kafka's tools and from mirrors, neither of which can show a warning. */
export function warnAboutGroupAcls({ acls }: AccessDelta, config: BrokerConfig, log: Notices): void {
  const ofGroups = [...acls.values()].filter((acl) => acl?.principal.startsWith(groupPrincipalPrefix) === true);
  if (ofGroups.length === 0 || config.listeners.length === 0) return;
  const hasDenial = ofGroups.some((acl) => acl?.permissionType === AclPermission.DENY);
  const warning = groupAclWarning(config) ?? (hasDenial ? groupDenyWarning(config) : null);
  if (warning !== null) log.warnRateLimited({}, warning);
}
