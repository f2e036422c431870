/**
 * Decides whether the console, the schema registry and the HTTP gateway require authentication, and which passwords they accept.
 * They reach the same topics as the Kafka listeners, so they must not admit a client that every client listener would reject.
 */
import type { ConfigView } from '@jackdaw/metadata';
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { HttpPortName } from '../../runtime/config/broker-config.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import type { ScramMechanism } from './credentials.ts';
import { ListenerSettings } from './listener-settings.ts';

type Listener = Pick<ListenerConfig, 'name' | 'protocol'>;

export interface PasswordSources {
  /** The SASL listeners whose PLAIN and SCRAM users may log in. */
  readonly listeners: readonly string[];
  /** The mechanisms whose stored credentials are accepted, even if no listener enables them. */
  readonly storedMechanisms: readonly ScramMechanism[];
  /** True if the operator has named the sources, so that the token rules of other listeners do not apply. */
  readonly isExplicit?: boolean;
}

export const passwordSourcesKey = 'jackdaw.http.password.sources';
export const metricsPasswordKey = 'jackdaw.metrics.password';
export const scramMechanisms: readonly ScramMechanism[] = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

/** True if there is an authorizer, or if any client listener requires SASL or a client certificate. */
export function isHttpLoginRequired(view: ConfigView, listeners: readonly Listener[]): boolean {
  return authorizerSettingsOf(view) !== null || listeners.some((listener) => authenticatesClients(view, listener));
}

export function authenticatesClients(view: ConfigView, { name, protocol }: Listener): boolean {
  return protocol.startsWith('SASL') || (protocol === 'SSL' && requiresCertificate(view, name));
}

/** An empty value counts as unset. */
export function metricsPasswordOf(view: ConfigView): string | null {
  const password = view.string(metricsPasswordKey);
  return password === '' ? null : password;
}

/** Parses Basic credentials (RFC 7617), or returns null if the header has none. */
export function basicLogin(authorization: string): { readonly user: string; readonly password: string } | null {
  const [, encoded] = /^basic +([\w+/=-]+)$/i.exec(authorization) ?? [];
  if (encoded === undefined) return null;
  const text = Buffer.from(encoded, 'base64').toString();
  const colon = text.indexOf(':');
  return colon < 0 ? null : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** True if a Kafka listener or an HTTP port that uses TLS requires a client certificate. */
export function requiresCertificate(view: ConfigView, listener: string): boolean {
  return new ListenerSettings(view, listener).string('ssl.client.auth') === 'required';
}

export function acceptsCertificates(view: ConfigView, port: HttpPortName): boolean {
  return view.string(`${port}.security.protocol`) === 'SSL' && requiresCertificate(view, port);
}

/** The passwords that an HTTP port accepts: the configured sources, or else what a client listener accepts. */
export function passwordSourcesOf(view: ConfigView, listeners: readonly Listener[], port: HttpPortName): PasswordSources {
  const withSasl = listeners.filter(({ protocol }) => protocol.startsWith('SASL'));
  const configured = view.list(passwordSourcesKey).map((source) => source.toUpperCase());
  if (configured.length > 0) {
    return {
      listeners: withSasl.map(({ name }) => name).filter((name) => configured.includes(name)),
      storedMechanisms: scramMechanisms.filter((mechanism) => configured.includes(mechanism)),
      isExplicit: true,
    };
  }
  // If no Kafka listener authenticates clients, accept the stored SCRAM passwords. That bypasses no stricter login, and without a
  // password no HTTP user could get past an authorizer.
  const isAnonymous = withSasl.length === 0 && !listeners.some((listener) => requestsCertificate(view, listener));
  if (isAnonymous) return { listeners: [], storedMechanisms: scramMechanisms };
  const interBroker = listeners.length > 1 ? view.string('inter.broker.listener.name')?.toUpperCase() : undefined;
  const accepted = withSasl
    .filter(({ name }) => name !== interBroker)
    .filter((listener) => !requiresCertificateWithSasl(view, listener) || acceptsCertificates(view, port));
  return { listeners: accepted.map(({ name }) => name), storedMechanisms: [] };
}

function requestsCertificate(view: ConfigView, { name, protocol }: Listener): boolean {
  const clientAuth = new ListenerSettings(view, name).string('ssl.client.auth');
  return protocol === 'SSL' && (clientAuth === 'required' || clientAuth === 'requested');
}

/** As in Kafka, a SASL listener ignores `ssl.client.auth` unless it has the listener's prefix. */
function requiresCertificateWithSasl(view: ConfigView, { name, protocol }: Listener): boolean {
  const hasOwnSetting = new ListenerSettings(view, name).prefixedText('ssl.client.auth') !== null;
  return protocol === 'SASL_SSL' && hasOwnSetting && requiresCertificate(view, name);
}
