/**
 * Clients that authenticate as the guest user, whose permissions keep changing. They send requests to all brokers, on both
 * long-lived and new connections. `checks/rights.ts` compares the results with each broker's ACLs.
 */
import { apis, KafkaError, type Cluster } from '@jackdaw/client';
import { encodeBatch, ErrorCode, zeroUuid } from '@jackdaw/protocol';
import type { Right } from '../history/history.ts';
import { guest, hasLogins } from '../node/logins.ts';
import type { SimClient } from '../node/sim-client.ts';
import { pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { Gatekeeper } from './gatekeeper.ts';
import { leadershipOf } from './leaders.ts';
import { guestTopic } from './plan.ts';
import { startUninvited } from './uninvited.ts';

const guests = 2;
const meanPauseMs = 40;
const partition = 0;
const rights: readonly Right[] = ['READ', 'WRITE', 'DESCRIBE'];
/** The connection names. `main` stays open, and `new` is reconnected before each request. */
const lanes = ['main', 'new'] as const;

type Lane = (typeof lanes)[number];

const authorizationErrors: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
]);

export function startGuests(context: WorkloadContext): void {
  const { workload, settings } = context.plan;
  if (workload.hasGuest !== true || !hasLogins(settings)) return;
  const gatekeeper = new Gatekeeper(context);
  gatekeeper.start();
  startUninvited(context);
  for (let number = 1; number <= guests; number++) {
    const client = context.newClient(`guest-${number}`, { ...singleAttempt, sasl: guest });
    context.run(client, 'use its rights', () => new Guest(context, client).run(() => gatekeeper.isDone));
  }
}

interface GuestRequest {
  readonly nodeId: number;
  readonly right: Right;
  readonly lane: Lane;
}

class Guest {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  readonly #nodeIds: readonly number[];

  constructor(context: WorkloadContext, client: SimClient) {
    this.#context = context;
    this.#client = client;
    this.#nodeIds = context.cluster.nodes.filter(({ isBroker }) => isBroker).map(({ id }) => id);
  }

  /**
   * Sends random requests until the ACLs have stopped changing. Then tries every operation on every broker, retrying until the
   * broker either allows or denies the operation.
   */
  async run(isSettled: () => boolean): Promise<void> {
    const { prng } = this.#client;
    const cluster = await this.#context.connect(this.#client);
    while (!isSettled()) {
      const leader = leadershipOf(this.#context.cluster, guestTopic, partition)?.nodeId;
      const nodeId = leader !== undefined && prng.chance(0.5) ? leader : pick(prng, this.#nodeIds);
      await this.#send(cluster, { nodeId, right: pick(prng, rights), lane: pick(prng, lanes) });
    }
    for (const nodeId of this.#nodeIds) {
      for (const right of rights) {
        for (const lane of lanes) while (!(await this.#send(cluster, { nodeId, right, lane })));
      }
    }
    await cluster.close();
  }

  /** Sends one request. Returns whether the broker made an authorization decision. */
  async #send(cluster: Cluster, request: GuestRequest): Promise<boolean> {
    const { recorder } = this.#context;
    const { nodeId, right, lane } = request;
    const used = { op: 'right', process: this.#client.name, nodeId, right } as const;
    if (lane === 'new') cluster.closeLane(lane);
    recorder.add({ ...used, type: 'invoke' });
    let type: 'served' | 'refused' | 'info' = 'info';
    try {
      const errorCode = await this.#use(cluster, request);
      if (authorizationErrors.has(errorCode)) type = 'refused';
      // NOT_LEADER_OR_FOLLOWER means that the request passed authorization.
      else if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) type = 'served';
      else throw new KafkaError(errorCode);
    } catch (error) {
      this.#context.recordError(this.#client.name, error, `use ${right}`);
    }
    recorder.add({ ...used, type });
    await this.#client.sleep(pauseOf(this.#client.prng, meanPauseMs));
    return type !== 'info';
  }

  #use(cluster: Cluster, { nodeId, right, lane }: GuestRequest): Promise<number> {
    if (right === 'DESCRIBE') return describe(cluster, nodeId, lane);
    const target = { nodeId, lane, topicId: this.#context.cluster.image?.topicByName(guestTopic)?.id ?? zeroUuid };
    return right === 'READ' ? read(cluster, target) : write(cluster, target, this.#context.cluster.world.wallMs);
  }
}

interface Target {
  readonly nodeId: number;
  readonly lane: Lane;
  readonly topicId: string;
}

async function describe(cluster: Cluster, nodeId: number, lane: Lane): Promise<number> {
  const { topics } = await cluster.callNode(nodeId, apis.metadata, { topics: [{ name: guestTopic }] }, { lane });
  return topics[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
}

async function read(cluster: Cluster, { nodeId, lane, topicId }: Target): Promise<number> {
  const partitions = [{ partition, fetchOffset: 0, partitionMaxBytes: 1_000 }];
  const draft = { maxWaitMs: 100, minBytes: 1, maxBytes: 1_000, isolationLevel: 0, topics: [{ topicId, partitions }] };
  const { errorCode, responses } = await cluster.callNode(nodeId, apis.fetch, draft, { lane });
  return errorCode === ErrorCode.NONE ? (responses[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR) : errorCode;
}

async function write(cluster: Cluster, { nodeId, lane, topicId }: Target, wallMs: number): Promise<number> {
  const records = encodeBatch({ records: [{ key: null, value: Buffer.from('guest'), timestamp: Math.floor(wallMs) }] });
  const topicData = [{ topicId, partitionData: [{ index: partition, records }] }];
  const { responses } = await cluster.callNode(nodeId, apis.produce, { acks: -1, timeoutMs: 1_000, topicData }, { lane });
  return responses[0]?.partitionResponses[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
}
