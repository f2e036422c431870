/**
 * Starts and stops all of a run's clients, from the first record to the final read.
 *
 * At the end, clients stop starting new work and finish their requests. The final end offsets are then fetched, and the
 * workload is quiet once all consumers have reached them.
 */
import { errorMessageOf } from '@jackdaw/base';
import type { Check } from '../checks/check.ts';
import { mayLose } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { startAdmin } from './admin.ts';
import { startAssignedGroup } from './assigned-group.ts';
import { WorkloadContext } from './context.ts';
import { startDiskOperator } from './disk-operator.ts';
import { startGroup } from './group.ts';
import { startGuests } from './guests.ts';
import { startJobQueue } from './job-queue.ts';
import { startObservers } from './observers.ts';
import { fetchLogBounds, startFinalRead, startReaders } from './readers.ts';
import { LaterWorkload } from './later.ts';
import { startLedger } from './ledger.ts';
import { LiveResets } from './live-resets.ts';
import { startMover } from './mover.ts';
import { hasTransactions } from './plan.ts';
import type { Recorder } from './recorder.ts';
import { startRepeater } from './repeater.ts';
import { startSeeker } from './seeker.ts';
import { startRoughMembers } from './rough-members.ts';
import { startShareGroup } from './share-group.ts';
import { startSidelineOperator } from './sideline-operator.ts';
import { startSteadyWriters } from './steady-writers.ts';
import { startStreamsGroup } from './streams-group.ts';
import { senderPrefix, startSenders } from './senders.ts';
import { startCopiers } from './copier.ts';
import { closeLogs, startTransactors } from './transactors.ts';
import { startTenant } from './tenant.ts';
import { startTrimmer } from './trimmer.ts';
import { startVoterOperator } from './voter-operator.ts';
import { WritePromises } from './write-promises.ts';

const pauseMs = 100;
/** The topic configs that can cause the broker to delete records automatically from the topics in the run's plan. */
const lossyConfigs: readonly string[] = ['retention.ms', 'retention.bytes', 'cleanup.policy'];

export class SimWorkload {
  readonly #context: WorkloadContext;
  readonly #later: LaterWorkload;
  readonly #liveResets = new LiveResets();
  readonly #promises: WritePromises | null;
  #isFinalReadBegun = false;

  constructor(cluster: SimCluster, recorder: Recorder) {
    this.#context = new WorkloadContext(cluster, recorder);
    this.#later = new LaterWorkload(this.#context);
    const { steadyWriters } = cluster.plan.workload;
    this.#promises = steadyWriters === undefined ? null : new WritePromises(steadyWriters);
    const { trace } = cluster.world.loop;
    recorder.onEvent = (event) => {
      trace.text(event.op);
      if ('offset' in event) trace.number(event.offset ?? -1);
      if ('value' in event) trace.text(event.value);
      if (trace.isTracing) trace.note('process' in event ? event.process : event.op, `~ ${JSON.stringify(event)}`);
    };
  }

  /** The checks that depend on the workload's own state. */
  get checks(): readonly Check[] {
    return [...this.#later.checks, this.#liveResets, ...(this.#promises === null ? [] : [this.#promises])];
  }

  /** Starts the clients. The topics in the run's plan must already exist. */
  start(): void {
    const context = this.#context;
    for (const { name, configs } of context.topics) {
      if (lossyConfigs.some((key) => key in configs)) context.recorder.add({ op: 'doomed', topic: name });
    }
    context.recorder.isLossy = mayLose(context.plan);
    startSenders(context);
    if (this.#promises !== null) startSteadyWriters(context, this.#promises.writes);
    startReaders(context);
    startGroup(context);
    startRoughMembers(context);
    startAssignedGroup(context);
    startStreamsGroup(context);
    startShareGroup(context);
    startJobQueue(context);
    this.#later.start();
    startObservers(context);
    startAdmin(context);
    startTenant(context);
    startGuests(context);
    startMover(context);
    startTrimmer(context);
    startLedger(context);
    startRepeater(context);
    startSeeker(context);
    startVoterOperator(context);
    startDiskOperator(context);
    startSidelineOperator(context);
    // Skip transactions in lossy runs, because a lost commit or abort would leave a transaction open forever.
    if (!mayLose(context.plan)) {
      startTransactors(context);
      startCopiers(context);
      this.#liveResets.start(context);
    }
    this.#startCloser();
  }

  /** Tells the clients to finish their current work and start nothing new. */
  stopSending(): void {
    this.#context.isDraining = true;
  }

  /** Whether all requests have completed and all consumers have reached the end. */
  get isQuiet(): boolean {
    return this.#context.isDraining && !this.#context.hasOpenTasks;
  }

  startFinalRead(): void {
    this.#isFinalReadBegun = true;
    startFinalRead(this.#context);
  }

  get isFinished(): boolean {
    return this.#isFinalReadBegun && !this.#context.hasOpenTasks;
  }

  describePending(): string {
    return this.#context.openTasks.join('; ');
  }

  /** Kills all clients. */
  kill(): void {
    this.#context.kill();
  }

  /** Starts a client that fetches the final end offsets once all sends and deletions have finished. */
  #startCloser(): void {
    const context = this.#context;
    const client = context.newClient('closer');
    context.run(client, 'wait for the sends and ask for the ends', async () => {
      const cluster = await context.connect(client);
      while (!context.isDraining || context.hasOpen(senderPrefix) || context.hasOpen('repeater') || context.hasOpen('trimmer'))
        await client.sleep(pauseMs);
      if (hasTransactions(context.plan.workload)) await closeLogs(context, client, cluster);
      while (context.ends === null) {
        try {
          context.setEnds(await fetchLogBounds(context, cluster));
        } catch (error) {
          context.recordError(client.name, error, 'ask for ends');
          context.cluster.note(client.name, errorMessageOf(error));
        }
      }
      await cluster.close();
    });
  }
}
