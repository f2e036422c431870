/**
 * `jackdaw user import`: imports SCRAM users from a Kafka cluster's metadata files. Users keep their passwords, which the
 * operator need not know. Salts and keys are never printed.
 */
import { importUsers, type ImportedUser } from '@jackdaw/client';
import { isSelected } from '@jackdaw/mirror';
import { readKafkaUsers } from '../../access/kafka-users.ts';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { flag, namesFrom, repeated } from '../../input/options.ts';
import { printDone, exitCodeOfOutcomes } from '../../outcomes.ts';
import type { Listing } from '../../output/output.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('files', {
        type: 'string',
        array: true,
        demandOption: true,
        describe: "Kafka's __cluster_metadata-0 directory, or files from it",
      })
      .option('only', repeated('Users to import, such as app-*; default: all'))
      .option('exclude', repeated('Users to exclude'))
      .option('replace', flag('Replace the passwords of existing users'))
      .option('dry-run', flag('Show the changes without applying them')),
  run: async (args, context) => {
    const { users, files, writtenMs } = readKafkaUsers(args.files);
    const source = `${files.length === 1 ? files[0] : `${files.length} files`}, last written at ${new Date(writtenMs).toJSON()}`;
    if (users.length === 0) {
      throw new CommandError('RESOURCE_NOT_FOUND', `there are no SCRAM users in ${source}`, {
        hint: 'users created after a snapshot are in the log segments; specify the whole __cluster_metadata-0 directory',
      });
    }
    const only = namesFrom([], args.only);
    const selection = { included: only.length === 0 ? ['*'] : only, excluded: namesFrom([], args.exclude) };
    const chosen = users.filter(({ name }) => isSelected(name, selection));
    if (chosen.length === 0) {
      throw new CommandError('RESOURCE_NOT_FOUND', `--only and --exclude match none of the ${users.length} user(s)`, {
        hint: 'run with --dry-run and no filters to list all users',
      });
    }
    const isDryRun = args['dry-run'];
    const results = await importUsers(await context.connect(), chosen, { replaces: args.replace, validateOnly: isDryRun });
    await printDone(context.out, results, listingOf(results, isDryRun));
    context.out.note(`read ${source}`);
    const kept = results.filter(({ outcome }) => outcome === 'kept').length;
    if (kept > 0) context.out.note(`${kept} existing user(s) kept their passwords; use --replace to overwrite them with Kafka's`);
    return exitCodeOfOutcomes(results);
  },
});

function listingOf(rows: readonly ImportedUser[], isDryRun: boolean): Listing<ImportedUser> {
  const would = isDryRun ? 'would be ' : '';
  const texts = {
    created: `${would}created`,
    replaced: `${would}replaced`,
    same: 'is here already',
    kept: 'exists here, not replaced',
    refused: 'refused',
  };
  return {
    rows,
    columns: [
      { header: 'USER', value: ({ name }) => name },
      { header: 'MECHANISMS', value: ({ mechanisms }) => mechanisms.join(', ') },
      { header: 'STATUS', value: ({ outcome }) => texts[outcome], tone: ({ outcome }) => (outcome === 'kept' ? 'warn' : 'good') },
    ],
    name: ({ name }) => name,
    data: ({ error, ...user }) => ({
      ...user,
      ok: error === undefined,
      ...(error === undefined ? {} : { error: error.codeName, message: error.message }),
    }),
  };
}
