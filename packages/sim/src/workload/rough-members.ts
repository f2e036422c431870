/**
 * Consumer group members that exercise the edge cases of the classic protocol.
 *
 * Jackdaw's own consumer rejoins and syncs promptly, and commits only what it owns, but real clients can stall between any two
 * steps. These members stall, use stale member IDs, repeat requests on another connection, leave during a rebalance and use old
 * generations. They consume nothing.
 */
import { apis, describeGroup, type Cluster, type CommitMember } from '@jackdaw/client';
import { ErrorCode, type JoinGroupResponse } from '@jackdaw/protocol';
import type { SimClient } from '../node/sim-client.ts';
import { pick, singleAttempt, type WatchedPartition, type WorkloadContext } from './context.ts';
import { commitOnce, readGroupOffsets } from './group-offsets.ts';

const groupName = 'the-rough-group';
/** A group that never has members. */
const unusedGroup = 'nobodys-group';
/**
 * A member's two connections. The first is for requests that block during a rebalance. The second is for requests that must not
 * wait behind a blocked request.
 */
const waitingLane = 'waiting';
const hastyLane = 'hasty';
const pauseMs = 100;
const extraTimeoutMs = 1_500;
const minSessionTimeoutMs = 600;
const maxSessionTimeoutMs = 1_500;
const minRebalanceTimeoutMs = 250;
const maxRebalanceTimeoutMs = 800;

/** The state that all members share. */
interface Group {
  /**
   * The offset to use in the next commit by any member. This value only increases, so any decrease in the group's committed
   * offset is a violation (D2).
   */
  nextOffset: number;
  readonly about: WatchedPartition;
  /** Only one commit is in flight at a time, because the order of concurrent commits would be unknown. */
  isCommitting: boolean;
}

export function startRoughMembers(context: WorkloadContext): void {
  const { roughMembers } = context.plan.workload;
  if (roughMembers === 0) return;
  const observer = context.newClient('rough-observer', singleAttempt);
  const group = { nextOffset: 1, about: pick(observer.prng, context.partitions), isCommitting: false };
  for (let i = 1; i <= roughMembers; i++) {
    const client = context.newClient(`rough-${i}`, singleAttempt);
    // Two thirds of the members are static, and some of those share an instance id.
    const instanceId = client.prng.chance(1 / 3) ? null : `rough-instance-${client.prng.chance(0.8) ? i : 1}`;
    context.run(client, 'be a rough member', () => new RoughMember(context, client, { group, instanceId }).run());
  }
  context.run(observer, 'wait until the rough group is empty', () => observe(context, observer, group));
}

async function observe(context: WorkloadContext, client: SimClient, { about }: Group): Promise<void> {
  const cluster = await context.connect(client);
  while (!(context.isDraining && (await isGroupEmpty(context, client, cluster)))) {
    await client.sleep(3 * pauseMs);
    if (!client.prng.chance(0.3)) continue;
    await readGroupOffsets(context, { cluster, process: client.name, group: groupName, partitions: [about] });
  }
  await cluster.close();
}

async function isGroupEmpty(context: WorkloadContext, client: SimClient, cluster: Cluster): Promise<boolean> {
  if (context.hasOpen('rough-') && [...context.openTasks].some((task) => task.includes('be a rough member'))) return false;
  try {
    const { group } = await describeGroup(cluster, groupName);
    return group === undefined || group.state === 'Empty' || group.state === 'Dead';
  } catch (error) {
    context.recordError(client.name, error, 'describe the rough group');
    await cluster.fetchMetadata([]).catch(() => undefined);
    return false;
  }
}

class RoughMember {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #group: Group;
  readonly #instanceId: string | null;
  readonly #sessionTimeoutMs: number;
  readonly #rebalanceTimeoutMs: number;
  #memberId = '';
  /** The member's previous id. */
  #formerId = '';
  #generationId = -1;

  constructor(context: WorkloadContext, client: SimClient, { group, instanceId }: { group: Group; instanceId: string | null }) {
    this.#context = context;
    this.#client = client;
    this.#group = group;
    this.#instanceId = instanceId;
    this.#sessionTimeoutMs = client.prng.between(minSessionTimeoutMs, maxSessionTimeoutMs);
    this.#rebalanceTimeoutMs = client.prng.between(minRebalanceTimeoutMs, maxRebalanceTimeoutMs);
  }

  async run(): Promise<void> {
    const { prng } = this.#client;
    const cluster = await this.#context.connect(this.#client);
    while (!this.#context.isDraining) {
      try {
        await this.#live(cluster);
      } catch (error) {
        this.#context.recordError(this.#client.name, error, 'be a member');
        cluster.forgetCoordinator('group', groupName);
        await cluster.fetchMetadata([]).catch(() => undefined);
      }
      await this.#client.sleep(prng.between(1, pauseMs));
    }
    await this.#leave(cluster).catch(() => undefined);
    await cluster.close();
  }

  /** Takes part in one generation, from JoinGroup until the next rebalance or until the member drops out. */
  async #live(cluster: Cluster): Promise<void> {
    const { prng } = this.#client;
    if (prng.chance(0.05)) await this.#commit(cluster, { groupId: unusedGroup, generationId: 1 });
    const joined = await this.#join(cluster);
    if (joined === null) return;
    const mood = prng.float();
    if (mood < 0.15) await this.#commit(cluster, {});
    else if (mood < 0.3) await this.#sync(cluster, joined, joined.generationId - 1);
    else if (mood < 0.4 && this.#instanceId !== null) return this.#forgetItself();
    else if (mood < 0.55) return await this.#stall(cluster);
    await this.#client.sleep(prng.between(0, prng.chance(0.7) ? 10 : this.#rebalanceTimeoutMs));
    if (!(await this.#sync(cluster, joined, joined.generationId))) return;
    if (prng.chance(0.1)) await this.#sync(cluster, joined, joined.generationId);
    while (!this.#context.isDraining) {
      if (!(await this.#stayOn(cluster))) return;
    }
  }

  /** Performs one random action as a member that has received its assignment. Returns false if the member must rejoin. */
  async #stayOn(cluster: Cluster): Promise<boolean> {
    const { prng } = this.#client;
    await this.#client.sleep(prng.between(10, this.#sessionTimeoutMs / 3));
    const mood = prng.float();
    if (mood < 0.06) {
      await this.#leave(cluster);
      return false;
    }
    if (mood < 0.1) {
      this.#forgetItself();
      return false;
    }
    if (mood < 0.3) await this.#commit(cluster, {});
    else if (mood < 0.38) await this.#heartbeat(cluster, this.#generationId - 1);
    const error = await this.#heartbeat(cluster, this.#generationId);
    if (error === ErrorCode.REBALANCE_IN_PROGRESS && prng.chance(this.#instanceId === null ? 0.4 : 0.6))
      await this.#stall(cluster);
    return error === ErrorCode.NONE;
  }

  /** Keeps sending heartbeats, but neither rejoins nor syncs, until the rebalance timeout has passed. */
  async #stall(cluster: Cluster): Promise<void> {
    const { loop } = this.#context.cluster.world;
    const endMs = loop.nowMs + this.#rebalanceTimeoutMs * (1 + this.#client.prng.float());
    while (loop.nowMs < endMs && !this.#context.isDraining) {
      await this.#heartbeat(cluster, this.#generationId);
      await this.#client.sleep(this.#sessionTimeoutMs / 4);
    }
  }

  /**
   * Simulates a restart by dropping the member id. A dynamic member's session expires, and a static member rejoins with a new
   * id.
   */
  #forgetItself(): void {
    this.#formerId = this.#memberId;
    this.#memberId = '';
  }

  /** Joins the group. Returns null if the member did not become part of a generation. */
  async #join(cluster: Cluster): Promise<JoinGroupResponse | null> {
    const { prng } = this.#client;
    const isImpostor = this.#formerId !== '' && prng.chance(0.15);
    const joining = this.#sendJoin(cluster, isImpostor ? this.#formerId : this.#memberId, waitingLane);
    // The promise is awaited below. Until then, suppress an unhandled rejection.
    joining.catch(() => undefined);
    const isPatient = prng.chance(0.6);
    if (!isPatient) await this.#pester(cluster, joining);
    const joined = await joining;
    if (joined.errorCode === ErrorCode.MEMBER_ID_REQUIRED) {
      if (prng.chance(0.1)) return null;
      this.#memberId = joined.memberId;
      return await this.#settle(this.#sendJoin(cluster, joined.memberId, waitingLane));
    }
    return isImpostor && joined.errorCode !== ErrorCode.NONE ? null : await this.#settle(Promise.resolve(joined));
  }

  async #settle(response: Promise<JoinGroupResponse>): Promise<JoinGroupResponse | null> {
    const joined = await response;
    if (joined.errorCode !== ErrorCode.NONE) {
      if (joined.errorCode === ErrorCode.UNKNOWN_MEMBER_ID || joined.errorCode === ErrorCode.FENCED_INSTANCE_ID)
        this.#memberId = '';
      return null;
    }
    this.#memberId = joined.memberId;
    this.#generationId = joined.generationId;
    return joined;
  }

  /** While a JoinGroup request is pending, either sends a second JoinGroup request or leaves the group. */
  async #pester(cluster: Cluster, joining: Promise<unknown>): Promise<void> {
    const { prng } = this.#client;
    await Promise.race([joining.catch(() => undefined), this.#client.sleep(prng.between(5, this.#rebalanceTimeoutMs))]);
    if (this.#memberId === '') return;
    if (prng.chance(0.6)) await this.#sendJoin(cluster, this.#memberId, hastyLane);
    else if (prng.chance(0.5)) await this.#leave(cluster);
  }

  async #sendJoin(cluster: Cluster, memberId: string, lane: string): Promise<JoinGroupResponse> {
    const draft = {
      groupId: groupName,
      sessionTimeoutMs: this.#sessionTimeoutMs,
      rebalanceTimeoutMs: this.#rebalanceTimeoutMs,
      memberId,
      groupInstanceId: this.#instanceId,
      protocolType: 'rough',
      protocols: [{ name: 'any', metadata: Buffer.from(this.#client.name) }],
    };
    const timeoutMs = this.#rebalanceTimeoutMs + extraTimeoutMs;
    return await cluster.callNode(await this.#coordinator(cluster), apis.joinGroup, draft, { lane, timeoutMs });
  }

  /** Sends SyncGroup. Returns true if the member received its assignment. */
  async #sync(cluster: Cluster, joined: JoinGroupResponse, generationId: number): Promise<boolean> {
    const isLeader = joined.leader === this.#memberId;
    const assignments = isLeader
      ? joined.members.map(({ memberId }) => ({ memberId, assignment: Buffer.from(`${generationId} ${memberId}`) }))
      : [];
    const draft = {
      groupId: groupName,
      generationId,
      memberId: this.#memberId,
      groupInstanceId: this.#instanceId,
      protocolType: 'rough',
      protocolName: joined.protocolName,
      assignments,
    };
    const timeoutMs = this.#rebalanceTimeoutMs + extraTimeoutMs;
    const body = await cluster.callNode(await this.#coordinator(cluster), apis.syncGroup, draft, {
      lane: waitingLane,
      timeoutMs,
    });
    if (body.errorCode !== ErrorCode.NONE) return false;
    const process = this.#instanceId ?? this.#memberId;
    const reader = `${this.#client.name}@${generationId}`;
    this.#context.recorder.add({ op: 'own', process, group: groupName, generation: generationId, keys: [], reader });
    return true;
  }

  async #heartbeat(cluster: Cluster, generationId: number): Promise<number> {
    const draft = { groupId: groupName, generationId, memberId: this.#memberId, groupInstanceId: this.#instanceId };
    const node = await this.#coordinator(cluster);
    return (await cluster.callNode(node, apis.heartbeat, draft, { lane: hastyLane })).errorCode;
  }

  async #commit(cluster: Cluster, about: { groupId?: string; generationId?: number }): Promise<void> {
    const { groupId: group = groupName, generationId = this.#generationId } = about;
    const { topic, partition } = this.#group.about;
    if (this.#group.isCommitting) return;
    this.#group.isCommitting = true;
    const offset = this.#group.nextOffset++;
    const member: CommitMember = { memberId: this.#memberId, generationId, groupInstanceId: this.#instanceId };
    const process = this.#client.name;
    await commitOnce(this.#context, { cluster, process, group, offsets: [{ topic, partition, offset }], member });
    this.#group.isCommitting = false;
  }

  /** Leaves the group by member id, or by instance id as an administrator would. */
  async #leave(cluster: Cluster): Promise<void> {
    const isNamed = this.#instanceId !== null && this.#client.prng.chance(0.5);
    if (this.#memberId === '' && !isNamed) return;
    const member = { memberId: isNamed ? '' : this.#memberId, groupInstanceId: this.#instanceId, reason: 'it is rough' };
    this.#forgetItself();
    const draft = { groupId: groupName, memberId: member.memberId, members: [member] };
    await cluster.callNode(await this.#coordinator(cluster), apis.leaveGroup, draft, { lane: hastyLane });
  }

  #coordinator(cluster: Cluster): Promise<number> {
    return cluster.coordinatorOf('group', groupName);
  }
}
