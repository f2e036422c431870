/**
 * What the functions in this folder share: the parts that exist before them, and the few that only exist after them.
 */
import type { LogManager } from '@jackdaw/log';
import type { Dispatcher } from '../../api/dispatch/dispatcher.ts';
import type { TopicCreation } from '../../api/shared/topic-creation.ts';
import type { PeerService } from '../../core/peers/peer-service.ts';
import type { BrokerLifecycle } from '../../core/quorum/broker-lifecycle.ts';
import type { Maintenance } from '../../core/storage/maintenance.ts';
import type { FeatureHost } from '../../features/host/feature-host.ts';
import type { WebCore } from '../../web/api-port/web-core.ts';
import type { NodeEnvironment } from '../environment.ts';
import type { LocalRegistration } from '../local-registration.ts';
import type { NodeCore } from '../node-core.ts';
import type { Ports } from '../ports.ts';
import type { Serving } from '../serving.ts';
import type { SicknessWatch } from '../sickness-watch.ts';

/** A node whose storage is open, and whose ports are not bound yet. */
export interface OpenNode {
  readonly environment: NodeEnvironment;
  readonly logManager: LogManager;
  readonly registration: LocalRegistration;
  readonly core: NodeCore;
  readonly ports: Ports;
}

/**
 * The cycles between a node's parts. Each function returns a part that is created after one of its users, so it throws if it is
 * called while that user is constructed. A function in this folder declares the cycles that it takes part in with `Pick`.
 */
export interface Cycles {
  /**
   * The lifecycle sends heartbeats through the controller client, with reports from the replicas and the sickness watch. They all
   * need its broker epoch or its state, and ask it for early heartbeats.
   */
  readonly lifecycle: () => BrokerLifecycle;
  /** The watch measures the followers' lag, and the leaders allow for a pause that it has seen. */
  readonly sickness: () => SicknessWatch;
  /** The coordinators create their internal topics, and the audit rules of a creation may read groups and replicas. */
  readonly topicCreation: () => TopicCreation;
  /** The features run on the replicas, and are notified of their roles and of a full disk. */
  readonly features: () => FeatureHost;
  /** Maintenance needs the lifecycle and so the sickness watch, which starts retention early on a full disk. */
  readonly maintenance: () => Maintenance;
  /** The peer client passes a request for this broker directly to the service, whose handlers use that client. */
  readonly peerService: () => PeerService;
  /** The dispatcher reports finished requests to the health checks and the metrics, which also read its waiting requests. */
  readonly dispatcher: () => Dispatcher;
  /** The API port sends requests through the dispatcher, whose metrics include that port's. */
  readonly web: () => WebCore | null;
  /** The node begins to serve when the lifecycle is unfenced, with parts that need the lifecycle. */
  readonly serving: () => Serving;
}
