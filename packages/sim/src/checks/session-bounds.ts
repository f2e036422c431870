/**
 * Checks the timing of broker fencing and ISR shrinking.
 *
 * - SilentBrokerIsFenced: a broker that could not reach a working controller for its session timeout is fenced (E13, A26).
 * - LivelyBrokerIsNotFenced: no session expires while every broker has been able to reach the controller (B19).
 * - StuckFollowerLeavesIsr: a follower that makes no progress for replica.lag.time.max.ms leaves the ISR (A16).
 */
import type { Partition } from '@jackdaw/broker';
import type { PartitionLeader } from '@jackdaw/replication';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import type { MetadataSafety } from './metadata-safety.ts';
import { isPunctual, latenessMs, straggleMs, type Reach } from './reach.ts';
import type { Family, LiveNode } from './watch.ts';

interface Behind {
  /** The leader's log end offset at time `sinceMs`. The follower has not caught up to this offset yet. */
  readonly end: number;
  readonly sinceMs: number;
  /** When the follower had last started to fetch any partition from this leader, on the leader's clock. */
  readonly openedMs: number;
}

const drift = 1.06;
/**
 * Extra time that allows for the interval between session and ISR checks, and for committing the resulting change. A healthy
 * quorum needs less time than this.
 */
const slackMs = 1_000;
const defaultSessionMs = 9_000;
const checkIntervalMs = 50;
const sessionMark = 'controller: broker fenced because its session ended';
/** The name of the coverage point that is hit when the controller resets its state and renews every broker's session. */
const beginsAgainMark = 'broker: controller begins again from what is committed';

export class SessionBounds implements Family {
  readonly #reach: Reach;
  readonly #metadata: MetadataSafety;
  readonly #behind = new WeakMap<PartitionLeader, Map<number, Behind>>();
  #controller: LiveNode | null = null;
  #activeSinceMs = 0;
  /** When each broker was last unfenced under its current broker epoch. */
  readonly #servesSince = new Map<number, { readonly brokerEpoch: number; readonly sinceMs: number }>();
  #nextCheckMs = 0;
  readonly #live = new Set<LiveNode>();

  constructor(reach: Reach, metadata: MetadataSafety) {
    this.#reach = reach;
    this.#metadata = metadata;
  }

  onEvent(live: LiveNode): void {
    this.#live.add(live);
  }

  onDied(live: LiveNode): void {
    this.#live.delete(live);
    if (this.#controller === live) this.#controller = null;
  }

  onTime(cluster: SimCluster): void {
    const { nowMs } = cluster.world.loop;
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + checkIntervalMs;
    this.#trackController(nowMs);
    this.#trackBrokers(nowMs);
    if (this.#controller === null) return;
    const worksSinceMs = Math.max(this.#activeSinceMs, this.#reach.quorumSinceMs(this.#controller.node.id));
    if (nowMs - worksSinceMs < slackMs) return;
    this.#expectSilentFenced(cluster, this.#controller, worksSinceMs);
    for (const live of this.#live) this.#expectIsrs(live, this.#controller, worksSinceMs);
  }

  onMark(live: LiveNode, name: string): void {
    if (name === beginsAgainMark && live === this.#controller) this.#activeSinceMs = live.cluster.world.loop.nowMs;
    if (name !== sessionMark || !isPunctual(live.cluster)) return;
    const { cluster, node } = live;
    const { nowMs } = cluster.world.loop;
    const reach = this.#reach;
    const windowMs = Math.max(3_000, 3 * sessionMs(cluster));
    // A controller that was paused may check sessions before it handles the heartbeats that arrived meanwhile.
    if (nowMs - reach.upSinceMs(node.id) < windowMs) return;
    for (const { id, isBroker, starts, isStopping } of cluster.nodes) {
      if (id === node.id || !isBroker || starts === 0) continue;
      // A session may legitimately end while a broker is stopping: the broker has ended its session itself, and may still be
      // waiting for its disk.
      if (isStopping) return;
      // A broker has a session even before its registration is committed, but this check does not know when that session began.
      const sinceMs = this.#servesSince.get(id)?.sinceMs ?? nowMs;
      if (nowMs - Math.max(sinceMs, reach.healthySinceMs(id, node.id)) < windowMs) return;
    }
    fail('LivelyBrokerIsNotFenced', `${live.label} ends a session, and has been in touch with all brokers for ${windowMs} ms`);
  }

  #trackController(nowMs: number): void {
    let active: LiveNode | null = null;
    for (const live of this.#live) {
      const { quorum, image } = live.services;
      const { role, term } = quorum.softState;
      if (role !== 'leader' || image().appliedTerm !== term) continue;
      if (active === null || term > active.services.quorum.softState.term) active = live;
    }
    if (active === this.#controller) return;
    this.#controller = active;
    this.#activeSinceMs = nowMs;
  }

  #trackBrokers(nowMs: number): void {
    const { brokers } = this.#metadata.image;
    for (const [id, { brokerEpoch, fenced }] of brokers) {
      if (fenced) this.#servesSince.delete(id);
      else if (this.#servesSince.get(id)?.brokerEpoch !== brokerEpoch) this.#servesSince.set(id, { brokerEpoch, sinceMs: nowMs });
    }
    for (const id of this.#servesSince.keys()) if (!brokers.has(id)) this.#servesSince.delete(id);
  }

  #expectSilentFenced(cluster: SimCluster, { node, label }: LiveNode, worksSinceMs: number): void {
    const { nowMs } = cluster.world.loop;
    const limitMs = sessionMs(cluster) * drift + slackMs + latenessMs(cluster);
    for (const [id, { sinceMs }] of this.#servesSince) {
      if (id === node.id) continue;
      const quietMs = nowMs - Math.max(sinceMs, worksSinceMs, this.#reach.silentSinceMs(id, node.id));
      if (quietMs <= limitMs) continue;
      fail('SilentBrokerIsFenced', `node ${id} cannot have reached ${label} for ${Math.round(quietMs)} ms and is not fenced`);
    }
  }

  #expectIsrs(live: LiveNode, controller: LiveNode, worksSinceMs: number): void {
    const { nowMs } = live.cluster.world.loop;
    const reach = this.#reach;
    // Allow time for this node to receive and persist the latest metadata. Until then, it may act as the leader of a partition
    // that it no longer leads.
    const since = Math.max(worksSinceMs, reach.healthySinceMs(live.node.id, controller.node.id), reach.diskSinceMs(live.node.id));
    const hasCurrentMetadata = nowMs - since >= slackMs + straggleMs(live.cluster);
    for (const localReplica of live.services.replicas.partitions()) {
      if (localReplica.role.kind !== 'leader') continue;
      const { leader } = localReplica.role;
      let behind = this.#behind.get(leader);
      if (behind === undefined) this.#behind.set(leader, (behind = new Map<number, Behind>()));
      for (const id of leader.committedIsr) {
        if (id === live.node.id) continue;
        const openedMs = live.services.replicas.lagMonitor.lastOpenedMs(id);
        const lag = trackLag(behind, { id, localReplica, leader, nowMs, openedMs });
        if (lag === null) continue;
        const stuckMs = nowMs - Math.max(lag.sinceMs, reach.upSinceMs(live.node.id));
        if (stuckMs <= lagMs(live) * drift + slackMs + latenessMs(live.cluster) || !hasCurrentMetadata) continue;
        if (live.cluster.plan.buggify > 0 && stuckMs <= lagMs(live) * drift + 5 * slackMs) continue;
        const detail = `node ${id} lacks ${lag.end} for ${Math.round(stuckMs)} ms and is in the ISR`;
        fail('StuckFollowerLeavesIsr', `${live.label} leads ${localReplica.topicName}-${localReplica.partition}: ${detail}`);
      }
    }
  }
}

interface LagSample {
  readonly id: number;
  readonly localReplica: Partition;
  readonly leader: PartitionLeader;
  readonly nowMs: number;
  readonly openedMs: number;
}

/**
 * Tracks how long a follower has been lagging. Returns null if the follower has caught up to the leader's log end offset as of
 * an earlier check.
 */
function trackLag(behind: Map<number, Behind>, { id, localReplica, leader, nowMs, openedMs }: LagSample): Behind | null {
  const end = localReplica.log?.logEndOffset ?? 0;
  const durable = leader.follower(id)?.durableOffset ?? -1;
  const known = behind.get(id);
  // In an empty partition, a follower that starts to fetch other partitions is making progress.
  const isQueued = known?.end === 0 && known.openedMs !== openedMs;
  if (known !== undefined && durable < known.end && !isQueued) return known;
  behind.set(id, { end, sinceMs: nowMs, openedMs });
  return null;
}

function sessionMs({ plan }: SimCluster): number {
  return Number(plan.settings['broker.session.timeout.ms'] ?? defaultSessionMs);
}

function lagMs({ services }: LiveNode): number {
  return services.config.view.number('replica.lag.time.max.ms');
}
