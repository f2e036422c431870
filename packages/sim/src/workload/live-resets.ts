/**
 * A group whose offset is reset while it runs (D27). In each round, an operator skips or rewinds one partition, and the evicted
 * members rejoin. They then send old positions, seek, and make progress, in transactions and outside them.
 *
 * - ResetHolds: an evicted member's old position does not undo a skip.
 * - SeekIsStored: an acknowledged commit is stored, unless it could be an old position.
 * - ReplayNotSkipped: after a rewind, no member resumes at an old position, however often its owner rejoins.
 *
 * One task takes all steps in turn, so that their order is known. A request that fails may still be applied later, so each round
 * has its own group, and ends at such a failure. The checks apply only to responses from the coordinator that the
 * newest metadata names. The protection ends at a wall-clock time, so a coordinator whose clock is minutes ahead is exempt.
 */
import { sometimes } from '@jackdaw/base';
import { apis, commitOffsets, KafkaError, resetLiveOffsets, type Cluster, type CommitMember } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { fail, type Check } from '../checks/check.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pick, type WatchedPartition, type WorkloadContext } from './context.ts';
import { positionsOf } from './copier.ts';
import { coordinationOf, isSameLeadership, type Leadership } from './leaders.ts';
import { resetGroupPrefix } from './plan.ts';
import { openProducer } from './transactors.ts';

const pauseMs = 50;
const rebalanceTimeoutMs = 1_000;
const maxHeartbeats = 20;
/** Somewhat less than the five minutes for which an offset is protected. */
const maxClockLeadMs = 4 * 60_000;

export class LiveResets implements Check {
  readonly name = 'LiveResets';
  #violation: { readonly check: string; readonly detail: string } | null = null;

  start(context: WorkloadContext): void {
    if (context.plan.workload.hasLiveResets !== true) return;
    const client = context.newClient('resetter');
    const report: Report = (check, detail) => (this.#violation ??= { check, detail });
    context.run(client, 'reset running groups', async () => {
      for (let round = 1; !context.isDraining; round++) {
        try {
          await new Round(context, client, `${resetGroupPrefix}${round}`, report).run();
        } catch (error) {
          context.recordError(client.name, error, 'reset a running group');
          await client.sleep(pauseMs);
        }
      }
    });
  }

  afterEvent(): void {
    if (this.#violation !== null) fail(this.#violation.check, this.#violation.detail);
  }
}

type Report = (check: string, detail: string) => void;

interface Member extends CommitMember {
  readonly cluster: Cluster;
}

class Round {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #groupId: string;
  readonly #report: Report;
  readonly #about: WatchedPartition;
  readonly #clusters: Cluster[] = [];
  #memberCount = 0;
  /** The wall-clock offset of the coordinator that received the reset. */
  #resetClockOffsetMs = 0;

  constructor(context: WorkloadContext, client: SimClient, groupId: string, report: Report) {
    this.#context = context;
    this.#client = client;
    this.#groupId = groupId;
    this.#report = report;
    this.#about = pick(client.prng, context.partitions);
  }

  async run(): Promise<void> {
    try {
      const evicted = await this.#join(await this.#connect());
      const coordination = this.#coordination();
      await this.#commit(evicted, 100, false);
      // Opens the connections for transactions before the reset, as a running application has done.
      await this.#commit(evicted, 100, true);
      await (this.#client.prng.chance(0.6) ? this.#skip(evicted, coordination) : this.#rewind(evicted));
    } finally {
      for (const cluster of this.#clusters) await cluster.close();
    }
  }

  async #skip({ cluster }: Member, coordination: Leadership | null): Promise<void> {
    const { prng } = this.#client;
    await this.#reset(cluster, 500);
    const owner = await this.#join(cluster);
    if (prng.chance(0.5)) await this.#commit(owner, 101, prng.chance(0.5));
    await this.#expect(owner, 500, 'ResetHolds');
    await this.#commit(owner, 102, prng.chance(0.5));
    await this.#expect(owner, 500, 'ResetHolds');
    const step = pick(prng, ['seek', 'progress', 'new process', 'other member'] as const);
    if (step === 'other member') {
      await this.#commit(await this.#join(cluster, []), 103, prng.chance(0.5));
      return this.#expect(owner, 500, 'ResetHolds');
    }
    let seeker = owner;
    if (step === 'progress') {
      await this.#commit(owner, 510, prng.chance(0.5));
      // A transaction's offset counts as progress only once its marker has arrived, for which the fetch waits.
      await this.#expect(owner, 510, 'SeekIsStored');
    }
    if (step === 'new process') {
      await this.#heartbeat(owner, -1);
      seeker = await this.#join(await this.#connect());
    }
    const offset = step === 'seek' ? 50 : 150;
    await this.#commit(seeker, offset, prng.chance(0.5));
    // After a failover, the coordinator cannot distinguish a new process from an evicted one.
    if (step === 'new process' && !isSameLeadership(coordination, this.#coordination())) return;
    await this.#expect(seeker, offset, 'SeekIsStored');
    sometimes('workload: a seek after a live reset is stored');
  }

  /** The application has a map of offsets that it never clears, and may reconnect whenever it rejoins. */
  async #rewind({ cluster }: Member): Promise<void> {
    const { prng } = this.#client;
    await this.#reset(cluster, 10);
    for (let joins = prng.between(1, 3); joins > 0; joins--) {
      const owner = await this.#join(prng.chance(0.5) ? cluster : await this.#connect());
      await this.#expect(owner, 10, 'ReplayNotSkipped');
      await this.#commit(owner, 100, false);
      if (prng.chance(0.5)) await this.#commit(await this.#join(cluster, []), 100, true);
      await this.#expect(owner, 10, 'ReplayNotSkipped');
      await this.#heartbeat(owner, -1);
    }
    sometimes('workload: a stale map rejoins after a live reset');
  }

  async #connect(): Promise<Cluster> {
    // A connection counts as new only if it is younger than the reset, and the broker's clock has whole milliseconds.
    await this.#client.sleep(2);
    const cluster = await this.#context.connect(this.#client);
    this.#clusters.push(cluster);
    return cluster;
  }

  #coordination(): Leadership | null {
    return coordinationOf(this.#context.cluster, this.#groupId);
  }

  async #reset(cluster: Cluster, offset: number): Promise<void> {
    const { topic, partition } = this.#about;
    // With an expected offset, the request is rejected unless the round's commits are in place.
    const change = { topic, partition, offset, expectedOffset: 100 };
    await resetLiveOffsets(cluster, this.#groupId, [change], { uncommitted: 'earliest' }).catch((error: unknown) => {
      throw error instanceof Error && error.name === 'OffsetChangeError' ? new KafkaError(ErrorCode.POLICY_VIOLATION) : error;
    });
    this.#resetClockOffsetMs = this.#clockOffsetOf(await cluster.coordinatorOf('group', this.#groupId));
    await this.#client.sleep(this.#client.prng.between(0, pauseMs));
  }

  #clockOffsetOf(nodeId: number): number {
    return this.#context.cluster.node(nodeId).clockFault.wallOffsetMs;
  }

  /** Joins with the KIP-848 protocol, and waits for the topic's partitions if the member subscribes to it. */
  async #join(cluster: Cluster, subscribedTopicNames = [this.#about.topic]): Promise<Member> {
    let member = { cluster, memberId: `member-${++this.#memberCount}`, generationId: 0, groupInstanceId: null };
    for (let count = 0; count < maxHeartbeats; count++) {
      const fields = count === 0 ? { subscribedTopicNames, rebalanceTimeoutMs, topicPartitions: [] } : {};
      const { memberEpoch, assignment } = await this.#heartbeat(member, member.generationId, fields);
      member = { ...member, generationId: memberEpoch };
      if (subscribedTopicNames.length === 0 || (assignment?.topicPartitions.length ?? 0) > 0) return member;
      await this.#client.sleep(pauseMs);
    }
    throw new KafkaError(ErrorCode.REBALANCE_IN_PROGRESS);
  }

  async #heartbeat({ cluster, memberId }: Member, memberEpoch: number, fields = {}) {
    const request = { groupId: this.#groupId, memberId, memberEpoch, ...fields };
    const nodeId = await cluster.coordinatorOf('group', this.#groupId);
    const response = await cluster.callNode(nodeId, apis.consumerGroupHeartbeat, request);
    if (response.errorCode !== ErrorCode.NONE) throw new KafkaError(response.errorCode);
    return response;
  }

  /** A transaction is aborted if the coordinator rejects its offset as stale. Any other error ends the round. */
  async #commit(member: Member, offset: number, isTransactional: boolean): Promise<void> {
    const { topic, partition } = this.#about;
    const offsets = [{ topic, partition, offset }];
    if (!isTransactional) {
      const [outcome] = await commitOffsets(member.cluster, this.#groupId, { offsets, member });
      if (outcome?.error !== undefined) throw outcome.error;
      return;
    }
    const producer = await openProducer(this.#client, member.cluster, this.#groupId);
    producer.begin();
    try {
      await producer.sendOffsets(this.#groupId, offsets, member);
      await producer.commit();
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.ILLEGAL_GENERATION) throw error;
      // Old versions of the request get the same error for a member that the coordinator has lost.
      await this.#heartbeat(member, member.generationId);
      sometimes('workload: a stale transaction after a live reset is aborted');
      await producer.abort();
    }
  }

  /** Fetches the offset as the member would when it starts reading, once no transaction has one pending. */
  async #expect(member: Member, expected: number, check: string): Promise<void> {
    const { cluster } = member;
    const offset = (await positionsOf(cluster, [this.#about], this.#groupId)).get(this.#about.key);
    const nodeId = await cluster.coordinatorOf('group', this.#groupId);
    // A member's session may have expired, and the coordinator would then have answered as it does to a tool.
    await this.#heartbeat(member, member.generationId);
    if (this.#coordination()?.nodeId !== nodeId) throw new KafkaError(ErrorCode.NOT_COORDINATOR);
    // The round cannot go on, because its later steps rely on the protection.
    if (this.#clockOffsetOf(nodeId) - this.#resetClockOffsetMs > maxClockLeadMs) throw new KafkaError(ErrorCode.NOT_COORDINATOR);
    if (offset !== expected) this.#report(check, `${this.#groupId} resumes at ${offset} instead of ${expected}`);
  }
}
