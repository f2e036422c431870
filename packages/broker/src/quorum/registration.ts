/**
 * Builds the BrokerRegistration request.
 */
import { supportedFeatures } from '@jackdaw/metadata';
import type { BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import type { BrokerConfig } from '../config/broker-config.ts';
import type { BoundListener } from '../config/bound-listener.ts';
import type { FormerRun } from './last-registration.ts';

export interface RegistrationFacts {
  readonly clusterId: string;
  readonly incarnationId: string;
  /** The Kafka listeners plus the gRPC listener, which followers look up by name. */
  readonly listeners: readonly BoundListener[];
  readonly logDirs: readonly string[];
  readonly former: FormerRun;
}

/** The ids of Kafka's `SecurityProtocol` enum. */
const protocolIds = { PLAINTEXT: 0, SSL: 1, SASL_PLAINTEXT: 2, SASL_SSL: 3 } as const;

export function registrationOf(config: BrokerConfig, facts: RegistrationFacts): BrokerRegistrationRequestDraft {
  return {
    brokerId: config.nodeId,
    clusterId: facts.clusterId,
    incarnationId: facts.incarnationId,
    listeners: facts.listeners.flatMap(({ name, advertised, protocol }) =>
      advertised === null
        ? []
        : [{ name, host: advertised.host, port: advertised.port, securityProtocol: protocolIds[protocol] }],
    ),
    features: [...supportedFeatures],
    rack: config.rack,
    logDirs: [...facts.logDirs],
    previousBrokerEpoch: facts.former.brokerEpoch,
    wholeSinceIncarnationIds: [...facts.former.incarnationIds],
  };
}
