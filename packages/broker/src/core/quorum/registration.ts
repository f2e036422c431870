/**
 * Builds the BrokerRegistration request.
 */
import { backupCapability, supportedFeatures, tierCapability } from '@jackdaw/metadata';
import type { BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import { hasTier, type BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { BoundListener } from '../../runtime/config/bound-listener.ts';
import { loginCapabilities } from '../security/broker-login.ts';
import { fileSettingsOf } from './file-settings.ts';
import type { PreviousRun } from './last-registration.ts';

export interface RegistrationInfo {
  readonly clusterId: string;
  readonly incarnationId: string;
  /** The Kafka listeners plus the gRPC listener, which followers look up by name. */
  readonly listeners: readonly BoundListener[];
  readonly logDirs: readonly string[];
  readonly logDirPaths: readonly { readonly id: string; readonly path: string }[];
  readonly previous: PreviousRun;
}

/** The ids of Kafka's `SecurityProtocol` enum. */
const protocolIds = { PLAINTEXT: 0, SSL: 1, SASL_PLAINTEXT: 2, SASL_SSL: 3 } as const;

export function registrationOf(config: BrokerConfig, info: RegistrationInfo): BrokerRegistrationRequestDraft {
  return {
    brokerId: config.nodeId,
    clusterId: info.clusterId,
    incarnationId: info.incarnationId,
    listeners: info.listeners.flatMap(({ name, advertised, protocol }) =>
      advertised === null
        ? []
        : [{ name, host: advertised.host, port: advertised.port, securityProtocol: protocolIds[protocol] }],
    ),
    fallbackHosts: [...config.fallbackHosts],
    features: [
      ...supportedFeatures,
      ...(hasTier(config) ? [tierCapability] : []),
      ...(config.backup === null ? [] : [backupCapability]),
      ...loginCapabilities(config),
    ],
    fileSettings: fileSettingsOf(config),
    rack: config.rack,
    machine: config.machine,
    instance: config.instance,
    logDirs: [...info.logDirs],
    logDirPaths: [...info.logDirPaths],
    previousBrokerEpoch: info.previous.brokerEpoch,
    wholeSinceIncarnationIds: [...info.previous.incarnationIds],
  };
}
