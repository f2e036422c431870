/** Parses and validates the settings of the console's single sign-on. */
import type { OpenIdSettings } from '@jackdaw/client/openid';
import { ClientSecurityError, loginParameters } from '@jackdaw/client/security';
import type { ConfigView } from '@jackdaw/metadata';
import type { ConfigDiagnostics } from '../../runtime/config/diagnostics.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import { passwordSourcesKey, passwordSourcesOf } from './http-login.ts';
import { ListenerSettings } from './listener-settings.ts';
import { SaslSettingError, saslSettings } from './sasl-settings.ts';

export type SignOnSettings = Omit<OpenIdSettings, 'tls'>;

const clientIdKey = 'jackdaw.console.oidc.client.id';
const secretKey = 'jackdaw.console.oidc.client.secret';
const issuerKey = 'jackdaw.console.oidc.issuer.url';
const scopeKey = 'jackdaw.console.oidc.scope';
const parametersKey = 'jackdaw.console.oidc.parameters';

/** Returns null if single sign-on is off. Throws {@link SaslSettingError} if a setting is invalid. */
export function signOnSettings(view: ConfigView, listeners: readonly ListenerConfig[]): SignOnSettings | null {
  const clientId = view.string(clientIdKey) ?? '';
  if (clientId === '') return null;
  if (view.string('jackdaw.console.url') === null) {
    throw new SaslSettingError('jackdaw.console.url', 'single sign-on requires it, because the provider redirects users to it');
  }
  const issuers = passwordSourcesOf(view, listeners, 'admin')
    .listeners.flatMap((name) => saslSettings(new ListenerSettings(view, name)))
    .flatMap((mechanism) => ('provider' in mechanism ? [mechanism.provider.rules.issuer] : []));
  if (issuers.length === 0) {
    const remedy = `enable OAUTHBEARER on a client listener, or name a listener that has it in ${passwordSourcesKey}`;
    throw new SaslSettingError(clientIdKey, `the console accepts no access tokens; ${remedy}`);
  }
  const issuer = view.string(issuerKey) ?? (new Set(issuers).size === 1 ? issuers[0] : null) ?? '';
  if (!/^https?:\/\//.test(issuer) || !URL.canParse(issuer)) {
    throw new SaslSettingError(issuerKey, 'it is required unless sasl.oauthbearer.expected.issuer is one URL for all listeners');
  }
  const secret = view.string(secretKey);
  return {
    issuer,
    clientId,
    clientSecret: secret === '' ? null : secret,
    scope: view.string(scopeKey) ?? '',
    parameters: parametersOf(view),
  };
}

function parametersOf(view: ConfigView): NonNullable<SignOnSettings['parameters']> {
  try {
    return loginParameters(view.string(parametersKey) ?? '', 'it');
  } catch (error) {
    throw error instanceof ClientSecurityError ? new SaslSettingError(parametersKey, error.message) : error;
  }
}

/** Throws {@link SaslSettingError} if a setting is invalid. */
export function checkSignOn(view: ConfigView, listeners: readonly ListenerConfig[], diagnostics: ConfigDiagnostics): void {
  // A controller-only node has no client listeners, but may share its config file with the brokers.
  if (listeners.length === 0) return;
  const issuer = signOnSettings(view, listeners)?.issuer;
  if (issuer === undefined) {
    for (const key of [secretKey, issuerKey, scopeKey, parametersKey] as const) {
      if (view.isSet(key)) diagnostics.warn(`${key} has no effect without ${clientIdKey}`);
    }
  } else if (issuer.startsWith('http:') && !isLoopbackHost(new URL(issuer).hostname)) {
    const problem = `single sign-on uses ${issuer} without TLS: anyone who can intercept network traffic can read its tokens`;
    // A console without HTTPS is a test setup, such as a Compose file with Keycloak.
    if (view.string('jackdaw.console.url')?.startsWith('https:') !== true) diagnostics.warn(problem);
    else throw new SaslSettingError(issuerKey, `${problem}; use the provider's https:// address`);
  }
}
