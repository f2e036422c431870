/**
 * Decides whether the console, the schema registry and the HTTP gateway require authentication. They reach the same topics as the
 * Kafka listeners, so they must not admit a client that a listener would reject.
 */
import type { ConfigView } from '@jackdaw/metadata';
import { authorizerSettingsOf } from '../config/access-config.ts';
import type { ListenerConfig } from '../config/network-config.ts';
import { ListenerSettings } from './listener-settings.ts';

type Listener = Pick<ListenerConfig, 'name' | 'protocol'>;

/** True if there is an authorizer, or if any client listener requires SASL or a client certificate. */
export function isHttpLoginRequired(view: ConfigView, listeners: readonly Listener[]): boolean {
  if (authorizerSettingsOf(view) !== null) return true;
  return listeners.some(({ name, protocol }) => {
    return protocol.startsWith('SASL') || (protocol === 'SSL' && requiresCertificate(view, name));
  });
}

/** For a Kafka listener or an HTTP port that uses TLS. */
export function requiresCertificate(view: ConfigView, listener: string): boolean {
  return new ListenerSettings(view, listener).string('ssl.client.auth') === 'required';
}
