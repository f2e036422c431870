/**
 * `jackdaw mirror delete`: deletes a mirror. Fails if it still copies any topics, because they would stay read-only forever.
 */
import { describeConfigs, mirroredTopics } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { changeMirror } from '../../mirror/change-mirror.ts';
import { shellQuote } from '../../invocation.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' }),
  run: async ({ name }, context) => {
    const cluster = await context.connect();
    const topics = await mirroredTopics(cluster, name);
    if (topics.length > 0) {
      const some = topics.slice(0, 3).map(({ topic }) => topic);
      const names = topics.length > some.length ? `${some.join(', ')} and ${topics.length - some.length} more` : some.join(', ');
      throw new CommandError('MIRROR_IN_USE', `mirror ${name} is still copying ${names}`, {
        hint: `promote them with \`jackdaw mirror promote ${shellQuote(name)}\`, or delete them`,
      });
    }
    const [settings] = await describeConfigs(cluster, [{ type: 'mirror', name }]);
    const set = settings?.entries.filter(({ source }) => source === 'mirror') ?? [];
    await changeMirror(
      cluster,
      name,
      set.map(({ name: key }) => ({ key, value: null, operation: 'delete' })),
    );
    context.out.note(`deleted mirror ${name}; its topics are kept`);
  },
});
