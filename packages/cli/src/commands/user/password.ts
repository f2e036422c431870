/**
 * `jackdaw user password`: changes a user's password, by default for all of the user's mechanisms.
 */
import { maxOf } from '@jackdaw/base';
import { setPassword, type ScramMechanismName } from '@jackdaw/client';
import { defaultIterations, expectUser, mechanismsOf, withMechanisms } from '../../access/user-options.ts';
import { defineCommand } from '../../command.ts';
import { newPassword, withPassword } from '../../input/new-password.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) =>
    withPassword(withMechanisms(yargs)).positional('name', { type: 'string', demandOption: true, describe: 'Name of the user' }),
  run: async (args, context) => {
    const given = mechanismsOf(args.mechanism);
    const cluster = await context.connect();
    const user = await expectUser(cluster, args.name);
    const known = Object.keys(user.mechanisms) as ScramMechanismName[];
    const password = await newPassword(context, args, user.name);
    // Never lower the iteration count by default, because that would make the password easier to brute-force.
    const iterations = args.iterations ?? maxOf(Object.values(user.mechanisms), defaultIterations);
    await setPassword(cluster, user.name, { password, mechanisms: given ?? known, iterations });
    const left = known.filter((mechanism) => given?.includes(mechanism) === false);
    if (left.length > 0) context.out.warn(`the old password is still valid for ${left.join(', ')}`);
    return printOutcomes(context.out, [{ name: user.name, error: undefined }], {
      done: 'changed',
      kafkaDone: () => `Completed updating config for user ${user.name}.`,
    });
  },
});
