/**
 * Chooses the HTTP ports that use TLS without being told to. A port that takes passwords or tokens from other machines must not
 * expose what the client listeners encrypt.
 */
import type { ConfigView } from '@jackdaw/metadata';
import { apiHostOf, type HttpPortName, type InheritedTls } from '../../runtime/config/broker-config.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import { isHttpLoginRequired, metricsPasswordOf, passwordSourcesOf } from './http-login.ts';
import { ListenerSettings } from './listener-settings.ts';

export const httpPortNames: readonly HttpPortName[] = ['admin', 'schema.registry'];

export function inheritedTlsOf(view: ConfigView, listeners: readonly ListenerConfig[]): InheritedTls {
  const inherited = new Map<HttpPortName, string>();
  for (const port of httpPortNames) {
    if (view.isSet(`${port}.security.protocol`) || !takesRemoteCredentials(view, listeners, port)) continue;
    const listener = tlsListenerFor(view, listeners, port);
    if (listener !== undefined) inherited.set(port, hasOwnKeyStore(view, port) ? port : listener.name);
  }
  return inherited;
}

/** True if other machines can send passwords or tokens to the port. */
export function takesRemoteCredentials(view: ConfigView, listeners: readonly ListenerConfig[], port: HttpPortName): boolean {
  const host = port === 'admin' ? (view.string('admin.host') ?? '') : apiHostOf(view, listeners);
  if (view.number(`${port}.port`) < 0 || isLoopbackHost(host)) return false;
  if (listeners.length === 0 || !isHttpLoginRequired(view, listeners)) return false;
  if (port === 'admin' && metricsPasswordOf(view) !== null) return true;
  if (port === 'admin' && view.string('jackdaw.console') === 'off') return false;
  const sources = passwordSourcesOf(view, listeners, port);
  return sources.listeners.length > 0 || sources.storedMechanisms.length > 0;
}

/** Prefers a listener whose users the port accepts, because they already trust its certificate. */
function tlsListenerFor(view: ConfigView, listeners: readonly ListenerConfig[], port: HttpPortName): ListenerConfig | undefined {
  const withTls = listeners.filter(({ protocol }) => protocol.endsWith('SSL'));
  const sources = passwordSourcesOf(view, listeners, port).listeners;
  const interBroker = listeners.length > 1 ? view.string('inter.broker.listener.name')?.toUpperCase() : undefined;
  return withTls.find(({ name }) => sources.includes(name)) ?? withTls.find(({ name }) => name !== interBroker);
}

function hasOwnKeyStore(view: ConfigView, port: HttpPortName): boolean {
  const settings = new ListenerSettings(view, port);
  return settings.prefixedText('ssl.keystore.location') !== null || settings.prefixedText('ssl.keystore.key') !== null;
}
