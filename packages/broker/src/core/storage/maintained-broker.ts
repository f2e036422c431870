/** The parts of the broker that periodic maintenance needs. */
import type { EventLoop, Timers } from '@jackdaw/base';
import type { LogManager } from '@jackdaw/log';
import type { Codecs } from '@jackdaw/protocol';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import type { ReplicaManager } from '../replica/replica-manager.ts';

export interface MaintainedBroker extends EventLoop {
  readonly config: BrokerConfig;
  readonly timers: Timers;
  readonly codecs: Codecs;
  readonly lifecycle: BrokerLifecycle;
  readonly logManager: LogManager;
  readonly replicas: ReplicaManager;
}
