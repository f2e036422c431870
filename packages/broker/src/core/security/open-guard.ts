/**
 * Creates a listener's guard from its settings: loads certificates, derives the keys of configured users and fetches the
 * identity provider's keys.
 */
import type { Clock, Timers } from '@jackdaw/base';
import { withFallbackTrust, type HttpProxy } from '@jackdaw/client/security';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import type { ConfiguredUsers } from './configured-users.ts';
import type { CredentialStore, ScramMechanism } from './credentials.ts';
import { KeySet } from './key-set.ts';
import { ListenerGuard, type SecurityLog } from './listener-guard.ts';
import type { ListenerSettings } from './listener-settings.ts';
import { oauthExchange } from './oauth-exchange.ts';
import { plainExchange } from './plain-exchange.ts';
import { anonymous } from './principal.ts';
import { principalMapping } from './principal-mapping.ts';
import { isSharedUser } from './provider-users.ts';
import type { SaslMechanism } from './sasl-login.ts';
import {
  groupsDelimiterKey,
  principalPrefixKey,
  saslSettings,
  sharedUsersKey,
  type MechanismSettings,
  type ProviderSettings,
} from './sasl-settings.ts';
import { scramExchange } from './scram-exchange.ts';
import { TlsAcceptor, type ClientAuth } from './tls-acceptor.ts';
import type { TlsContexts } from './tls-contexts.ts';

export interface GuardServices {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly users: Pick<ConfiguredUsers, 'credentialsFor' | 'addPlainUsers' | 'hasPassword'>;
  readonly log: SecurityLog;
  readonly proxy: HttpProxy | undefined;
  /** Aborted when the broker shuts down. */
  readonly closed: AbortSignal;
}

/** The maximum frame size before authentication, unless `sasl.server.max.receive.size` is set. Tokens are a few kilobytes. */
const defaultLoginFrameBytes = 64 * 1024;

/** `contexts` holds the listener's certificates if its protocol uses TLS. */
export async function openGuard(
  { name, protocol }: Pick<ListenerConfig, 'name' | 'protocol'>,
  settings: ListenerSettings,
  { contexts, services }: { readonly contexts: TlsContexts | null; readonly services: GuardServices },
): Promise<ListenerGuard | null> {
  if (protocol === 'PLAINTEXT') return null;
  const hasSasl = protocol.startsWith('SASL');
  const clientAuth = clientAuthOf(settings, hasSasl);
  const loginTimeoutMs = settings.number('jackdaw.login.timeout.ms');
  const maxFrameKey = 'sasl.server.max.receive.size';
  return new ListenerGuard({
    listener: name,
    acceptor: contexts === null ? null : new TlsAcceptor({ contexts, clientAuth, handshakeTimeoutMs: loginTimeoutMs }),
    mapping:
      hasSasl || clientAuth === 'none' ? null : principalMapping(settings.string('ssl.principal.mapping.rules') ?? 'DEFAULT'),
    mechanisms: hasSasl ? await openMechanisms(settings, contexts, services) : null,
    maxLoginFrameBytes: settings.isSet(maxFrameKey) ? settings.number(maxFrameKey) : defaultLoginFrameBytes,
    loginTimeoutMs,
    failureDelayMs: settings.number('connection.failed.authentication.delay.ms'),
    clock: services.clock,
    timers: services.timers,
    log: services.log,
  });
}

/** A SASL listener requests client certificates only if `ssl.client.auth` is set with the listener's prefix (KIP-684). */
export function clientAuthOf(settings: ListenerSettings, hasSasl: boolean): ClientAuth {
  const key = 'ssl.client.auth';
  if (hasSasl && settings.prefixedText(key) === null) return 'none';
  return (settings.string(key) ?? 'none') as ClientAuth;
}

async function openMechanisms(
  settings: ListenerSettings,
  contexts: TlsContexts | null,
  services: GuardServices,
): Promise<ReadonlyMap<string, SaslMechanism>> {
  const all = saslSettings(settings);
  const configured = new Map(
    all.flatMap((one): [ScramMechanism, ReadonlyMap<string, string>][] =>
      one.name === 'PLAIN' || one.name === 'OAUTHBEARER' ? [] : [[one.name, one.passwords]],
    ),
  );
  const credentials = await services.users.credentialsFor(configured);
  for (const one of all) if (one.name === 'PLAIN') services.users.addPlainUsers(one.passwords.keys());
  const mechanisms = new Map<string, SaslMechanism>();
  for (const one of all) mechanisms.set(one.name, openMechanism(one, { settings, contexts, credentials, services }));
  return mechanisms;
}

interface MechanismParts {
  readonly settings: ListenerSettings;
  readonly contexts: TlsContexts | null;
  readonly credentials: CredentialStore;
  readonly services: GuardServices;
}

function openMechanism(one: MechanismSettings, parts: MechanismParts): SaslMechanism {
  const { maxReauthMs } = one;
  if (one.name === 'PLAIN') return { maxReauthMs, begin: () => plainExchange(one.passwords) };
  if ('unsigned' in one) {
    return { maxReauthMs, begin: () => oauthExchange({ unsigned: one.unsigned, wallMs: () => parts.services.clock.wallMs() }) };
  }
  if (one.name !== 'OAUTHBEARER') {
    return { maxReauthMs, begin: () => scramExchange({ mechanism: one.name, credentials: parts.credentials }) };
  }
  const { contexts, services } = parts;
  const provider = { ...one.provider, tls: withFallbackTrust(one.provider.tls, contexts?.identity.trusted?.map(String)) };
  const keys = openKeySet(provider, parts);
  const wallMs = (): number => services.clock.wallMs();
  const settings = parts.settings.forMechanism(one.name);
  const unsplitWarning =
    `listener ${settings.listener}: a token's groups claim may be one group or a list, so every DENY for a group ` +
    `applies to its user; set ${groupsDelimiterKey} to its delimiter, or to none`;
  const onUnsplitGroups = (): void => services.log.warnRateLimited({}, unsplitWarning);
  const rules = { ...provider.rules, ...(!settings.isSet(groupsDelimiterKey) && { onUnsplitGroups }) };
  const sharedUsers = settings.list(sharedUsersKey);
  const checkUser = (name: string): string | null => checkTokenUser(name, sharedUsers, services.users);
  return { maxReauthMs, provider, begin: () => oauthExchange({ keys, rules, wallMs, checkUser }) };
}

/** The identity provider chooses its users' names, so a token must not get the permissions of a namesake in this cluster. */
function checkTokenUser(name: string, sharedUsers: readonly string[], users: GuardServices['users']): string | null {
  if (name === anonymous.name) return `${name} is the user of unauthenticated clients`;
  if (!users.hasPassword(name) || isSharedUser(name, sharedUsers)) return null;
  return (
    `a user with a password has the same name; set ${principalPrefixKey} to keep them apart, or add the name to ` +
    `${sharedUsersKey} if they are the same`
  );
}

/**
 * Starts fetching the identity provider's keys without waiting for them. If the provider is not up yet, the first login fetches
 * them again.
 */
function openKeySet(provider: ProviderSettings, { settings, services }: MechanismParts): KeySet {
  const { clock, timers, proxy, closed, log } = services;
  const onFailure = (error: unknown): void => log.onKeySetFailure(settings.listener, error);
  const keys = new KeySet({ ...provider, proxy, clock, timers, closed, onFailure });
  void keys.refresh();
  return keys;
}
