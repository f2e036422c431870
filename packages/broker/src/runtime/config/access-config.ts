/**
 * Reads and validates the authorization configs: the authorizer class and the super users.
 *
 * An unknown authorizer class prevents startup, because ignoring it would leave the cluster unprotected.
 */
import { superUsersOf, type AuthorizerSettings, type ConfigView } from '@jackdaw/metadata';
import type { ConfigDiagnostics } from './diagnostics.ts';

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

export function checkAccess(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const className = (view.string(classKey) ?? '').trim();
  if (className !== '' && !isStandard(className)) {
    diagnostics.error(classKey, 'only the ACL-based StandardAuthorizer is supported (docs/operate/security.md)');
  }
  for (const principal of superUsersOf(view.string(superUsersKey))) {
    if (/^[^:]+:./.test(principal)) continue;
    const meant = principal.includes(',') ? 'separate super users with semicolons' : `use User:${principal}`;
    diagnostics.error(superUsersKey, `${principal} is not a valid principal: ${meant}`);
  }
}

/** Warns about common mistakes, such as enabling an authorizer that denies everyone. */
export function warnAboutAccess(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const settings = authorizerSettingsOf(view);
  if (settings === null) {
    if (view.isSet(superUsersKey)) diagnostics.warn(`${superUsersKey} has no effect without ${classKey}=StandardAuthorizer`);
    return;
  }
  if (settings.superUsers.size > 0 || settings.allowsWithoutAcl) return;
  diagnostics.warn(
    `${classKey} is set without ${superUsersKey}: until ACLs exist, all requests are denied, including those that ` +
      `create ACLs. Set ${superUsersKey}=User:<name> for an administrator, or temporarily set ${openKey}=true`,
  );
}

function isStandard(className: string): boolean {
  return standardClasses.has(className) || className.toLowerCase() === 'standardauthorizer';
}
