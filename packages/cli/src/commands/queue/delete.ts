/**
 * `jackdaw queue delete`: deletes a queue's topics, and its group with its configs.
 */
import { deleteQueue, describeQueue, describeQueueSupport, findTopic } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { printOutcomes } from '../../outcomes.ts';
import { describeCounts } from '../../queue/jobs.ts';
import { warnBeforeDeletion } from '../../topic-users.ts';

export const command = defineCommand({
  build: (yargs) => yargs.positional('name', { type: 'string', demandOption: true, describe: 'The queue' }),
  run: async ({ name }, context) => {
    const cluster = await context.connect({ withCodecs: true });
    const topics = await deleteQueue(cluster, name, { validateOnly: true });
    const expectSameTopics = await pinTopics(context, cluster, topics);
    const status = (await findTopic(cluster, name)) && (await describeQueue(cluster, name, await describeQueueSupport(cluster)));
    const contents = status === null ? 'is partly deleted' : `has ${describeCounts(status, { repeating: true, dead: true })}`;
    const loss = `its group and the topics ${topics.join(', ')} will be permanently deleted`;
    const warning = `queue "${name}" at ${describeTarget(context, cluster)} ${contents}; ${loss}`;
    await warnBeforeDeletion(context.out, cluster, topics, { queue: name, mentionsUsers: false });
    await confirm(context, { warning, answer: name });
    await expectSameTopics();
    await deleteQueue(cluster, name);
    return await printOutcomes(context.out, [{ name, error: undefined }], { done: 'deleted' });
  },
});
