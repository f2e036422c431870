/**
 * Everybody who uses the cluster in a run, from the first record to the final read.
 *
 * In the end nothing new is begun and all requests come to their ends; then the ends of all logs are asked for, readers and
 * the group read up to them, and only then is the workload quiet.
 */
import type { Check } from '../checks/check.ts';
import { mayLose } from '../cluster/plan.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { startAdmin } from './admin.ts';
import { startAssignedGroup } from './assigned-group.ts';
import { messageOf, WorkloadContext } from './context.ts';
import { startDiskOperator } from './disk-operator.ts';
import { startGroup } from './group.ts';
import { startGuests } from './guests.ts';
import { startObservers } from './observers.ts';
import { askForEnds, startFinalRead, startReaders } from './readers.ts';
import { LaterWorkload } from './later.ts';
import { startLedger } from './ledger.ts';
import { startMover } from './mover.ts';
import { hasTransactions } from './plan.ts';
import type { Recorder } from './recorder.ts';
import { startRepeater } from './repeater.ts';
import { startSeeker } from './seeker.ts';
import { startRoughMembers } from './rough-members.ts';
import { startShareGroup } from './share-group.ts';
import { senderPrefix, startSenders } from './senders.ts';
import { startCopiers } from './copier.ts';
import { closeLogs, startTransactors } from './transactors.ts';
import { startTenant } from './tenant.ts';
import { startTrimmer } from './trimmer.ts';
import { startVoterOperator } from './voter-operator.ts';

const pauseMs = 100;
/** Configurations under which records of a planned topic go by themselves. */
const lossyConfigs: readonly string[] = ['retention.ms', 'retention.bytes', 'cleanup.policy'];

export class SimWorkload {
  readonly #context: WorkloadContext;
  readonly #later: LaterWorkload;
  #isFinalReadBegun = false;

  constructor(cluster: SimCluster, recorder: Recorder) {
    this.#context = new WorkloadContext(cluster, recorder);
    this.#later = new LaterWorkload(this.#context);
    const { trace } = cluster.world.loop;
    recorder.onEvent = (event) => {
      trace.text(event.op);
      if ('offset' in event) trace.number(event.offset ?? -1);
      if ('value' in event) trace.text(event.value);
      if (trace.isTold) trace.note('process' in event ? event.process : event.op, `~ ${JSON.stringify(event)}`);
    };
  }

  /** Those that know what its clients have done. */
  get checks(): readonly Check[] {
    return this.#later.checks;
  }

  /** To be called when the planned topics are there. */
  start(): void {
    const context = this.#context;
    for (const { name, configs } of context.topics) {
      if (lossyConfigs.some((key) => key in configs)) context.recorder.add({ op: 'doomed', topic: name });
    }
    context.recorder.isLossy = mayLose(context.plan);
    startSenders(context);
    startReaders(context);
    startGroup(context);
    startRoughMembers(context);
    startAssignedGroup(context);
    startShareGroup(context);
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
    // Nothing is asked of what a cluster has lost by its configuration, and a lost decision leaves its transaction open for good.
    if (!mayLose(context.plan)) {
      startTransactors(context);
      startCopiers(context);
    }
    this.#startCloser();
  }

  /** Nothing new is begun; what was begun goes on to its end. */
  stopSending(): void {
    this.#context.isDraining = true;
  }

  /** All sends are settled, all requests answered, everything was read. */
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

  /** All clients die. */
  kill(): void {
    this.#context.kill();
  }

  /** Finds out how far there is to read, as soon as nobody sends or deletes any more. */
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
          context.setEnds(await askForEnds(context, cluster));
        } catch (error) {
          context.noteError(client.name, error, 'ask for ends');
          context.cluster.note(client.name, messageOf(error));
        }
      }
      await cluster.close();
    });
  }
}
