/**
 * Lists what a broker's config file says about the settings that guard data or access, for its registration. Flags and
 * environment variables count as the file, but dynamic configs do not.
 */
import { createHash } from 'node:crypto';
import {
  anonymousClientsKey,
  authorizerKey,
  brokerKeyNamed,
  canonicalConfigText,
  ConfigView,
  loginsSetting,
  rememberedKeys,
  requirementStates,
  synonymSettingsOf,
  writtenValueOf,
  type BrokerKey,
  type ConfigMap,
  type FileSetting,
} from '@jackdaw/metadata';
import { authorizerSettingsOf } from '../../runtime/config/access-config.ts';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import { rejectsAnonymousClients } from '../security/client-login.ts';

/** Setting one of these to its documented default is not the same as leaving it out. */
const keysWithAutomaticDefault: ReadonlySet<string> = new Set<BrokerKey>([
  'default.replication.factor',
  'min.insync.replicas',
  'offsets.topic.replication.factor',
  'transaction.state.log.min.isr',
  'transaction.state.log.replication.factor',
]);

/** The keys that the cluster does not remember, but that health compares between brokers, also with a listener's prefix. */
const comparedKeys: ReadonlySet<string> = new Set<string>([
  ...keysWithAutomaticDefault,
  ...([
    'allow.everyone.if.no.acl.found',
    'connections.max.reauth.ms',
    'delegation.token.max.lifetime.ms',
    'delegation.token.secret.key',
    'delete.topic.enable',
    'jackdaw.acks1.mode',
    'jackdaw.audit.log.enable',
    'jackdaw.audit.topic.enable',
    'jackdaw.console.public.metrics',
    'jackdaw.durability',
    'jackdaw.http.password.sources',
    'jackdaw.ignored.guards',
    'jackdaw.inter.broker.network.trusted',
    'jackdaw.plaintext.brokers.allowed',
    'jackdaw.store.url',
    'log.cleaner.delete.retention.ms',
    'log.cleaner.min.compaction.lag.ms',
    'log.flush.interval.messages',
    'log.flush.interval.ms',
    'log.message.timestamp.type',
    'log.retention.bytes',
    'producer.id.expiration.ms',
    'remote.log.storage.system.enable',
    'sasl.enabled.mechanisms',
    'ssl.client.auth',
    'ssl.principal.mapping.rules',
    'super.users',
    'transaction.partition.verification.enable',
    'transactional.id.expiration.ms',
    'unclean.leader.election.enable',
  ] satisfies BrokerKey[]),
]);

/** The rules for accepting a token are compared too. How often a broker fetches the provider's keys is its own affair. */
const tokenRulePattern = /^(jackdaw\.)?sasl\.oauthbearer\.(?!jwks\.endpoint\.re)/;

const digestLength = 12;

export function fileSettingsOf({ view, listeners }: Pick<BrokerConfig, 'view' | 'listeners'>): FileSetting[] {
  const file = view.ownStaticConfig;
  const own = new ConfigView(file, view.references);
  const requirements = new Map([
    [loginsSetting, requirementState(rejectsAnonymousClients({ view: own, listeners }), own.boolean(anonymousClientsKey))],
    [authorizerKey, requirementState(authorizerSettingsOf(own) !== null, own.isSet(authorizerKey))],
  ]);
  const remembered = rememberedKeys.flatMap((key) => {
    const value = requirements.get(key.name) ?? writtenValueOf(key, file);
    return value === undefined ? [] : [{ name: key.name, value }, ...synonymSettingsOf(key, file)];
  });
  return [...remembered, ...comparedSettingsOf(file)];
}

function requirementState(isOn: boolean, isMentioned: boolean): string | undefined {
  if (isOn) return requirementStates.required;
  return isMentioned ? requirementStates.off : undefined;
}

/** Returns digests, because a value can be long. Nothing is derived from a secret, so only its presence is compared. */
function comparedSettingsOf(file: ConfigMap): FileSetting[] {
  return [...file].flatMap(([name, text]) => {
    const key = brokerKeyNamed(name);
    if (key === undefined || !(comparedKeys.has(key.name) || tokenRulePattern.test(key.name))) return [];
    const value = canonicalConfigText(key, text);
    const isDefault = name === key.name && !keysWithAutomaticDefault.has(name) && value === (key.defaultValue ?? '');
    if (isDefault) return [];
    const isSet = key.type === 'list' || name === 'super.users';
    const items = isSet ? value.split(key.type === 'list' ? ',' : ';').map((item) => item.trim()) : [value];
    const compared = key.sensitive ? '' : JSON.stringify(items.filter((item) => item !== '').sort());
    return [
      { name: name.toLowerCase(), value: createHash('sha256').update(compared).digest('base64url').slice(0, digestLength) },
    ];
  });
}
