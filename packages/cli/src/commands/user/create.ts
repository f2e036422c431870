/**
 * `jackdaw user create`: creates a SCRAM user, by default with credentials for every SCRAM mechanism.
 */
import { checkNewUserName, createUser, listUsers, scramMechanismNames } from '@jackdaw/client';
import { describeNewUserAccess } from '../../access/first-steps.ts';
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
      describe: 'The user name, without the User: prefix',
    }),
  run: async (args, context) => {
    const { name } = args;
    if (name === '') throw new UsageError('the name is empty');
    const mistake = checkNewUserName(name);
    if (mistake !== null) throw new UsageError(mistake.problem, mistake.remedy);
    const mechanisms = mechanismsOf(args.mechanism) ?? scramMechanismNames;
    const cluster = await context.connect();
    if ((await listUsers(cluster, [name])).length > 0) {
      const hint = 'to change the password, use `jackdaw user password`';
      throw new CommandError('DUPLICATE_RESOURCE', `user "${name}" already exists`, { hint });
    }
    const password = await newPassword(context, args, name);
    await createUser(cluster, name, { password, mechanisms, iterations: args.iterations ?? defaultIterations });
    const code = await printOutcomes(context.out, [{ name, error: undefined }], {
      done: 'created',
      kafkaDone: () => `Completed updating config for user ${name}.`,
    });
    const access = await describeNewUserAccess(cluster, name);
    if (access !== null) context.out.note(access);
    return code;
  },
});
