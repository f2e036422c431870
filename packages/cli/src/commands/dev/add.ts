/**
 * `jackdaw dev add [N]`: adds brokers to a running development cluster and waits until they serve clients.
 */
import { maxOf } from '@jackdaw/base';
import { expectBalancer } from '../../balance/balance-state.ts';
import { defineCommand, type Context } from '../../command.ts';
import { spawnOptionsOf } from '../../dev/broker-environment.ts';
import { spawnBroker, stopBroker } from '../../dev/broker-process.ts';
import { withCluster } from '../../dev/connection.ts';
import { forgetBroker } from '../../dev/data-removal.ts';
import { clusterDirectory } from '../../dev/find-cluster.ts';
import { nextPorts } from '../../dev/ports.ts';
import { waitUntilServing } from '../../dev/readiness.ts';
import type { DevBroker } from '../../dev/state-format.ts';
import { changeState, expectBroker, expectState, brokerPaths, updateBroker } from '../../dev/state.ts';
import { expectQuorum } from '../../dev/voters.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { withProgress } from '../../output/progress.ts';
import { statusSheet } from './status.ts';
import { maxBrokers } from './up.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('count', { type: 'string', default: '1', describe: 'The number of brokers to add' })
      .option('data-dir', text('data-dir', "The cluster's data directory")),
  run: async (args, context) => {
    const count = parseInteger(args.count, 'count', { min: 1, max: maxBrokers });
    const directory = clusterDirectory(args['data-dir'], context);
    const before = expectState(directory);
    if (before.brokers.length + count > maxBrokers) {
      throw new UsageError(
        `cannot add ${count} to ${before.brokers.length} brokers: a development cluster has at most ${maxBrokers}`,
      );
    }
    expectQuorum(before);
    await withCluster(before, context, expectBalancer);
    const ports = await nextPorts(count, before.brokers);
    const firstId = maxOf(before.brokers.map(({ id }) => id)) + 1;
    const added = ports.map((one, i) => ({ id: firstId + i, ...one, ...brokerPaths(directory, firstId + i), process: null }));
    changeState(directory, (latest) => {
      if (latest.brokers.some(({ id }) => id >= firstId))
        throw new CommandError('CONCURRENT_CHANGE', 'another command is adding brokers', {
          hint: 'try again when it has finished',
        });
      return { ...latest, hasChanged: true, brokers: [...latest.brokers, ...added] };
    });
    try {
      await start(context, directory, added);
    } catch (error) {
      for (const { id } of added) {
        await stopBroker(expectBroker(expectState(directory), id));
        await forgetBroker(directory, id);
      }
      throw error;
    }
    await context.out.sheet(statusSheet(directory, expectState(directory)));
    context.out.note('partitions are being rebalanced onto the new brokers; see `jackdaw cluster balance`');
  },
});

async function start(context: Context, directory: string, added: readonly DevBroker[]): Promise<void> {
  const surroundings = await spawnOptionsOf(context);
  for (const broker of added) {
    updateBroker(directory, broker.id, { process: spawnBroker(expectState(directory), broker, surroundings) });
  }
  const state = expectState(directory);
  const brokers = state.brokers.filter(({ id }) => added.some((one) => one.id === id));
  await withProgress(context.out, `starting ${added.length} broker(s)`, () =>
    waitUntilServing(state, { brokers, timeoutMs: 2 * context.timeoutMs, signal: context.signal }),
  );
}
