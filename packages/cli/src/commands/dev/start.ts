/**
 * `jackdaw dev start [ID]`: restarts one or all stopped brokers on their existing data. Waits until they rejoin the cluster, or
 * reports which other brokers must be started first.
 */
import { defineCommand, type Context } from '../../command.ts';
import { spawnOptionsOf } from '../../dev/broker-environment.ts';
import { spawnBroker } from '../../dev/broker-process.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { expectPortsFree } from '../../dev/ports.ts';
import { stateOf } from '../../dev/process-identity.ts';
import { waitUntilListening, waitUntilServing } from '../../dev/readiness.ts';
import type { DevBroker, DevState } from '../../dev/state-format.ts';
import { changeState, expectBroker, expectState } from '../../dev/state.ts';
import { expectNoCopyRunning } from '../../dev/copied-cluster.ts';
import { missingText, missingVoters } from '../../dev/voters.ts';
import { CommandError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { brokersText } from '../../moves/obstacles.ts';
import { withProgress } from '../../output/progress.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', describe: 'The broker id, starting at 1; default all stopped brokers' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    const directory = clusterDirectory(args['data-dir'], context);
    const before = expectState(directory);
    const chosen = stoppedBrokers(before, args.id);
    await expectNoCopyRunning(directory, before);
    for (const broker of chosen) await expectPortsFree(broker, before.sets, 'stop the process that is using it');
    const surroundings = await spawnOptionsOf(context);
    // Write the state once before starting any broker. In a copied directory, the first write deletes the copied lock files,
    // which must not happen after the brokers have created their own.
    changeState(directory, (latest) => latest);
    const state = changeState(directory, (latest) => ({
      ...latest,
      brokers: latest.brokers.map((broker) => {
        // Another command may have started the broker in the meantime.
        const isDue = chosen.some(({ id }) => id === broker.id) && stateOf(broker.process) === 'stopped';
        return isDue ? { ...broker, process: spawnBroker(latest, broker, surroundings) } : broker;
      }),
    }));
    const started = chosen.map(({ id }) => expectBroker(state, id));
    const names = brokersText(started.map(({ id }) => id));
    await withProgress(context.out, `starting ${names}`, () => waitFor(context, state, started));
    const missing = missingVoters(state);
    const [serve, wait] = started.length === 1 ? ['serves', 'waits'] : ['serve', 'wait'];
    const ports = started.map(({ port }) => port).join(', ');
    context.out.note(missing === null ? `${names} ${serve} on port ${ports}` : `${names} ${wait} for ${missingText(missing)}`);
  },
});

function stoppedBrokers(state: DevState, id: string | undefined): readonly DevBroker[] {
  if (id === undefined) {
    const stopped = state.brokers.filter(({ process }) => stateOf(process) === 'stopped');
    if (stopped.length === 0) throw new CommandError('ALREADY_RUNNING', 'all brokers are already running');
    return stopped;
  }
  const broker = expectBroker(state, parseInteger(id, 'id', { min: 1 }));
  if (stateOf(broker.process) === 'stopped') return [broker];
  throw new CommandError('ALREADY_RUNNING', `broker ${broker.id} is already running (pid ${broker.process?.pid ?? '?'})`);
}

/** Waits until the brokers serve clients. If too few voters are running for that, waits only until they listen. */
async function waitFor({ timeoutMs, signal }: Context, state: DevState, brokers: readonly DevBroker[]): Promise<void> {
  if (missingVoters(state) !== null) return waitUntilListening({ brokers, timeoutMs, signal });
  const isWhole = state.brokers.every(({ process }) => stateOf(process) === 'running');
  // Too few voters may be running without `missingVoters` noticing: once brokers have been added or removed, the state file no
  // longer shows which of them are voters.
  const mayLackVoters = state.hasChanged === true && !isWhole;
  try {
    await waitUntilServing(state, { brokers, signal, timeoutMs: mayLackVoters ? Math.min(timeoutMs, quietMs) : timeoutMs });
  } catch (error) {
    if (!mayLackVoters || !(error instanceof CommandError) || error.code !== 'TIMEOUT') throw error;
    const hint = 'start the other brokers with `jackdaw dev start`';
    throw new CommandError(
      'NO_QUORUM',
      'the broker is running, but the cluster is unavailable because other brokers are stopped',
      {
        hint,
        cause: error,
      },
    );
  }
}

const quietMs = 5_000;
