/**
 * Implements the console's host interface on top of the broker's services.
 */
import { hostname } from 'node:os';
import type { NodeId } from '@jackdaw/base';
import { softwareVersion } from '@jackdaw/client';
import type { ConsoleHost, ConsoleSettings, MayDo } from '@jackdaw/console';
import type { LargeBatches } from '@jackdaw/http';
import {
  isBrokerTopic,
  balanceSettings,
  brokerConfigKeys,
  brokerKeyNamed,
  brokerOfLink,
  effectiveTopicConfigText,
  hasOpenDirectory,
  queueOfTopic,
  grownReplicationFactor,
  topicConfigKeys,
  reliesOnZooKeeper,
  zooKeeperWarning,
} from '@jackdaw/metadata';
import { isDeadLetterTopic } from '../../features/delivery/dead-letter-target.ts';
import { isLoopbackHost } from '../../runtime/config/endpoints.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import type { MetadataState } from '../../core/quorum/metadata-state.ts';
import type { QuorumDriver } from '../../core/quorum/quorum-driver.ts';
import type { QuorumMembers } from '../../core/quorum/quorum-members.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { isHttpLoginRequired } from '../../core/security/http-login.ts';
import { acceptedMechanisms } from '../../core/security/super-user-logins.ts';
import type { ClientLinks } from './client-links.ts';
import { listRestorePoints } from './console-backup.ts';
import type { ConsoleBroker } from './console-broker.ts';
import type { ConsoleLogins } from './console-logins.ts';
import { consoleSchemas } from './console-schemas.ts';
import type { HeaderLogins } from './header-logins.ts';
import { loginCheckRunner } from './login-checks.ts';
import type { StatsLinks } from './stats-links.ts';
import type { ConversionThread } from './conversion-thread.ts';
import type { ScanThread } from './scan-thread.ts';
import { to } from '../../core/security/access-guard.ts';
import { actorOf } from '../../core/security/audit-entry.ts';

/** The node-level state that the console displays. */
export interface ShownNode {
  readonly metadata: MetadataState;
  readonly quorum: QuorumDriver;
  readonly members: QuorumMembers;
  /** The peers whose connections were lost, with the time of the loss. */
  readonly silentPeers: ReadonlyMap<NodeId, number>;
}

export interface ConsoleHostParts extends Pick<ConsoleHost, 'identityProvider' | 'peerSessions' | 'health'> {
  readonly services: ConsoleBroker;
  readonly core: ShownNode;
  readonly platform: Platform;
  readonly clients: ClientLinks;
  readonly stats: StatsLinks;
  readonly logins: ConsoleLogins;
  readonly headerLogins: HeaderLogins;
  readonly scans: ScanThread;
  readonly largeBatches: LargeBatches;
  readonly conversions: ConversionThread;
  readonly onError: (error: unknown) => void;
}

export function consoleHostOf({ services, core, platform, ...parts }: ConsoleHostParts): ConsoleHost {
  const { config, access, topicConfigs } = services;
  const { view, listeners } = config;
  const hasUsers = isHttpLoginRequired(view, listeners);
  const runCheck = loginCheckRunner(services.limits.ledgerOf('consoleConnections'));
  return {
    nodeId: services.nodeId,
    limits: services.limits,
    version: softwareVersion,
    settings: settingsOf(services, hasUsers),
    clock: platform.clock,
    scheduler: platform.scheduler,
    random: platform.random,
    codecs: services.codecs,
    shownListener: config.interBrokerListenerName ?? listeners[0]?.name ?? null,
    clusterId: services.clusterId,
    cluster: services.image,
    quorum: () => {
      const { leaderId, term } = core.quorum.softState;
      return { leaderId, term, voters: core.members.voterIds };
    },
    health: parts.health,
    silentSince: (brokerId) => core.silentPeers.get(brokerId) ?? null,
    topicSettings: (name) => {
      const { minInsyncReplicas, retentionMs, retentionBytes, isCompacting, isDeleting } = topicConfigs.of(name);
      const unlimited = { retentionMs: -1, retentionBytes: -1 };
      const isSchedule = topicConfigs.scheduledOf(name) !== null;
      return {
        minInsyncReplicas,
        isCompacting,
        isSchedule,
        isDeadLetterTopic: isDeadLetterTopic(name, services.image()),
        ...(isDeleting ? { retentionMs, retentionBytes } : unlimited),
      };
    },
    defaultOf: (type, key) =>
      type === 'topic' ? effectiveTopicConfigText(key, new Map(), view) : (brokerConfigKeys.get(key)?.defaultValue ?? null),
    isSecret: (type, key) => (type === 'topic' ? topicConfigKeys.get(key) : brokerKeyNamed(key))?.sensitive !== false,
    deadLetterTopicOf: (groupId) => services.features.shares.partitions.configOf(groupId).deadLetterTopic,
    shareDeliveryOf: (groupId) => {
      const { isPaused, isOrdered } = services.features.shares.partitions.configOf(groupId);
      return { isPaused, isOrdered };
    },
    deadLetterTopics: () => {
      const image = services.image();
      return Array.from(image.topicsById.values(), ({ name }) => name).filter((name) => isDeadLetterTopic(name, image));
    },
    queueOf: (topic) => queueOfTopic(services.image(), topic),
    listRestorePoints: (query) => listRestorePoints(services, platform, query),
    ...(reliesOnZooKeeper(view.layers.staticBroker) && { loneBrokerWarning: zooKeeperWarning }),
    volumeWarning: view.string('jackdaw.volume.warning'),
    areMovesPaused: () => view.boolean('jackdaw.balance.paused'),
    draining: () => view.list('jackdaw.balance.drain').map(Number),
    balancer: () => ({
      ...balanceSettings(view),
      replicaFactors: new Map(
        Array.from(services.image().topicsById.values(), (topic) => [topic.name, grownReplicationFactor(topic, view)]),
      ),
      brokers: Array.from(services.image().brokers.values(), (broker) => {
        const { brokerId: nodeId, rack, machine, instance, fenced: isFenced } = broker;
        return { nodeId, rack, machine, instance, isFenced, isCordoned: !hasOpenDirectory(broker) };
      }),
    }),
    audit: ({ principal, address }, { needs = [], ...entry }) => {
      if (principal === null) return services.audit.record({ ...entry, principal, address, via: 'console' });
      const connection = { principal, remoteAddress: address, listenerName: 'console' };
      const guard = access.guardFor(connection, noApi);
      const grants = needs.map(({ operation, topic }) => guard.grantingGroup(to(operation, 'TOPIC'), topic));
      services.audit.record({ ...entry, ...actorOf({ connection }, grants) }, { isAdminRequest: true });
    },
    isInternalTopic: (name) => isBrokerTopic(services.image(), name),
    mayDo: ({ principal, address }): MayDo => {
      const guard = access.guardFor({ principal, remoteAddress: address }, noApi);
      return (operation, resourceType, name) => guard.wouldAllow({ operation, resourceType }, name);
    },
    authorize: ({ principal, address }): MayDo => {
      const guard = access.guardFor({ principal, remoteAddress: address }, 'console');
      return (operation, resourceType, name) => guard.allows({ operation, resourceType }, name);
    },
    mayDoSomewhere: ({ principal, address }, operation, resourceType) =>
      access.guardFor({ principal, remoteAddress: address }, noApi).allowsSomewhere({ operation, resourceType }),
    acceptedMechanisms: () => acceptedMechanisms(config),
    hasUsers,
    logIn: (login) => runCheck(login.address, () => parts.logins.logIn(login)),
    userOfCertificate: (certificate, address) => parts.logins.userOfCertificate(certificate, address),
    userOfToken: (exchange, address) =>
      parts.logins.acceptsTokens ? parts.headerLogins.userOfToken(exchange, address) : Promise.resolve(null),
    identityProvider: parts.identityProvider,
    peerSessions: parts.peerSessions,
    connect: (brokerId, user) => parts.clients.connect(brokerId, user),
    brokerAt: brokerOfLink,
    largeBatches: parts.largeBatches,
    scan: (request, owner) => parts.scans.scan(request, owner),
    schemas: config.api === null ? null : consoleSchemas(services, parts.conversions),
    statsOf: (brokerId) => parts.stats.sourceOf(brokerId),
    onError: parts.onError,
  };
}

/** A placeholder API key for permission checks that are not written to the audit log. */
const noApi = -1;

/** Returns the host names of this broker. */
export function hostNamesOf(listeners: readonly ListenerConfig[]): string[] {
  return [hostname(), ...listeners.flatMap(({ host, advertised }) => [host, advertised?.host ?? ''])];
}

function settingsOf({ config }: ConsoleBroker, hasUsers: boolean): ConsoleSettings {
  const { view, admin, listeners } = config;
  const url = view.string('jackdaw.console.url');
  const isOpenToOthers = !isLoopbackHost(admin?.host ?? '') || url !== null;
  return {
    // Without authentication, anyone who can reach the port could change everything, so writes require an explicit opt-in.
    isReadOnly: view.string('jackdaw.console') === 'read-only' || (!view.isSet('jackdaw.console') && !hasUsers && isOpenToOthers),
    publicUrl: url === null ? null : new URL(url),
    hostNames: () => [...hostNamesOf(listeners), admin?.host ?? ''],
    command: view.string('jackdaw.console.command') ?? 'jackdaw',
    devOptions: view.string('jackdaw.console.dev.options'),
  };
}
