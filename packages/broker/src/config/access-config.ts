/**
 * Reads and validates the authorization configs: the authorizer class and the super users.
 *
 * An unknown authorizer class prevents startup, because ignoring it would leave the cluster unprotected.
 */
import { superUsersOf, type AuthorizerSettings, type ConfigView } from '@jackdaw/metadata';
import type { Complaints } from './complaints.ts';
import { perAddressLimits } from './per-address-limits.ts';

const classKey = 'authorizer.class.name';
const superUsersKey = 'super.users';
const openKey = 'allow.everyone.if.no.acl.found';

/** Kafka's standard authorizer, and its older class names, which had the same rules. */
const standardClasses: ReadonlySet<string> = new Set([
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
  'kafka.security.auth.SimpleAclAuthorizer',
]);

/** Returns null if no authorizer is configured, in which case all operations are allowed. */
export function authorizerSettingsOf(view: ConfigView): AuthorizerSettings | null {
  if ((view.string(classKey) ?? '').trim() === '') return null;
  return { superUsers: new Set(superUsersOf(view.string(superUsersKey))), allowsWithoutAcl: view.boolean(openKey) };
}

export function checkAccess(view: ConfigView, complaints: Complaints): void {
  const overridesKey = 'max.connections.per.ip.overrides';
  if (perAddressLimits(view.string(overridesKey) ?? '') === null)
    complaints.error(overridesKey, 'write addresses with their numbers, as 10.0.0.1:100,10.0.0.2:200; names are not looked up');
  const className = (view.string(classKey) ?? '').trim();
  if (className !== '' && !isStandard(className)) {
    complaints.error(classKey, 'only StandardAuthorizer is known, which goes by access control lists (docs/security.md)');
  }
  for (const principal of superUsersOf(view.string(superUsersKey))) {
    if (/^[^:]+:./.test(principal)) continue;
    const meant = principal.includes(',') ? 'super users are separated by semicolons' : `write User:${principal}`;
    complaints.error(superUsersKey, `${principal} is no principal: ${meant}`);
  }
}

/** Warns about common mistakes, such as enabling an authorizer that denies everyone. */
export function warnOfAccess(view: ConfigView, complaints: Complaints): void {
  const settings = authorizerSettingsOf(view);
  if (settings === null) {
    if (view.isSet(superUsersKey)) complaints.warn(`${superUsersKey} has no effect without ${classKey}=StandardAuthorizer`);
    return;
  }
  if (settings.superUsers.size > 0 || settings.allowsWithoutAcl) return;
  complaints.warn(
    `${classKey} is set without ${superUsersKey}: until there are access control lists nobody may do anything, not even ` +
      `create them. Set ${superUsersKey}=User:<name> of an administrator, or ${openKey}=true for the time until there are`,
  );
}

function isStandard(className: string): boolean {
  return standardClasses.has(className) || className.toLowerCase() === 'standardauthorizer';
}
