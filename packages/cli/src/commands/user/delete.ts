/**
 * `jackdaw user delete`: deletes users' SCRAM credentials. Their ACLs are kept and reported.
 */
import { deleteUser, describePrincipal, listAcls, type Cluster, type User } from '@jackdaw/client';
import { allAcls } from '../../access/authorizer-settings.ts';
import { principalArg } from '../../access/first-steps.ts';
import { expectUser } from '../../access/user-options.ts';
import { defineCommand, type Context } from '../../command.ts';
import { MissingName } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('names', { type: 'string', array: true, describe: 'Names' }),
  run: async (args, context) => {
    // Do not split on commas: user names may contain them, as certificate subjects do.
    const names = args.names ?? [];
    if (names.length === 0) throw new MissingName('user');
    const cluster = await context.connect();
    const users = await Promise.all(names.map((name) => expectUser(cluster, name)));
    const warning = `the credentials of ${names.join(', ')} at ${describeTarget(context, cluster)} will be permanently deleted`;
    await confirm(context, { warning, answer: 'yes' });
    // Deleting the caller closes its connections, so that comes last. Apache Kafka keeps them open, and names no caller.
    const caller = users.length === 1 ? null : await describePrincipal(cluster).catch(() => null);
    const isCaller = ({ name }: User): boolean => `User:${name}` === caller?.principal;
    const outcomes = [];
    for (const user of [...users.filter((one) => !isCaller(one)), ...users.filter(isCaller)])
      outcomes.push(await deleteUser(cluster, user));
    const code = await printOutcomes(context.out, outcomes, {
      done: 'deleted',
      kafkaDone: (name) => `Completed updating config for user ${name}.`,
    });
    for (const { name, error } of outcomes) if (error === undefined) await reportRemainingAcls(context, cluster, name);
    return code;
  },
});

/** Reports the user's remaining ACLs, which a future user with the same name would inherit. */
async function reportRemainingAcls(context: Context, cluster: Cluster, name: string): Promise<void> {
  const left = await listAcls(cluster.probing(), { principal: `User:${name}` }, allAcls).catch(() => []);
  if (left.length === 0) return;
  const remedy = `remove them with \`jackdaw acl remove ${principalArg(name)}\``;
  context.out.note(`${left.length} ACL(s) still refer to User:${name}; ${remedy}`);
}
