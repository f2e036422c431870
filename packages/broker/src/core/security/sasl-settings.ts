/**
 * Parses and validates one listener's SASL settings: mechanisms, users in JAAS configs and files, and the identity provider.
 * Nothing is fetched or derived here.
 */
import type { ConnectionOptions } from 'node:tls';
import { errorMessageOf } from '@jackdaw/base';
import {
  isScramMechanism,
  JaasError,
  parseJaasFile,
  parseJaasLine,
  providerTlsOptions,
  readTextFile,
  TrackedSettings,
  type LoginModule,
} from '@jackdaw/client/security';
import type { StringKey } from '@jackdaw/metadata';
import type { ScramMechanism } from './credentials.ts';
import type { TokenRules } from './json-web-token.ts';
import type { ListenerSettings } from './listener-settings.ts';
import { allowUnsignedKey, unsignedTokenRules, type UnsignedTokenRules } from './unsigned-token.ts';

/** An invalid SASL setting. `key` names the config to correct. */
export class SaslSettingError extends Error {
  override readonly name = 'SaslSettingError';
  readonly key: string;

  constructor(key: string, problem: string) {
    super(problem);
    this.key = key;
  }
}

export type MechanismSettings = { readonly maxReauthMs: number } & (
  | { readonly name: 'OAUTHBEARER'; readonly unsigned: UnsignedTokenRules }
  | { readonly name: 'PLAIN'; readonly passwords: ReadonlyMap<string, string> }
  | { readonly name: ScramMechanism; readonly passwords: ReadonlyMap<string, string> }
  | { readonly name: 'OAUTHBEARER'; readonly provider: ProviderSettings }
);

export interface ProviderSettings {
  readonly url: string;
  readonly refreshMs: number;
  readonly retryBackoffMs: number;
  readonly maxRetryBackoffMs: number;
  /** TLS options for requests to the provider, from the `ssl.*` options of the JAAS config. See also `withFallbackTrust`. */
  readonly tls: ConnectionOptions;
  /** Names what has no effect in the JAAS config. */
  readonly jaasWarning: string | null;
  readonly rules: TokenRules;
}

/** The broker's own SASL login. Other brokers treat it as one more user. */
export interface BrokerLogin {
  readonly username: string;
  readonly password: string;
}

const supported = 'PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER';
const mechanismsKey = 'sasl.enabled.mechanisms';
const jaasKey = 'sasl.jaas.config';
export const groupsClaimKey = 'jackdaw.sasl.oauthbearer.groups.claim.name';
export const groupsRequiredKey = 'jackdaw.sasl.oauthbearer.groups.claim.required';
export const groupsOmittedKey = 'jackdaw.sasl.oauthbearer.groups.claim.omitted.if.empty';
export const groupsDelimiterKey = 'jackdaw.sasl.oauthbearer.groups.claim.delimiter';
export const groupPrefixKey = 'jackdaw.sasl.oauthbearer.groups.prefix';
export const audienceClaimKey = 'jackdaw.sasl.oauthbearer.audience.claim.name';
export const principalPrefixKey = 'jackdaw.sasl.oauthbearer.principal.prefix';
export const sharedUsersKey = 'jackdaw.sasl.oauthbearer.shared.users';

/** Delimiters have names, because a config's value cannot be a space. */
const delimiters: Readonly<Record<string, string>> = { comma: ',', semicolon: ';', space: ' ' };

const moduleNames: ReadonlyMap<string, RegExp> = new Map([
  ['PLAIN', /\.PlainLoginModule$/],
  ['SCRAM-SHA-256', /\.ScramLoginModule$/],
  ['SCRAM-SHA-512', /\.ScramLoginModule$/],
  ['OAUTHBEARER', /\.OAuthBearerLoginModule$/],
]);

/** Throws {@link SaslSettingError} if a setting is invalid. */
export function saslSettings(settings: ListenerSettings): MechanismSettings[] {
  return mechanismNames(settings).map((name) => mechanismSettings(settings.forMechanism(name), name));
}

/** Returns `username` and `password` from a mechanism's JAAS config, or null if unset. Throws {@link SaslSettingError}. */
export function brokerLoginOf(settings: ListenerSettings, mechanism: string): BrokerLogin | null {
  const options = loginModule(settings.forMechanism(mechanism), mechanism)?.options;
  const [username, password] = [options?.get('username'), options?.get('password')];
  return username === undefined || password === undefined ? null : { username, password };
}

/** Returns the claim from which the listener takes its users' groups, if it accepts an identity provider's tokens. */
export function groupsClaimOf(listener: ListenerSettings): string | undefined {
  const claim = listener.forMechanism('OAUTHBEARER').string(groupsClaimKey) ?? '';
  return claim !== '' && hasProvider(listener) ? claim : undefined;
}

/** Whether the listener accepts an identity provider's tokens. */
export function hasProvider(listener: ListenerSettings): boolean {
  const hasKeys = listener.forMechanism('OAUTHBEARER').isSet('sasl.oauthbearer.jwks.endpoint.url');
  return hasKeys && mechanismNames(listener).includes('OAUTHBEARER');
}

function mechanismNames(settings: ListenerSettings): string[] {
  const isSet = settings.isSet(mechanismsKey);
  const names = settings.list(mechanismsKey).map((name) => name.toUpperCase());
  // Kafka defaults to GSSAPI. If the key is unset, enable the mechanisms that have a JAAS config instead.
  const enabled = isSet
    ? names
    : [...moduleNames.keys()].filter((name) => settings.forMechanism(name).prefixedText(jaasKey) !== null);
  const key = settings.nameOf(mechanismsKey);
  if (enabled.length === 0 || enabled.includes('GSSAPI')) {
    const isDefault = isSet ? '' : ", which is Kafka's default,";
    throw new SaslSettingError(key, `GSSAPI (Kerberos)${isDefault} is not supported; use one or more of ${supported}`);
  }
  const unknown = enabled.filter((name) => !moduleNames.has(name));
  if (unknown.length > 0)
    throw new SaslSettingError(key, `unknown mechanism ${unknown.join(', ')}; supported mechanisms are ${supported}`);
  return [...new Set(enabled)];
}

function mechanismSettings(settings: ListenerSettings, name: string): MechanismSettings {
  expectNoPlugIn(settings, 'sasl.server.callback.handler.class');
  const maxReauthMs = settings.number('connections.max.reauth.ms');
  const allowsUnsigned = settings.boolean(allowUnsignedKey) && settings.string('sasl.oauthbearer.jwks.endpoint.url') === null;
  if (name === 'OAUTHBEARER' && allowsUnsigned) {
    const options = loginModule(settings, name)?.options;
    return { name, maxReauthMs, unsigned: parsed(settings.nameOf(jaasKey), () => unsignedTokenRules(options)) };
  }
  if (name === 'OAUTHBEARER') return { name, maxReauthMs, provider: providerSettings(settings) };
  const module = loginModule(settings, name);
  const passwords = usersOf(module);
  if (isScramMechanism(name)) {
    const own = module?.options;
    const [username, password] = [own?.get('username'), own?.get('password')];
    // Accept the JAAS config's own username and password as a user, so that a new cluster can be bootstrapped. Users in the
    // metadata log take precedence.
    if (username !== undefined && password !== undefined) passwords.set(username, password);
    // PLAIN rejects an empty password at login. SCRAM never sees the password, so it would accept one.
    for (const [user, secret] of passwords) {
      if (secret !== '') continue;
      const remedy = 'set one, and check any variable or file that it references. If the user already exists, remove it here';
      throw new SaslSettingError(settings.nameOf(jaasKey), `the password of "${user}" is empty; ${remedy}`);
    }
    return { name, maxReauthMs, passwords };
  }
  if (passwords.size === 0) {
    const line = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="her password";';
    const key = `listener.name.${settings.listener.toLowerCase()}.plain.${jaasKey}`;
    throw new SaslSettingError(
      settings.nameOf(jaasKey),
      `PLAIN has no users, so no client could authenticate; set ${key}=${line}`,
    );
  }
  return { name: 'PLAIN', maxReauthMs, passwords };
}

function usersOf(module: LoginModule | null): Map<string, string> {
  const users = [...(module?.options ?? [])].filter(([option]) => option.startsWith('user_'));
  return new Map(users.map(([option, password]) => [option.slice('user_'.length), password]));
}

/**
 * Follows Kafka's order: the JAAS config for the listener and mechanism, then the JAAS file. An unprefixed `sasl.jaas.config`
 * is also accepted, between the two.
 */
function loginModule(settings: ListenerSettings, mechanism: string): LoginModule | null {
  const pattern = moduleNames.get(mechanism);
  const matchesMechanism = (module: LoginModule): boolean => pattern?.test(module.name) === true;
  const own = settings.prefixedText(jaasKey);
  if (own !== null) {
    const module = parsed(settings.nameOf(jaasKey), () => parseJaasLine(own));
    if (matchesMechanism(module)) return module;
    throw new SaslSettingError(settings.nameOf(jaasKey), `${module.name.slice(0, 100)} is not a login module for ${mechanism}`);
  }
  const common = settings.text(jaasKey);
  const module = common === null ? null : parsed(jaasKey, () => parseJaasLine(common));
  if (module !== null && matchesMechanism(module)) return module;
  const file = settings.string('jackdaw.jaas.file');
  if (file === null) return null;
  const contexts = parsed('jackdaw.jaas.file', () => parseJaasFile(readTextFile(file)));
  const modules = contexts.get(`${settings.listener.toLowerCase()}.KafkaServer`) ?? contexts.get('KafkaServer') ?? [];
  const found = modules.find(matchesMechanism);
  return found === undefined ? null : withValues(found, settings);
}

/** Expands `${…}` references. Java substitutes system properties for them, but only in JAAS files. */
function withValues({ name, options }: LoginModule, { view }: ListenerSettings): LoginModule {
  const values = [...options].map(([option, text]): [string, string] => {
    const read = view.references.inLoginFile(text);
    if (read.ok) return [option, read.value];
    throw new SaslSettingError('jackdaw.jaas.file', `the reference in ${option} cannot be resolved: ${read.error}`);
  });
  return { name, options: new Map(values) };
}

function parsed<T>(key: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    const reason = errorMessageOf(error);
    throw new SaslSettingError(
      key,
      error instanceof JaasError ? `invalid JAAS syntax: ${reason}` : `it cannot be read (${reason})`,
    );
  }
}

function providerSettings(settings: ListenerSettings): ProviderSettings {
  const urlKey = 'sasl.oauthbearer.jwks.endpoint.url';
  const url = settings.string(urlKey);
  if (url === null)
    throw new SaslSettingError(
      urlKey,
      "OAUTHBEARER requires the identity provider's keys; without them anyone could forge tokens. To accept unsigned tokens in " +
        `a test, set ${allowUnsignedKey}=true (JACKDAW_SASL_OAUTHBEARER_ALLOW_UNSIGNED=true)`,
    );
  if (!/^(https?:\/\/|file:\/)/i.test(url) || !URL.canParse(url)) {
    throw new SaslSettingError(settings.nameOf(urlKey), 'it must be a URL that begins with https://, http:// or file:/');
  }
  const audiences = settings.list('sasl.oauthbearer.expected.audience');
  const issuer = settings.string('sasl.oauthbearer.expected.issuer');
  const allowsAnyAudience = settings.boolean('sasl.oauthbearer.allow.unverified.audience');
  const allowsAnyIssuer = settings.boolean('sasl.oauthbearer.allow.unverified.issuer');
  if (audiences.length === 0 && !allowsAnyAudience) throw unverified('audience', 'intended for another service');
  if (issuer === null && !allowsAnyIssuer) throw unverified('issuer', 'from another issuer with the same keys');
  const rules: TokenRules = {
    audiences,
    audienceClaim: settings.string(audienceClaimKey) ?? 'aud',
    issuer,
    clockSkewMs: settings.number('sasl.oauthbearer.clock.skew.seconds') * 1_000,
    subjectClaim: settings.string('sasl.oauthbearer.sub.claim.name') ?? 'sub',
    groupsClaim: groupsClaimOf(settings),
    requiresGroups: settings.boolean(groupsRequiredKey),
    omitsEmptyGroups: settings.boolean(groupsOmittedKey),
    groupsDelimiter: delimiters[settings.string(groupsDelimiterKey) ?? 'none'],
    groupPrefix: settings.string(groupPrefixKey) ?? '',
    principalPrefix: settings.string(principalPrefixKey) ?? '',
    limitsDelegation: settings.boolean('jackdaw.sasl.oauthbearer.limit.delegation.tokens'),
  };
  return {
    url,
    refreshMs: settings.number('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    retryBackoffMs: settings.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'),
    maxRetryBackoffMs: settings.number('sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'),
    ...providerJaasSettings(settings, url),
    rules,
  };
}

function providerJaasSettings(settings: ListenerSettings, url: string): Pick<ProviderSettings, 'tls' | 'jaasWarning'> {
  try {
    const options = new TrackedSettings(loginModule(settings, 'OAUTHBEARER')?.options ?? new Map<string, string>());
    const tls = providerTlsOptions(url, options);
    const ignored = [...options.problems, ...options.unread()].join(', ');
    return { tls, jaasWarning: ignored === '' ? null : `these JAAS options of OAUTHBEARER have no effect: ${ignored}` };
  } catch (error) {
    if (!(error instanceof SaslSettingError)) throw error;
    // OAUTHBEARER needs no JAAS config, and releases up to 0.5.0 started with an invalid one.
    return { tls: {}, jaasWarning: `${error.key} is ignored for OAUTHBEARER: ${error.message}` };
  }
}

function unverified(claim: 'audience' | 'issuer', what: string): SaslSettingError {
  const key = `sasl.oauthbearer.expected.${claim}`;
  const remedy = `set it, or set sasl.oauthbearer.allow.unverified.${claim}=true if this is intended`;
  return new SaslSettingError(key, `without it, tokens ${what} would be accepted; ${remedy}`);
}

/**
 * Rejects a custom Java callback handler, because it cannot be loaded and its checks would silently be skipped. Kafka's own
 * handler classes are accepted, since their behaviour is built in.
 */
function expectNoPlugIn(settings: ListenerSettings, key: StringKey): void {
  const name = settings.string(key);
  if (name === null || name === '' || name.startsWith('org.apache.kafka.')) return;
  throw new SaslSettingError(
    settings.nameOf(key),
    'custom Java classes cannot be loaded, so the checks of this class would be skipped',
  );
}
