/**
 * Reads each broker's authorizer settings.
 *
 * ACLs can be created before an authorizer is configured, so the ACL commands use these settings to warn when ACLs are not
 * enforced.
 */
import type { AclOptions, Cluster } from '@jackdaw/client';
import { superUsersOf, type AuthorizerSettings } from '@jackdaw/metadata';
import { settingsOfBrokers } from '../broker-settings.ts';

/** Makes ACL requests operate on all stored ACLs, even if no authorizer enforces them. */
export const allAcls: AclOptions = { withoutAuthorizer: true };

const keys = ['authorizer.class.name', 'super.users', 'allow.everyone.if.no.acl.found'];

type Settings = ReadonlyMap<number, AuthorizerSettings | null>;

/** Returns the settings by broker id. Null means that the broker has no authorizer and allows everything. */
export async function authorizers(cluster: Cluster): Promise<Settings> {
  const configs = await settingsOfBrokers(cluster, keys);
  return new Map([...configs].map(([id, values]) => [id, settingsOf(values)]));
}

function settingsOf(values: ReadonlyMap<string, string>): AuthorizerSettings | null {
  if ((values.get('authorizer.class.name') ?? '').trim() === '') return null;
  return {
    superUsers: new Set(superUsersOf(values.get('super.users') ?? null)),
    allowsWithoutAcl: values.get('allow.everyone.if.no.acl.found') === 'true',
  };
}

/** Returns the settings of the first broker with an authorizer, assuming that the others match. Null if no broker has one. */
export function commonSettings(found: Settings): AuthorizerSettings | null {
  return [...found.values()].find((settings) => settings !== null) ?? null;
}

/** Returns a warning that names the brokers that do not enforce ACLs, or null if all of them do. */
export function enforcementWarning(found: Settings): string | null {
  const open = [...found].filter(([, settings]) => settings === null).map(([id]) => id);
  if (open.length === 0) return null;
  if (open.length === found.size) return 'ACLs are not enforced: the cluster has no authorizer, so all requests are allowed';
  const brokers = open.length === 1 ? `broker ${open[0]}, which has` : `brokers ${open.join(', ')}, which have`;
  return `ACLs are not enforced on ${brokers} no authorizer yet`;
}

/** Returns a warning if ACLs are not enforced. Null otherwise, or if the configs cannot be read. */
export async function fetchEnforcementWarning(cluster: Cluster): Promise<string | null> {
  return enforcementWarning(await authorizers(cluster.probing()).catch((): Settings => new Map()));
}
