/**
 * `jackdaw broker config get|set|unset ID|default …`: reads or changes the dynamic configs of one broker, or of all.
 */
import { describeCluster, type Cluster } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { runConfigCommand } from '../../config-entries.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { flag } from '../../input/options.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('action', { type: 'string', demandOption: true, describe: 'get, set or unset' })
      .positional('id', { type: 'string', demandOption: true, describe: 'A broker id, or "default" for all brokers' })
      .positional('entries', { type: 'string', array: true, describe: 'Config keys, or key=value pairs for set' })
      .option('all', { ...flag('With get and a broker id: include defaults'), alias: 'a' }),
  run: ({ action, id, entries = [], all }, context) => {
    if (id !== 'default' && !/^\d+$/.test(id))
      throw new UsageError(`"${id}" is neither a broker id nor "default"`, 'for example `jackdaw broker config get default`');
    if (id === 'default' && all) throw new UsageError('--all needs a broker id, because the defaults depend on its config file');
    const name = id === 'default' ? '' : String(Number(id));
    return runConfigCommand(
      context,
      { type: 'broker', name, expect: (cluster) => expectBroker(cluster, name, { mayBeDown: action === 'unset' }) },
      { action, entries, withDefaults: all },
    );
  },
});

/**
 * Throws unless the named broker is running, because a broker validates and describes its own configs. Only a removal works
 * without it. An empty name means the cluster default and needs no check.
 */
async function expectBroker(cluster: Cluster, name: string, { mayBeDown }: { mayBeDown: boolean }): Promise<void> {
  if (name === '' || mayBeDown) return;
  const { brokers } = await describeCluster(cluster);
  const broker = brokers.find(({ nodeId }) => String(nodeId) === name);
  if (broker?.isFenced === false) return;
  throw new CommandError('BROKER_NOT_AVAILABLE', `broker ${name} ${broker === undefined ? 'does not exist' : 'is down'}`, {
    hint: 'see `jackdaw broker list`',
  });
}
