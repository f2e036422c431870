/**
 * Finds `listener.name.*` settings that the broker never reads. Kafka accepts them, so they cause warnings and not errors.
 * A typo in a listener's name would otherwise leave that listener with the broker-wide certificate or limit, unnoticed.
 */
import { listenerKeyOf, type ListenerKey } from '@jackdaw/metadata';
import type { NetworkConfig } from './network-config.ts';

type Listeners = Pick<NetworkConfig, 'listeners' | 'controllerListener'>;

const httpListeners = ['admin', 'schema.registry'];
const perListenerLimits: ReadonlySet<string> = new Set(['max.connections', 'max.connection.creation.rate']);

/** Returns one warning for each of the config names that has no effect. */
export function unusedListenerKeys(names: Iterable<string>, network: Listeners): string[] {
  // Do not warn on a controller without client listeners, because it often shares its config file with the brokers.
  if (network.listeners.length === 0) return [];
  return [...names].flatMap((name) => {
    const parsed = listenerKeyOf(name);
    const reason = parsed === null ? null : whyUnused(parsed, network);
    return reason === null ? [] : [`${name} has no effect: ${reason}`];
  });
}

function whyUnused({ listener, key }: ListenerKey, { listeners, controllerListener }: Listeners): string | null {
  const clientListeners = listeners.map(({ name }) => name.toLowerCase());
  const known = [...clientListeners, controllerListener.name.toLowerCase(), ...httpListeners];
  // The inter-broker SASL login may be configured under `sasl_plaintext` even if no such listener exists (link-settings.ts).
  const mayBeBrokerLogin = listener === 'sasl_plaintext' && key.name === 'sasl.jaas.config';
  if (!known.includes(listener) && !mayBeBrokerLogin) return `this broker's listeners are ${known.join(', ')}`;
  if (!key.name.startsWith('max.connection')) return null;
  if (!perListenerLimits.has(key.name)) return `set ${key.name} for the whole broker instead`;
  return clientListeners.includes(listener) ? null : `it applies only to the Kafka listeners: ${clientListeners.join(', ')}`;
}
