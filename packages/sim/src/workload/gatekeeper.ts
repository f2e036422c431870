/**
 * An administrator who uses various kinds of ACLs to grant and revoke the guest clients' access to a topic, and who finally
 * sets the ACLs that stay in effect.
 */
import { createAcls, createTopics, deleteAcls, listAcls, type Acl, type Cluster } from '@jackdaw/client';
import { keepingRecords } from '../cluster/topic-defaults.ts';
import type { Right } from '../history/history.ts';
import { guestPrincipal } from '../node/logins.ts';
import type { SimClient } from '../node/sim-client.ts';
import { withRetries, pauseOf, pick, singleAttempt, type WorkloadContext } from './context.ts';
import { leadershipOf } from './leaders.ts';
import { guestTopic } from './plan.ts';

const meanPauseMs = 120;
/**
 * An ACL change that timed out may still take effect later. This is how long it may take to do so, measured from the time when
 * the controller becomes responsive again.
 */
const lateChangeMs = 1_500;

const entry: Acl = {
  resourceType: 'TOPIC',
  resourceName: guestTopic,
  patternType: 'LITERAL',
  principal: guestPrincipal,
  host: '*',
  operation: 'READ',
  permission: 'ALLOW',
};

const entries: readonly Acl[] = [
  entry,
  { ...entry, operation: 'WRITE' },
  { ...entry, operation: 'DESCRIBE' },
  { ...entry, operation: 'ALL', patternType: 'PREFIXED', resourceName: guestTopic.slice(0, 3), principal: 'User:*' },
  { ...entry, permission: 'DENY', resourceName: '*' },
  { ...entry, permission: 'DENY', operation: 'WRITE' },
];

/** The possible final permissions of the guests. */
const finalPermissions: readonly (readonly Right[])[] = [[], ['DESCRIBE'], ['READ', 'DESCRIBE'], ['WRITE', 'DESCRIBE']];

export class Gatekeeper {
  readonly #context: WorkloadContext;
  readonly #client: SimClient;
  /** The ACLs that this client has created and not yet tried to delete. */
  readonly #given = new Set<Acl>();
  /** True once the final ACLs have been acknowledged. */
  isDone = false;

  constructor(context: WorkloadContext) {
    this.#context = context;
    this.#client = context.newClient('gatekeeper', singleAttempt);
  }

  start(): void {
    this.#context.run(this.#client, 'give rights and take them', () => this.#run());
  }

  async #run(): Promise<void> {
    const { prng } = this.#client;
    const cluster = await this.#context.connect(this.#client);
    while (leadershipOf(this.#context.cluster, guestTopic, 0) === null) await this.#attempt(() => this.#createTopic(cluster));
    while (!this.#context.isDraining) await this.#attempt(() => this.#change(cluster));
    // A node may stay paused after the cluster has healed, and then forward a change that timed out long ago.
    while (this.#isAnyNodePaused) await this.#client.sleep(meanPauseMs);
    // Wait for a controller too.
    for (let hasResponded = false; !hasResponded;) {
      await this.#attempt(async () => {
        await deleteAcls(cluster, [{ resourceType: 'TOPIC' }]);
        hasResponded = true;
      });
    }
    await this.#client.sleep(lateChangeMs);
    const rights = pick(prng, finalPermissions);
    while (!this.isDone) await this.#attempt(() => this.#settle(cluster, rights));
    await cluster.close();
  }

  get #isAnyNodePaused(): boolean {
    const { running, world } = this.#context.cluster;
    return running.some(({ process }) => (process?.pausedUntilMs ?? 0) > world.loop.nowMs);
  }

  async #attempt(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.#context.recordError(this.#client.name, error, 'change rights');
    }
    await this.#client.sleep(pauseOf(this.#client.prng, meanPauseMs));
  }

  async #createTopic(cluster: Cluster): Promise<void> {
    const replicationFactor = this.#context.topics[0]?.replicationFactor ?? 1;
    const configs = keepingRecords(this.#context.plan.settings);
    await createTopics(cluster, [{ name: guestTopic, partitions: 1, replicationFactor, configs }], {
      timeoutMs: withRetries.requestTimeoutMs,
    });
  }

  async #change(cluster: Cluster): Promise<void> {
    const chosen = pick(this.#client.prng, entries);
    // A failed request may still have taken effect. That is harmless, because the ACL is toggled again later.
    if (this.#given.delete(chosen)) await deleteAcls(cluster, [chosen]);
    else {
      this.#given.add(chosen);
      await this.#create(cluster, [chosen]);
    }
  }

  async #create(cluster: Cluster, acls: readonly Acl[]): Promise<void> {
    for (const { error } of await createAcls(cluster, acls)) if (error !== undefined) throw error;
  }

  async #settle(cluster: Cluster, rights: readonly Right[]): Promise<void> {
    await deleteAcls(cluster, [{ resourceType: 'TOPIC' }]);
    await this.#create(
      cluster,
      rights.map((operation) => ({ ...entry, operation })),
    );
    if ((await listAcls(cluster, { resourceType: 'TOPIC' })).length !== rights.length) return;
    this.#context.recorder.add({ op: 'rights-settled', process: this.#client.name, rights });
    this.isDone = true;
  }
}
