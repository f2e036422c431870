/** Decides which user names can belong to the users of an identity provider, as opposed to users with a password. */
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { ListenerSettings } from './listener-settings.ts';
import { hasProvider, principalPrefixKey, sharedUsersKey } from './sasl-settings.ts';

/** Whether a listener gives this name to a provider's user who is not the same as a namesake with a password. */
export function canBeProviderUser({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>, name: string): boolean {
  return listeners.some((listener) => {
    const settings = new ListenerSettings(view, listener.name);
    if (!listener.protocol.startsWith('SASL') || !hasProvider(settings)) return false;
    const oauth = settings.forMechanism('OAUTHBEARER');
    return name.startsWith(oauth.string(principalPrefixKey) ?? '') && !isSharedUser(name, oauth.list(sharedUsersKey));
  });
}

/** Whether the operator has declared that a token and a password with this name are the same user. */
export function isSharedUser(name: string, sharedUsers: readonly string[]): boolean {
  return sharedUsers.includes(name) || sharedUsers.includes('*');
}
