/**
 * Converts Kafka's OAuth properties and JAAS options to an OAUTHBEARER login (KIP-768, KIP-1139, KIP-1258). Any of them that
 * the chosen kind of login does not read is reported as having no effect.
 */
import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import type { ConnectionOptions } from 'node:tls';
import type { HttpProxy } from '@jackdaw/proxy';
import type { TokenLogin } from '../options.ts';
import { accessTokens, type TokenRequest, type TokenSource } from './access-token.ts';
import { hasAssertion, newAssertion } from './assertion.ts';
import { loginParameters, type LoginParameters } from './login-parameters.ts';
import type { OpenIdSettings } from './openid.ts';
import { ClientSecurityError, TrackedSettings } from './settings.ts';
import { providerTlsOptions, withFallbackTrust } from './tls-options.ts';
import { decodeText, secretIn } from './text-file.ts';

export interface OAuthLoginOptions {
  /** True if a remote client chose the properties, as for a mirror. Its JAAS options must not make the broker open files. */
  readonly ignoresJaasTls?: boolean;
  readonly proxy?: HttpProxy | undefined;
  readonly onWarning?: (warning: string) => void;
  /** Supplies the tokens of a user's interactive login, if the properties configure single sign-on. */
  readonly signOnTokens?: (provider: OpenIdSettings) => TokenLogin['token'];
}

type ProviderTls = (url: string) => ConnectionOptions;

const urlKey = 'sasl.oauthbearer.token.endpoint.url';
const issuerKey = 'jackdaw.oidc.issuer.url';
const clientIdKey = 'jackdaw.oidc.client.id';
const parametersKey = 'jackdaw.oidc.parameters';
const credentials = 'sasl.oauthbearer.client.credentials';
const maxInt32 = 2 ** 31 - 1;

export function isOAuthProperty(name: string): boolean {
  return /^sasl\.(oauthbearer|login|client)\./.test(name);
}

export function oauthLogin(
  given: ReadonlyMap<string, string>,
  jaasOptions: ReadonlyMap<string, string>,
  brokerTls: ConnectionOptions | undefined,
  { ignoresJaasTls = false, proxy, onWarning, signOnTokens }: OAuthLoginOptions,
): TokenLogin {
  const properties = new TrackedSettings(given);
  const jaas = new TrackedSettings(jaasOptions);
  const brokerCas = Array.isArray(brokerTls?.ca) ? brokerTls.ca.map(String) : undefined;
  const tlsFor: ProviderTls = (url) => withFallbackTrust(ignoresJaasTls ? {} : providerTlsOptions(url, jaas), brokerCas);
  const isJwtBearer = given.get('sasl.oauthbearer.jwt.retriever.class')?.includes('.JwtBearerJwtRetriever') === true;
  // A token endpoint takes precedence, so that an application's file can override a user's profile.
  const token =
    signOnTokens !== undefined && !given.has(urlKey) && (given.has(issuerKey) || given.has(clientIdKey))
      ? signOnTokens({ ...signOnSettings(properties, tlsFor), proxy })
      : endpointTokens(properties, () => tokenRequest(properties, jaas, isJwtBearer), tlsFor, proxy);
  const extensions = extensionsIn(jaas);
  const isBuiltIn = (name: string): boolean => name.endsWith('.class') && (given.get(name) ?? '').startsWith('org.apache.kafka.');
  const ignored = [
    ...properties.unread().filter((name) => isOAuthProperty(name) && !isBuiltIn(name)),
    ...properties.problems,
    ...[...jaas.problems, ...jaas.unread()].map((name) => `${name} in sasl.jaas.config`),
  ];
  if (ignored.length > 0) onWarning?.(`these OAuth settings have no effect: ${ignored.join(', ')}`);
  return { mechanism: 'OAUTHBEARER', token, extensions };
}

function endpointTokens(
  properties: TrackedSettings,
  newRequest: () => TokenRequest,
  tlsFor: ProviderTls,
  proxy: HttpProxy | undefined,
): TokenLogin['token'] {
  const url = properties.text(urlKey);
  if (url === undefined) throw new ClientSecurityError(`${urlKey} is required for OAUTHBEARER`);
  if (!/^(https?|file):/i.test(url) || !URL.canParse(url))
    throw new ClientSecurityError(`${urlKey} must be a URL that begins with https://, http:// or file:/`);
  // A token file is never cached, because another process can replace it at any time.
  if (/^file:/i.test(url)) return async () => secretIn(decodeText(await readFile(new URL(url)))).trim();
  // Validate the settings now, instead of during the first login.
  newRequest();
  return accessTokens({ url, newRequest, tls: tlsFor(url), proxy, ...timing(properties) });
}

function signOnSettings(properties: TrackedSettings, tlsFor: ProviderTls): OpenIdSettings {
  const [issuer = '', clientId] = [properties.text(issuerKey), properties.text(clientIdKey)];
  if (clientId === undefined) throw new ClientSecurityError(`${clientIdKey} is required for single sign-on`);
  if (!/^https?:\/\//.test(issuer) || !URL.canParse(issuer))
    throw new ClientSecurityError(`${issuerKey} must be a URL such as https://login.example.com/realms/acme`);
  return {
    issuer,
    clientId,
    clientSecret: null,
    scope: properties.get('sasl.oauthbearer.scope') ?? 'profile',
    parameters: parametersOf(properties),
    tls: tlsFor(issuer),
  };
}

function parametersOf(properties: TrackedSettings): LoginParameters {
  return loginParameters(properties.text(parametersKey) ?? '', parametersKey);
}

/** The client id, secret and scope have their own properties since Kafka 4.1, and were JAAS options before. */
function tokenRequest(properties: TrackedSettings, jaas: TrackedSettings, isJwtBearer: boolean): TokenRequest {
  const scope = properties.text('sasl.oauthbearer.scope') ?? jaas.text('scope');
  const parameters = Object.fromEntries(parametersOf(properties));
  if (isJwtBearer)
    return {
      form: {
        ...parameters,
        grant_type: 'urn:ietf:params:oauth:grant-type:jwt-bearer',
        assertion: newAssertion(properties),
        scope,
      },
    };
  const form = { ...parameters, grant_type: 'client_credentials', scope };
  const clientId = properties.get(`${credentials}.client.id`) ?? jaas.get('clientId');
  if (hasAssertion(properties)) {
    const type = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';
    return { form: { ...form, client_id: clientId, client_assertion_type: type, client_assertion: newAssertion(properties) } };
  }
  const clientSecret = properties.get(`${credentials}.client.secret`) ?? jaas.get('clientSecret');
  if (clientId === undefined || clientSecret === undefined)
    throw new ClientSecurityError(`${credentials}.client.id and .client.secret are both required for OAUTHBEARER`);
  const isEncoded = properties.boolean('sasl.oauthbearer.header.urlencode');
  const login = [clientId, clientSecret].map((text) => (isEncoded ? encodeURIComponent(text) : text)).join(':');
  return { form, headers: { authorization: `Basic ${Buffer.from(login).toString('base64')}` } };
}

function timing(properties: TrackedSettings): Omit<TokenSource, 'url' | 'newRequest' | 'tls'> {
  const msOf = (name: string, defaultMs: number): number => properties.number(`sasl.login.${name}.ms`, 0, maxInt32) ?? defaultMs;
  // One timeout covers both connecting and reading. As in Java, 0 means no limit.
  const timeoutMs = (msOf('connect.timeout', 5_000) || Infinity) + (msOf('read.timeout', 5_000) || Infinity);
  return {
    timeoutMs,
    retryBackoffMs: msOf('retry.backoff', 100),
    maxRetryMs: msOf('retry.backoff.max', 10_000),
    refreshFactor: properties.number('sasl.login.refresh.window.factor', 0.5, 1) ?? 0.8,
  };
}

/** Returns the SASL extensions in the `extension_<name>` options (KIP-342), with the syntax of RFC 7628, section 3.1. */
function extensionsIn(jaas: TrackedSettings): Map<string, string> {
  const extensions = new Map<string, string>();
  for (const option of jaas.unread()) {
    const name = /^extension_(?!auth$)([A-Za-z]+)$/.exec(option)?.[1];
    if (name === undefined) continue;
    const value = jaas.get(option) ?? '';
    if (!/^[ -~\t\r\n]*$/.test(value)) jaas.problems.add(`${option} (it must be printable ASCII)`);
    else if (value !== '') extensions.set(name, value);
  }
  return extensions;
}
