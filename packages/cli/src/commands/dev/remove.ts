/**
 * `jackdaw dev remove ID`: drains a development broker, stops it and deletes its directory.
 *
 * Combines the steps of `broker drain`, `quorum add`, `quorum remove` and `broker remove`.
 */
import { describeCluster, describeQuorum, quorumRisk, unregisterBroker, type Cluster } from '@jackdaw/client';
import { beginDrain, waitForDrain } from '../../balance/drain.ts';
import { planDrain } from '../../balance/drain-plan.ts';
import { expectBalancer, readBalance } from '../../balance/balance-state.ts';
import { defineCommand, type Context } from '../../command.ts';
import { stopBroker } from '../../dev/broker-process.ts';
import { withCluster } from '../../dev/connection.ts';
import { forgetBroker } from '../../dev/data-removal.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { stateOf } from '../../dev/process-identity.ts';
import type { DevState } from '../../dev/state-format.ts';
import { expectBroker, expectState, updateBroker } from '../../dev/state.ts';
import { expectQuorum } from '../../dev/voters.ts';
import { CommandError, exitCodes, type ExitCode } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { withProgress } from '../../output/progress.ts';
import { dropVoter, makeVoter } from '../../quorum/change-voters.ts';
import { minIsrByTopic } from '../../min-isr.ts';

const toAdd = 'add a broker with `jackdaw dev add`';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'The broker id, starting at 1' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context): Promise<ExitCode> => {
    const directory = clusterDirectory(args['data-dir'], context);
    const state = expectState(directory);
    const { id } = expectBroker(state, parseInteger(args.id, 'id', { min: 1 }));
    const others = { ...state, brokers: state.brokers.filter((broker) => broker.id !== id) };
    if (others.brokers.length === 0) {
      const hint = 'add another one with `jackdaw dev add`, or remove the cluster with `jackdaw dev down --clean`';
      throw new CommandError('LAST_BROKER', `broker ${id} is the only broker`, { hint });
    }
    expectQuorum(state);
    return withCluster(others, context, async (cluster) => {
      if (!(await drain(context, cluster, id))) return exitCodes.interrupted;
      await leaveQuorum(context, cluster, { state, id });
      await stopBroker(expectBroker(expectState(directory), id));
      updateBroker(directory, id, { process: null });
      const { brokers } = await describeCluster(cluster);
      if (brokers.some(({ nodeId }) => nodeId === id)) await unregisterBroker(cluster, id);
      await forgetBroker(directory, id);
      context.out.note(
        `removed broker ${id} and its data; the remaining brokers are ${others.brokers.map((one) => one.id).join(', ')}`,
      );
      return exitCodes.done;
    });
  },
});

/** Drains the broker. Returns false if Ctrl-C interrupts the wait. */
async function drain(context: Context, cluster: Cluster, id: number): Promise<boolean> {
  await expectBalancer(cluster);
  const situation = await readBalance(cluster);
  // A broker that never registered has no replicas.
  if (!situation.brokers.some(({ nodeId }) => nodeId === id)) return true;
  const names = situation.topics.map(({ name }) => name);
  const { moves } = planDrain(situation, [id], { minIsr: await minIsrByTopic(cluster, names), toAdd });
  await beginDrain(cluster, situation, [id]);
  if (situation.isPaused)
    context.out.warn('balancing is paused; nothing will move until you run `jackdaw cluster balance --resume`');
  const what = `draining ${moves.length} partition(s) from broker ${id}`;
  if (
    await withProgress(context.out, what, () =>
      waitForDrain(cluster, id, { signal: context.signal, tell: (line) => context.out.note(line) }),
    )
  )
    return true;
  context.out.note(`broker ${id} is still draining; run \`jackdaw dev remove ${id}\` again to remove it`);
  return false;
}

/** Removes the broker from the quorum, first promoting a running observer to replace it if possible. */
async function leaveQuorum(
  { out }: Context,
  cluster: Cluster,
  { state, id }: { readonly state: DevState; readonly id: number },
): Promise<void> {
  const { voters, observers } = await describeQuorum(cluster);
  if (!voters.some(({ replicaId }) => replicaId === id)) return;
  const isRunning = (nodeId: number): boolean =>
    state.brokers.some((broker) => broker.id === nodeId && stateOf(broker.process) === 'running');
  const left = voters.map(({ replicaId }) => replicaId).filter((nodeId) => nodeId !== id);
  const successors = observers.map(({ replicaId }) => replicaId).filter((nodeId) => nodeId !== id && isRunning(nodeId));
  for (const successor of successors) {
    // Promoting fails for a broker that `dev up` started without the controller role. The next observer is tried then.
    const isVoter = await makeVoter(cluster, successor).then(
      () => true,
      () => false,
    );
    if (isVoter) left.push(successor);
    if (isVoter) break;
  }
  const risk = quorumRisk(left, state.brokers.length - 1);
  if (risk !== null) out.warn(`without broker ${id}, ${risk}: ${toAdd}`);
  out.note(`the voters are now ${(await dropVoter(cluster, id)).join(', ')}`);
}
