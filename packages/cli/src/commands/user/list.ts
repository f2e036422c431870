/**
 * `jackdaw user list`: lists the users that have SCRAM credentials.
 */
import { listUsers } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { kafkaCredentialsLine } from '../../output/kafka-configs.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const users = (await listUsers(await context.connect())).sort((a, b) => (a.name < b.name ? -1 : 1));
    await context.out.listing({
      rows: users,
      columns: [
        { header: 'USER', value: ({ name }) => name },
        { header: 'MECHANISMS', value: ({ mechanisms }) => Object.keys(mechanisms).join(', ') },
        { header: 'ITERATIONS', value: ({ mechanisms }) => Object.values(mechanisms).join(', '), wide: true },
      ],
      name: ({ name }) => name,
      kafka: () => users.map(kafkaCredentialsLine),
      whenEmpty: 'no users; create one with `jackdaw user create NAME`',
    });
  },
});
