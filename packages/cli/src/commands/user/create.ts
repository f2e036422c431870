/**
 * `jackdaw user create`: creates a SCRAM user, by default with credentials for every SCRAM mechanism.
 */
import { listUsers, scramMechanismNames, setPassword } from '@jackdaw/client';
import { rightsOfNewUser } from '../../access/first-steps.ts';
import { defaultIterations, mechanismsOf, withMechanisms } from '../../access/user-options.ts';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { newPassword, withPassword } from '../../input/new-password.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) =>
    withPassword(withMechanisms(yargs)).positional('name', {
      type: 'string',
      demandOption: true,
      describe: 'Name, without User:',
    }),
  run: async (args, context) => {
    const { name } = args;
    if (name === '') throw new UsageError('the name is empty');
    if (name.startsWith('User:'))
      throw new UsageError(`"${name}" would be User:${name} in ACLs`, `leave User: out: ${name.slice(5)}`);
    const mechanisms = mechanismsOf(args.mechanism) ?? scramMechanismNames;
    const cluster = await context.connect();
    if ((await listUsers(cluster, [name])).length > 0) {
      const hint = '`jackdaw user password` gives another password';
      throw new CommandError('DUPLICATE_RESOURCE', `there is a user "${name}" already`, { hint });
    }
    const password = await newPassword(context, args, name);
    await setPassword(cluster, name, { password, mechanisms, iterations: args.iterations ?? defaultIterations });
    const code = await printOutcomes(context.out, [{ name, error: undefined }], {
      done: 'created',
      kafkaDone: () => `Completed updating config for user ${name}.`,
    });
    const rights = await rightsOfNewUser(cluster, name);
    if (rights !== null) context.out.note(rights);
    return code;
  },
});
