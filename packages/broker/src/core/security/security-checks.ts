/**
 * Validates the TLS and SASL configuration before startup. It loads the certificates, checks the mechanisms and reports a
 * cluster that is only partly secured. A config that asks for security must never start a broker without it.
 */
import { groupPrincipalPrefix, superUsersOf, type ConfigView } from '@jackdaw/metadata';
import { brokerLoginRemedy, isControllerListenerOpen, lacksBrokerLogin, openListenerProblem } from './broker-login.ts';
import { certificateWarnings, chainsToTrustStore } from './certificate-rules.ts';
import {
  acceptsCertificates,
  isHttpLoginRequired,
  metricsPasswordKey,
  metricsPasswordOf,
  passwordSourcesKey,
  passwordSourcesOf,
  scramMechanisms,
  type PasswordSources,
} from './http-login.ts';
import { httpPortNames, inheritedTlsOf, takesRemoteCredentials } from './http-tls.ts';
import { alternativeNameWarning, expectBrokerLogin, expectUsable, notTrustedHere } from './link-settings.ts';
import { ListenerSettings } from './listener-settings.ts';
import { principalMapping } from './principal-mapping.ts';
import {
  audienceClaimKey,
  groupPrefixKey,
  groupsClaimKey,
  groupsDelimiterKey,
  groupsOmittedKey,
  groupsRequiredKey,
  principalPrefixKey,
  SaslSettingError,
  saslSettings,
  sharedUsersKey,
  type ProviderSettings,
} from './sasl-settings.ts';
import { checkSignOn } from './sign-on-settings.ts';
import { TlsContexts } from './tls-contexts.ts';
import { TlsSettingError, type TlsIdentity } from './tls-identity.ts';
import { chooseListenerRemedy } from './token-login.ts';
import type { ConfigDiagnostics } from '../../runtime/config/diagnostics.ts';
import type { HttpPortName } from '../../runtime/config/broker-config.ts';
import type { NetworkConfig } from '../../runtime/config/network-config.ts';

/** Guesses are not throttled, so the metrics password must be long. */
const minMetricsPasswordLength = 16;

export function checkSecurity(view: ConfigView, nodeId: number, network: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  const certificates = new CertificateChecks(diagnostics);
  for (const { name, protocol, advertised } of network.listeners) {
    const settings = new ListenerSettings(view, name);
    if (protocol.endsWith('SSL')) reportingErrors(diagnostics, () => void certificates.check(settings, advertised?.host ?? null));
    if (protocol.startsWith('SASL')) reportingErrors(diagnostics, () => checkSasl(settings, protocol, diagnostics));
    if (protocol === 'SSL') checkMapping(settings, diagnostics);
  }
  const { controllerListener, linkProtection } = network;
  const links = new ListenerSettings(view, controllerListener.name);
  if (linkProtection === 'certificates') {
    reportingErrors(diagnostics, () => {
      const identity = certificates.check(links, controllerListener.advertised?.host ?? null);
      expectUsable(identity, links);
      if (!chainsToTrustStore(identity)) certificates.add(links.listener, notTrustedHere);
      const nameWarning = alternativeNameWarning(identity, links);
      if (nameWarning !== null) certificates.add(links.listener, nameWarning);
    });
  }
  if (linkProtection === 'login') reportingErrors(diagnostics, () => void expectBrokerLogin(links));
  const inheritedTls = inheritedTlsOf(view, network.listeners);
  for (const port of httpPortNames) {
    const hasOwnCertificate = view.string(`${port}.security.protocol`) === 'SSL' || inheritedTls.get(port) === port;
    if (view.number(`${port}.port`) >= 0 && hasOwnCertificate)
      reportingErrors(diagnostics, () => void certificates.check(new ListenerSettings(view, port), null));
  }
  certificates.report();
  checkPasswordSources(view, network, diagnostics);
  // These checks read the SASL settings, which is possible only if they have no errors.
  if (diagnostics.errors.length === 0) {
    checkHttpLogins(view, network, diagnostics);
    checkProviders(view, network, diagnostics);
    reportingErrors(diagnostics, () => checkSignOn(view, network.listeners, diagnostics));
  }
  checkHttpEncryption(view, network, diagnostics);
  checkMetricsPassword(view, diagnostics);
  reportingErrors(diagnostics, () => checkControllerListener(view, nodeId, network, diagnostics));
}

/** Collects certificate warnings, so that a problem in a certificate shared by several listeners is reported once. */
class CertificateChecks {
  readonly #diagnostics: ConfigDiagnostics;
  readonly #listeners = new Map<string, string[]>();

  constructor(diagnostics: ConfigDiagnostics) {
    this.#diagnostics = diagnostics;
  }

  /** `host` is the listener's advertised host. Throws TlsSettingError if the certificates cannot be loaded. */
  check(settings: ListenerSettings, host: string | null): TlsIdentity {
    const { identity } = new TlsContexts(settings);
    const areNamesChecked = settings.string('ssl.endpoint.identification.algorithm') !== '';
    const found = certificateWarnings(identity, { host: areNamesChecked ? host : null, nowMs: Date.now() });
    for (const warning of found) this.add(settings.listener, warning);
    return identity;
  }

  add(listener: string, warning: string): void {
    this.#listeners.set(warning, [...(this.#listeners.get(warning) ?? []), listener]);
  }

  report(): void {
    for (const [warning, names] of this.#listeners)
      this.#diagnostics.warn(`${names.length > 1 ? 'listeners' : 'listener'} ${names.join(', ')}: ${warning}`);
  }
}

function reportingErrors(diagnostics: ConfigDiagnostics, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof TlsSettingError) && !(error instanceof SaslSettingError)) throw error;
    diagnostics.error(error.key, error.message);
  }
}

function checkSasl(settings: ListenerSettings, protocol: string, diagnostics: ConfigDiagnostics): void {
  const mechanisms = saslSettings(settings).map(({ name }) => name);
  if (protocol !== 'SASL_PLAINTEXT' || !mechanisms.some((name) => name === 'PLAIN' || name === 'OAUTHBEARER')) return;
  diagnostics.warn(
    `listener ${settings.listener} uses SASL_PLAINTEXT with ${mechanisms.join(', ')}: anyone who can intercept network ` +
      'traffic can read passwords and tokens; use SASL_SSL, or SCRAM on a private network',
  );
}

/** Warns about OAuth settings that have no effect, or that give a token more access than the operator may expect. */
function checkProviders(view: ConfigView, { listeners }: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  const mechanisms = listeners
    .filter(({ protocol }) => protocol.startsWith('SASL'))
    .flatMap(({ name }) => saslSettings(new ListenerSettings(view, name)).map((one) => ({ ...one, listener: name })));
  const providers = mechanisms.flatMap((one) => ('provider' in one ? [{ ...one.provider, listener: one.listener }] : []));
  const hasGroups = providers.some(({ rules }) => rules.groupsClaim !== undefined);
  for (const { listener, rules, jaasWarning } of providers) {
    const warn = (problem: string): void => diagnostics.warn(`listener ${listener}: ${problem}`);
    if (jaasWarning !== null) warn(jaasWarning);
    if (hasGroups && rules.groupsClaim === undefined) warn(`without ${groupsClaimKey}, its users bypass a DENY for their group`);
    if (rules.requiresGroups === true && rules.groupsClaim === undefined)
      warn(`${groupsRequiredKey} has no effect without ${groupsClaimKey}`);
    if (rules.groupsClaim === undefined && rules.groupPrefix !== '')
      warn(`${groupPrefixKey} has no effect without ${groupsClaimKey}`);
    if (rules.groupsClaim === undefined && rules.groupsDelimiter !== undefined)
      warn(`${groupsDelimiterKey} has no effect without ${groupsClaimKey}`);
    if (rules.audienceClaim !== 'aud' && rules.audiences.length === 0)
      warn(`${audienceClaimKey} has no effect without sasl.oauthbearer.expected.audience`);
  }
  const sources = passwordSourcesOf(view, listeners, 'admin');
  for (const [index, one] of providers.entries()) {
    for (const other of providers.slice(index + 1)) {
      checkSharedGroups(view, [one, other], diagnostics);
      const problem = httpConflictProblem(one, other, sources);
      if (problem !== null) diagnostics.warn(`listeners ${one.listener} and ${other.listener} ${problem}`);
    }
  }
  // A controller-only node has no client listeners, but may share its config file with the brokers.
  if (listeners.length === 0) return;
  const groupKeys = [groupsClaimKey, groupsRequiredKey, groupsOmittedKey, groupsDelimiterKey, groupPrefixKey] as const;
  for (const key of [...groupKeys, audienceClaimKey, principalPrefixKey, sharedUsersKey] as const) {
    if (providers.length === 0 && view.isSet(key)) diagnostics.warn(`${key} has no effect: no listener has an identity provider`);
  }
  if (!hasGroups && superUsersOf(view.string('super.users')).some((name) => name.startsWith(groupPrincipalPrefix)))
    diagnostics.warn(`the groups in super.users have no effect without ${groupsClaimKey}`);
}

type ListenerProvider = ProviderSettings & { readonly listener: string };

function isSameProvider(one: ProviderSettings, other: ProviderSettings): boolean {
  const hasIssuers = one.rules.issuer !== null && other.rules.issuer !== null;
  return hasIssuers ? one.rules.issuer === other.rules.issuer : one.url === other.url;
}

/** A prefix that is set for one of the two listeners shows that the operator wants them to share their groups. */
function checkSharedGroups(
  view: ConfigView,
  [one, other]: readonly [ListenerProvider, ListenerProvider],
  diagnostics: ConfigDiagnostics,
): void {
  const hasGroups = one.rules.groupsClaim !== undefined && other.rules.groupsClaim !== undefined;
  if (!hasGroups || isSameProvider(one, other) || one.rules.groupPrefix !== other.rules.groupPrefix) return;
  const hasOwnPrefix = ({ listener }: ListenerProvider): boolean =>
    new ListenerSettings(view, listener).forMechanism('OAUTHBEARER').prefixedText(groupPrefixKey) !== null;
  if (hasOwnPrefix(one) || hasOwnPrefix(other)) return;
  diagnostics.error(
    groupPrefixKey,
    `listeners ${one.listener} and ${other.listener} take groups from different issuers under the same prefix, so each issuer ` +
      `could grant the permissions of the other's groups; set listener.name.${other.listener.toLowerCase()}.${groupPrefixKey} ` +
      'to another prefix, or to the same one if they have the same groups',
  );
}

function httpConflictProblem(one: ListenerProvider, other: ListenerProvider, sources: PasswordSources): string | null {
  const sourceCount = [one, other].filter(({ listener }) => sources.listeners.includes(listener)).length;
  const [first, second] = [one.rules.audiences, other.rules.audiences];
  const sharesAudience = first.length === 0 || second.length === 0 || first.some((audience) => second.includes(audience));
  if (sourceCount < (sources.isExplicit === true ? 2 : 1) || !sharesAudience || !isSameProvider(one, other)) return null;
  const compared = [
    'subjectClaim',
    'principalPrefix',
    'groupsClaim',
    'requiresGroups',
    'omitsEmptyGroups',
    'groupsDelimiter',
    'groupPrefix',
  ] as const;
  if (compared.every((rule) => one.rules[rule] === other.rules[rule])) return null;
  return `accept the same tokens under different rules, so the HTTP ports may reject some of them; ${chooseListenerRemedy}`;
}

function checkMapping(settings: ListenerSettings, diagnostics: ConfigDiagnostics): void {
  const key = 'ssl.principal.mapping.rules';
  try {
    principalMapping(settings.string(key) ?? 'DEFAULT');
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    diagnostics.error(settings.nameOf(key), error.message);
  }
}

function checkPasswordSources(view: ConfigView, { listeners }: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  // Skip the check on a controller-only node. It has no client listeners, but may share its config file with the brokers.
  if (listeners.length === 0) return;
  const known = [...listeners.filter(({ protocol }) => protocol.startsWith('SASL')).map(({ name }) => name), ...scramMechanisms];
  for (const source of view.list(passwordSourcesKey)) {
    if (known.includes(source.toUpperCase())) continue;
    diagnostics.error(
      passwordSourcesKey,
      `${source} is neither a SASL listener nor a SCRAM mechanism; use one or more of ${known.join(', ')}`,
    );
  }
}

/** Warns about an HTTP port that accepts no logins. */
function checkHttpLogins(view: ConfigView, { listeners }: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  if (listeners.length === 0 || !isHttpLoginRequired(view, listeners)) return;
  if (view.number('admin.port') >= 0 && view.string('jackdaw.console') !== 'off' && !hasLogins(view, listeners, 'admin'))
    diagnostics.warn(noLoginsWarning('the console', 'admin'));
  if (view.number('schema.registry.port') >= 0 && !hasLogins(view, listeners, 'schema.registry'))
    diagnostics.warn(noLoginsWarning('schema.registry.port', 'schema.registry'));
}

/**
 * Warns about an HTTP port on which passwords cross the network without TLS. That happens only if the operator has asked for it,
 * or if no client listener has a certificate that the port could use.
 */
function checkHttpEncryption(view: ConfigView, { listeners }: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  const inheritedTls = inheritedTlsOf(view, listeners);
  for (const port of httpPortNames) {
    const key = `${port}.security.protocol` as const;
    if (inheritedTls.has(port)) {
      const clientAuthKey = `listener.name.${port}.ssl.client.auth`;
      if (new ListenerSettings(view, port).prefixedText('ssl.client.auth') === 'required')
        diagnostics.error(key, `${clientAuthKey}=required applies only if this is set to SSL; set it, or remove that key`);
    } else if (view.string(key) !== 'SSL' && takesRemoteCredentials(view, listeners, port)) {
      diagnostics.warn(
        `${port}.port takes passwords from other machines without TLS: anyone who can intercept network traffic can read ` +
          `them; unless a proxy terminates TLS, set ${key}=SSL or ${port}.host=127.0.0.1`,
      );
    }
  }
}

function checkMetricsPassword(view: ConfigView, diagnostics: ConfigDiagnostics): void {
  const password = metricsPasswordOf(view);
  if (password === null || password.length >= minMetricsPasswordLength) return;
  const problem = `it has ${password.length} characters, but needs at least ${minMetricsPasswordLength}`;
  diagnostics.error(metricsPasswordKey, `${problem}; generate one with: openssl rand -hex 16`);
}

function hasLogins(view: ConfigView, listeners: NetworkConfig['listeners'], port: HttpPortName): boolean {
  const sources = passwordSourcesOf(view, listeners, port);
  const mechanisms = sources.listeners.flatMap((name) => saslSettings(new ListenerSettings(view, name)));
  const hasPasswords = sources.storedMechanisms.length > 0 || mechanisms.some(({ name }) => name !== 'OAUTHBEARER');
  const hasSignOn = port === 'admin' && view.isSet('jackdaw.console.oidc.client.id');
  return hasPasswords || hasSignOn || acceptsCertificates(view, port);
}

function noLoginsWarning(subject: string, port: HttpPortName): string {
  return (
    `${subject} requires a login, but accepts none: it does not ask for certificates, and no client listener accepts a ` +
    `password alone; set ${port}.security.protocol=SSL and listener.name.${port}.ssl.client.auth=required, or name a SASL ` +
    `listener or a SCRAM mechanism in ${passwordSourcesKey}`
  );
}

/** Detects a controller listener that is less protected than the client listeners. */
function checkControllerListener(view: ConfigView, nodeId: number, network: NetworkConfig, diagnostics: ConfigDiagnostics): void {
  const config = { view, ...network };
  if (!isControllerListenerOpen(config)) return;
  const isAlone = mayBeAlone(view, nodeId, network);
  if (lacksBrokerLogin(config)) {
    const [problem, remedy] = [openListenerProblem(config), brokerLoginRemedy(config)];
    if (isAlone) diagnostics.warn(`this broker admits no other node, because ${problem}. To form a larger cluster, ${remedy}`);
    else diagnostics.error('listener.security.protocol.map', `${problem}; ${remedy}`);
    return;
  }
  // Anonymous clients have full access anyway, so only encryption is at stake. An explicit PLAINTEXT gives that up.
  const secured = network.listeners.find(({ protocol }) => protocol !== 'PLAINTEXT');
  const { name, port } = network.controllerListener;
  if (secured === undefined || isAlone || hasExplicitLinkProtocol(view, name)) return;
  diagnostics.error(
    'security.inter.broker.protocol',
    `listener ${secured.name} is secured, but inter-broker traffic on ${name}, port ${port}, is unauthenticated and ` +
      'unencrypted; set this to SSL (with certificates), or to PLAINTEXT if only brokers can reach that port',
  );
}

/** True if the config names no other node. A single bootstrap server with this node's port may be the node itself. */
function mayBeAlone(view: ConfigView, nodeId: number, network: NetworkConfig): boolean {
  const { listeners, voters, bootstrapServers, controllerListener } = network;
  if (listeners.length === 0 || !view.list('process.roles').includes('controller')) return false;
  const hasOtherServers = bootstrapServers.some(
    (address, index) => index > 0 || !address.endsWith(`:${controllerListener.port}`),
  );
  return !hasOtherServers && voters.every(({ id }) => id === nodeId);
}

function hasExplicitLinkProtocol(view: ConfigView, controllerListenerName: string): boolean {
  const map = view.isSet('listener.security.protocol.map') ? (view.string('listener.security.protocol.map') ?? '') : '';
  return (
    view.isSet('security.inter.broker.protocol') ||
    view.isSet('inter.broker.listener.name') ||
    map.toUpperCase().includes(`${controllerListenerName}:`)
  );
}
