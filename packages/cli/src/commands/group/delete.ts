/**
 * `jackdaw group delete`: deletes empty groups and their committed offsets.
 */
import { deleteGroups, describeShareGroup, fetchGroupPositions, type Cluster } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { expectNames, repeated } from '../../input/options.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('groups', { type: 'string', array: true, describe: 'Group ids' })
      .option('group', repeated('Group id, as in kafka-consumer-groups')),
  run: async (args, context) => {
    const names = expectNames('group', args.groups, args.group);
    const cluster = await context.connect();
    for (const name of names) await confirmGroup(context, cluster, name);
    const isKafka = context.out.format === 'kafka';
    const shared = isKafka ? await Promise.all(names.map((name) => describeShareGroup(cluster, name))) : [];
    const kind = shared.length > 0 && shared.every((group) => group !== null) ? 'share' : 'consumer';
    context.out.note(`deleting ${names.length} group(s) at ${describeTarget(context, cluster)}`);
    const outcomes = await deleteGroups(cluster, names);
    const done = outcomes.filter(({ error }) => error === undefined).map(({ name }) => `'${name}'`);
    const code = await printOutcomes(context.out, outcomes, {
      done: 'deleted',
      kafkaFailed: (name, message) => `* Group '${name}' could not be deleted due to: ${message}`,
    });
    if (isKafka && done.length > 0) {
      context.out.line(`Deletion of requested ${kind} groups (${done.join(', ')}) was successful.`);
    }
    return code;
  },
});

/** Asks for confirmation unless the group is known to have no offsets. */
async function confirmGroup(context: Context, cluster: Cluster, name: string): Promise<void> {
  const committed = await fetchGroupPositions(cluster.probing(), name).catch(() => null);
  if (committed?.length === 0) return;
  const amount = `committed offsets for ${committed?.length ?? 'an unknown number of'} partition(s)`;
  const warning = `group "${name}" at ${describeTarget(context, cluster)} has ${amount}, which will be permanently deleted`;
  await confirm(context, { warning, answer: name });
}
