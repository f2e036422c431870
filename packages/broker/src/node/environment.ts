/**
 * What a node has before it opens its storage: its identity, its platform, and the logging and health state that its components
 * share.
 */
import { EventEmitter } from 'node:events';
import type { Limits } from '@jackdaw/base';
import { ProducerMemory, VolumeGuard, type LogDirectory, type PartitionLog } from '@jackdaw/log';
import { uuidBytes, uuidOf } from '@jackdaw/protocol';
import type { SoftState } from '@jackdaw/raft';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { createLogger } from '../runtime/logging/logger.ts';
import { Loggers } from '../runtime/logging/loggers.ts';
import { BrokerLog } from '../web/observability/broker-log.ts';
import { Health } from '../web/observability/health.ts';
import { RecentRequests } from '../web/observability/recent-requests.ts';
import { limitsOf } from '../runtime/platform/broker-limits.ts';
import { withCheckedVolumes } from '../core/storage/checked-volumes.ts';
import { DiskMonitor } from '../runtime/platform/disk-monitor.ts';
import { DiskProbe } from '../runtime/platform/disk-probe.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import { systemPlatform, withMemoryLimit } from '../runtime/platform/system-platform.ts';
import { GenerationFence } from '../core/quorum/generation-fence.ts';
import type { SettledNode } from '../core/quorum/join-cluster.ts';
import { TrafficCounters } from '../core/replica/traffic-counters.ts';
import { BrokerSecurity } from '../core/security/broker-security.ts';
import { RecentDamage } from '../core/storage/recent-damage.ts';
import { TimerWheel } from '../runtime/time/timer-wheel.ts';
import type { StartOptions } from './started-broker.ts';
import { AuditTrail } from '../core/security/audit-trail.ts';

/** Events from a node's logs and quorum. Those are opened first, so the components that are built on them subscribe later. */
type NodeEvents = EventEmitter<{
  /** A log's records are now durable up to `log.durableOffset`. */
  durable: [log: PartitionLog];
  /** A log has met a corrupt batch, at `log.damagedFrom`, while it rebuilt an index or its producer state. */
  corrupt: [log: PartitionLog];
  /** A group commit of the logs completed. */
  synced: [durationMs: number];
  directoryFailed: [directory: LogDirectory, cause: Error];
  softState: [state: SoftState];
  /** One of this node's quorum proposals committed. */
  committed: [durationMs: number];
  /** The local active controller elected a new partition leader, `durationMs` after the old one was lost. */
  partitionFailover: [durationMs: number];
  /** This node learned of a new quorum leader, `durationMs` after it lost the last one. */
  controllerFailover: [durationMs: number];
  /** At least half of the voters refuse connections. Emitted repeatedly. */
  quorumGone: [];
  /** A voter reports that another process, at `address`, has this node's id. Emitted repeatedly. */
  idTaken: [address: string];
  /** The node hit an unrecoverable error and must stop. */
  fatal: [error: Error];
}>;

export class NodeEnvironment {
  readonly config: BrokerConfig;
  readonly settled: SettledNode;
  readonly options: StartOptions;
  /** The id with which this process registers with the controller. */
  readonly incarnationId: string;
  readonly loggers: Loggers;
  readonly log: BrokerLog;
  readonly damage: RecentDamage;
  readonly audit: AuditTrail;
  readonly timers: TimerWheel;
  readonly limits: Limits;
  readonly producerMemory: ProducerMemory;
  readonly security: BrokerSecurity;
  readonly fence = new GenerationFence();
  readonly volumes: VolumeGuard;
  readonly disks: DiskMonitor;
  readonly diskProbe: DiskProbe;
  /** The platform, with monitored disks, and inter-node links secured as configured and labeled with the quorum's generation. */
  readonly platform: Platform;
  readonly health = new Health();
  readonly traffic = new TrafficCounters();
  readonly requests: RecentRequests;
  readonly events: NodeEvents = new EventEmitter();

  constructor(settled: SettledNode, options: StartOptions) {
    const { config } = settled;
    const platform = withMemoryLimit(options.platform ?? systemPlatform, config.view.number('jackdaw.memory.bytes'));
    const { clock, scheduler, random } = platform;
    this.config = config;
    this.settled = settled;
    this.options = options;
    this.loggers = new Loggers(options.logger ?? createLogger({ nodeId: config.nodeId, ...config.log }));
    this.timers = new TimerWheel(clock, scheduler);
    this.limits = limitsOf(config.view, platform);
    this.producerMemory = new ProducerMemory(this.limits.ledgerOf('producerState'));
    const stateLedgers = [this.producerMemory.ledger, this.limits.ledgerOf('scheduledRecords')];
    platform.batchMemory?.exclude(() => stateLedgers.reduce((sum, { used }) => sum + used, 0));
    this.requests = new RecentRequests(clock);
    this.incarnationId = uuidOf(random.bytes(uuidBytes));
    this.audit = new AuditTrail({
      nodeId: config.nodeId,
      incarnationId: this.incarnationId,
      clock,
      timers: this.timers,
      logger: config.view.boolean('jackdaw.audit.log.enable') ? this.loggers.audit : null,
    });
    this.damage = new RecentDamage(clock);
    this.log = new BrokerLog(this.loggers, { clock, timers: scheduler, loop: platform.loop }, this.audit, this.damage);
    this.security = new BrokerSecurity(config, platform, this.log);
    const secured = this.security.platform;
    this.volumes = new VolumeGuard(platform.fs);
    this.disks = new DiskMonitor(withCheckedVolumes(platform, this.volumes, config), [...config.logDirs, config.metadataLogDir]);
    this.diskProbe = new DiskProbe(this.disks, clock);
    const { fs, openDatabase } = this.disks;
    this.platform = { ...secured, fs, openDatabase, rpc: this.fence.outgoing(secured.rpc) };
    this.health.whenReady.catch(() => undefined);
  }

  close(): void {
    this.security.close();
    this.volumes.close();
    this.timers.close();
    this.log.end();
  }
}
