/**
 * The workload for delayed delivery, through a topic delay, a schedule or a retry. It has its own topics and checks, and is not
 * recorded in the history. `later-topics.ts` describes how such a run ends.
 */
import type { Check } from '../checks/check.ts';
import { Deliveries } from '../checks/deliveries.ts';
import { VisibleEnds } from '../checks/visible-ends.ts';
import type { SimClient } from '../node/sim-client.ts';
import type { WorkloadContext } from './context.ts';
import { DelayedTopic } from './delayed-topic.ts';
import { createOwnTopics, FastestClock, pollIntervalMs } from './later-topics.ts';
import { paymentPartitions, Payments } from './payments.ts';
import { laterTopics, narrowBytes, retryDelaysMs } from './plan.ts';
import { Scheduler } from './schedulers.ts';

/** The prefix of the names of all clients that write data. */
const writerPrefix = 'later-';

export class LaterWorkload {
  readonly checks: readonly Check[];
  readonly #context: WorkloadContext;
  readonly #clock = new FastestClock();
  readonly #ends: VisibleEnds | null;
  readonly #deliveries: Deliveries | null;
  readonly #acknowledged = new Set<string>();

  constructor(context: WorkloadContext) {
    const { deliveryDelayMs = 0, schedulers = 0, hasRetries = false } = context.plan.workload;
    this.#context = context;
    this.#ends = deliveryDelayMs > 0 ? new VisibleEnds(deliveryDelayMs) : null;
    this.#deliveries = schedulers > 0 || hasRetries ? new Deliveries() : null;
    const checks = [this.#ends, this.#deliveries].filter((check) => check !== null);
    this.checks = checks.length === 0 ? [] : [this.#clock, ...checks];
  }

  start(): void {
    if (this.checks.length === 0) return;
    const context = this.#context;
    const client = context.newClient('timekeeper');
    context.run(client, 'wait for the records that come later', async () => {
      if (this.#ends !== null) await new DelayedTopic(context, this.#ends).start(client, writerPrefix);
      if (this.#deliveries !== null) await this.#startDeliveries(client, this.#deliveries);
      await this.#end(client);
    });
  }

  async #startDeliveries(owner: SimClient, deliveries: Deliveries): Promise<void> {
    const context = this.#context;
    const { schedulers = 0, hasRetries = false } = context.plan.workload;
    await createOwnTopics(context, owner, [
      deadLetterTopic,
      ...(schedulers > 0 ? scheduleTopics : []),
      ...(hasRetries ? retryTopics : []),
    ]);
    for (let i = 1; i <= schedulers; i++) {
      const client = context.newClient(`${writerPrefix}scheduler-${i}`);
      const scheduler = new Scheduler(context, client, this.#acknowledged);
      context.run(client, 'schedule', () => (i % 2 === 0 ? scheduler.writeTransactions() : scheduler.write()));
    }
    if (!hasRetries) return;
    const payments = new Payments(context, deliveries);
    const customer = context.newClient(`${writerPrefix}customer`);
    context.run(customer, 'order payments', () => payments.order(customer));
    const biller = context.newClient('biller');
    context.run(biller, 'settle all payments', () => payments.bill(biller));
  }

  async #end(client: SimClient): Promise<void> {
    const context = this.#context;
    const { cluster } = context;
    const until = async (what: string, open: () => readonly string[]): Promise<void> => {
      for (let left = open(); left.length > 0; left = open()) {
        cluster.note(client.name, `${what}: ${left.join()}`);
        await client.sleep(pollIntervalMs);
      }
    };
    while (!context.isDraining || context.hasOpen(writerPrefix)) await client.sleep(pollIntervalMs);
    await until('overdue', () =>
      [this.#ends, this.#deliveries].flatMap((one) => (one?.hasOverdue(cluster) === true ? one.name : [])),
    );
    this.#clock.setAll(cluster);
    await until('lost', () => [...this.#acknowledged].filter((ticket) => this.#deliveries?.has(ticket) !== true));
    await until('missing', () => this.#deliveries?.missing() ?? []);
  }
}

const { schedules, orders, narrow, retries, payments, letters } = laterTopics;
/** A short retention, so that delivered records are deleted in runs with frequent retention checks. */
const retention = { 'retention.ms': '300' };

const deadLetterTopic = { name: letters, partitions: 1, configs: { 'errors.deadletterqueue.group.enable': 'true' } };
const scheduleTopics = [
  { name: orders, partitions: 2, configs: {} },
  { name: narrow, partitions: 1, configs: { 'max.message.bytes': String(narrowBytes) } },
  {
    name: schedules,
    partitions: 2,
    configs: { ...retention, 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': letters },
  },
];
const retryTopics = [
  { name: payments, partitions: paymentPartitions, configs: {} },
  {
    name: retries,
    partitions: 2,
    configs: {
      ...retention,
      'jackdaw.retry.to': payments,
      'jackdaw.retry.delays': retryDelaysMs.join(),
      'jackdaw.retry.dead.letter.topic': letters,
    },
  },
];
