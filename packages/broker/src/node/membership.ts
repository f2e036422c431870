/**
 * This process's cluster membership: its registration, the check that no other process has its node id, and how both affect
 * /health/ready.
 */
import type { BrokerRegistrationRequestDraft } from '@jackdaw/protocol';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { addressText } from '../runtime/config/endpoints.ts';
import { rpcAddressOf } from '../core/quorum/rpc-address.ts';
import type { NodeCore } from './node-core.ts';
import type { BrokerLog } from '../web/observability/broker-log.ts';
import type { Health } from '../web/observability/health.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import {
  BrokerLifecycle,
  type BrokerLifecycleOptions,
  type DirectoryStates,
  type LoadReport,
} from '../core/quorum/broker-lifecycle.ts';
import type { ControllerClient } from '../core/quorum/controller-client.ts';
import { NodeIdGuard } from '../core/quorum/node-id-guard.ts';
import { maxProbeMs, PeerProbe } from '../core/quorum/peer-probe.ts';

export interface MembershipOptions extends Pick<
  BrokerLifecycleOptions,
  'recovery' | 'logPosition' | 'sickness' | 'uncommittedTails' | 'busyPartitions'
> {
  readonly config: BrokerConfig;
  readonly platform: Platform;
  readonly core: NodeCore;
  readonly controller: ControllerClient;
  readonly health: Health;
  readonly log: BrokerLog;
  readonly incarnationId: string;
  readonly clusterId: string;
  readonly registration: () => BrokerRegistrationRequestDraft;
  readonly load: (withSizes: boolean) => LoadReport;
  readonly directories: () => DirectoryStates;
  readonly onRegistered: (brokerEpoch: number) => void;
  readonly onUnfenced: () => void;
  readonly onFatal: (error: Error) => void;
}

export class Membership {
  readonly lifecycle: BrokerLifecycle;
  readonly ownId: NodeIdGuard;
  readonly #peers: PeerProbe;
  readonly #options: MembershipOptions;

  constructor(options: MembershipOptions) {
    this.#options = options;
    this.lifecycle = this.#newLifecycle();
    this.ownId = this.#newOwnId();
    this.#peers = this.#newPeerProbe();
  }

  /** Calls `join` to join the quorum, and starts the registration, once no other process is known to have this node id. */
  start(join: () => void): void {
    this.ownId.start(() => {
      join();
      if (!this.#options.config.roles.broker) return;
      this.#options.core.metadata.subscribe((delta, image) => {
        if (delta.changedBrokers.size > 0) this.#peers.onBrokers(image);
      });
      this.lifecycle.start();
    });
  }

  stop(): void {
    this.ownId.close();
    this.#peers.close();
    this.lifecycle.stop();
  }

  #newLifecycle(): BrokerLifecycle {
    const { config, platform, controller, core, health, log } = this.#options;
    const { registration, load, directories, onRegistered, onUnfenced, onFatal } = this.#options;
    return new BrokerLifecycle({
      controller,
      registration,
      load,
      directories,
      onRegistered,
      onUnfenced,
      unreachedBrokers: () => this.#peers.unreached,
      sickness: this.#options.sickness,
      recovery: this.#options.recovery,
      uncommittedTails: this.#options.uncommittedTails,
      busyPartitions: this.#options.busyPartitions,
      logPosition: this.#options.logPosition,
      nodeId: config.nodeId,
      clock: platform.clock,
      timers: platform.scheduler,
      metadata: core.metadata,
      heartbeatIntervalMs: config.view.number('broker.heartbeat.interval.ms'),
      sessionTimeoutMs: config.view.number('broker.session.timeout.ms'),
      onFenced: () => {
        health.onOut('the controller has fenced this broker');
        log.warn({}, 'fenced by the controller');
      },
      onRegistrationLost: () => {
        health.onOut("the controller has dropped this broker's registration; registering again");
        log.warn(
          {},
          "the controller no longer recognizes this broker's registration: writes are rejected until it has registered " +
            'again',
        );
        this.ownId.checkSoon();
      },
      onDuplicate: () => this.ownId.checkSoon(),
      onFailure: (what, error) => log.warnRateLimited({ err: error }, `failed to ${what}, will retry`),
      onRejected: (error) => onFatal(this.ownId.explain(error)),
    });
  }

  #newPeerProbe(): PeerProbe {
    const { config, platform, log, incarnationId, clusterId } = this.#options;
    const listenerName = config.controllerListener.name;
    return new PeerProbe({
      nodeId: config.nodeId,
      incarnationId,
      clusterId,
      listenerName,
      rpc: platform.rpc,
      clock: platform.clock,
      timers: platform.scheduler,
      onChange: () => this.lifecycle.reportNow(),
      onGivenUp: (broker, address) =>
        log.warn(
          { broker, address },
          `broker ${broker} has been unreachable at ${address} for ${maxProbeMs / 1_000} s, so this broker cannot replicate ` +
            `the partitions that it leads: check the network, and its ${listenerName} address in advertised.listeners`,
        ),
    });
  }

  #newOwnId(): NodeIdGuard {
    const { config, platform, core, health, log, incarnationId, clusterId, onFatal } = this.#options;
    const { nodeId } = config;
    const ownAddress = (): string => (core.endpoint === null ? '' : addressText(core.endpoint));
    return new NodeIdGuard({
      nodeId,
      incarnationId,
      clusterId,
      ownAddress,
      rpc: platform.rpc,
      clock: platform.clock,
      timers: platform.scheduler,
      addresses: () => {
        const registered = rpcAddressOf(core.metadata.image, nodeId, config.controllerListener.name);
        return [...core.members.addressesOf(nodeId), ...(registered === undefined ? [] : [registered])];
      },
      isSettled: () => (config.roles.broker ? this.lifecycle.isUnfenced : this.#isRecordedVoter(ownAddress())),
      giveUpAfterMs: 2 * config.view.number('broker.session.timeout.ms'),
      onTaken: (message) => {
        health.onIdTaken(message);
        this.lifecycle.onIdTaken(true);
        log.warnRateLimited({}, message);
      },
      onFree: () => {
        health.onIdTaken(null);
        this.lifecycle.onIdTaken(false);
        log.info({}, `the other process with node.id=${nodeId} has exited`);
      },
      onRejected: onFatal,
    });
  }

  /** Whether the quorum's log lists this process as the voter. A controller-only node has no registration to check instead. */
  #isRecordedVoter(ownAddress: string): boolean {
    const { core, config } = this.#options;
    const { voters, directoryId } = core.quorum.status;
    const own = voters.find(({ id }) => id === config.nodeId);
    return own?.directoryId === directoryId && core.members.addressesOf(config.nodeId)[0] === ownAddress;
  }
}
