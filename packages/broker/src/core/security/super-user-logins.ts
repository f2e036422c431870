/**
 * Detects a deletion of SCRAM credentials that would leave no super user able to authenticate. Brokers check this rather than the
 * controller, because only they know the client listeners.
 */
import { groupPrincipalPrefix, scramMechanisms, type MetadataImage } from '@jackdaw/metadata';
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import { passwordSourcesOf } from './http-login.ts';
import { ListenerSettings } from './listener-settings.ts';
import { anonymous, principalText } from './principal.ts';
import { saslSettings } from './sasl-settings.ts';

type Config = Pick<BrokerConfig, 'view' | 'listeners'>;
type Users = MetadataImage['access']['users'];

const userPrefix = 'User:';

/** Returns the super users who would lose the cluster's last super user logins. Empty if one remains, or if none is affected. */
export function lockedOutSuperUsers(
  config: Config,
  users: Users,
  isDeleted: (name: string, mechanism: number) => boolean,
): string[] {
  const superUsers = [...(authorizerSettingsOf(config.view)?.superUsers ?? [])];
  const names = acceptedMechanisms(config);
  const accepted = Object.entries(scramMechanisms).flatMap(([name, code]) => (names.has(name) ? [code] : []));
  const lockedOut: string[] = [];
  for (const principal of superUsers) {
    if (config.listeners.some((listener) => admitsWithoutScram(config, listener, principal, users))) return [];
    if (!principal.startsWith(userPrefix)) continue;
    const name = principal.slice(userPrefix.length);
    const usable = accepted.filter((mechanism) => users.get(name)?.has(mechanism));
    if (usable.some((mechanism) => !isDeleted(name, mechanism))) return [];
    if (usable.length > 0) lockedOut.push(name);
  }
  return lockedOut;
}

/** Returns the names of the SASL mechanisms that a client listener or the console accepts. */
export function acceptedMechanisms({ view, listeners }: Config): ReadonlySet<string> {
  const names = new Set<string>(passwordSourcesOf(view, listeners, 'admin').storedMechanisms);
  for (const { name, protocol } of listeners) {
    if (protocol.startsWith('SASL'))
      for (const mechanism of saslSettings(new ListenerSettings(view, name))) names.add(mechanism.name);
  }
  return names;
}

/**
 * Whether the principal can authenticate on the listener in another way. The broker cannot know which certificates and access
 * tokens exist, so it assumes that they do for a super user who has no SCRAM credential.
 */
function admitsWithoutScram({ view }: Config, { name, protocol }: ListenerConfig, principal: string, users: Users): boolean {
  const settings = new ListenerSettings(view, name);
  const user = principal.startsWith(userPrefix) ? principal.slice(userPrefix.length) : null;
  const isAnonymous = principal === principalText(anonymous);
  const isExternal = user !== null && !isAnonymous && !users.has(user);
  if (protocol === 'PLAINTEXT') return isAnonymous;
  if (protocol === 'SSL') {
    const clientAuth = settings.string('ssl.client.auth') ?? 'none';
    return isAnonymous ? clientAuth !== 'required' : isExternal && clientAuth !== 'none';
  }
  return saslSettings(settings).some((mechanism) => {
    if (mechanism.name === 'PLAIN') return user !== null && mechanism.passwords.has(user);
    if (!('provider' in mechanism)) return 'unsigned' in mechanism && user !== null;
    const { groupsClaim, principalPrefix = '' } = mechanism.provider.rules;
    if (principal.startsWith(groupPrincipalPrefix)) return groupsClaim !== undefined;
    return isExternal && principal.startsWith(userPrefix + principalPrefix);
  });
}
