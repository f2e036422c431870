/**
 * Detects a topic that is deleted and created again while a command waits at a prompt or exports records.
 */
import type { Cluster } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';

/** Call this before a prompt, and the returned function after it. That function throws if a topic has been replaced. */
export async function pinTopics(context: Context, cluster: Cluster, names: readonly string[]): Promise<() => Promise<void>> {
  if (context.globals.yes || !context.stdin.isTTY) return () => Promise.resolve();
  const findReplaced = await watchTopics(cluster, names);
  return async () => {
    const replaced = await findReplaced();
    if (replaced === undefined) return;
    throw new CommandError('CANCELLED', `topic "${replaced}" was deleted or recreated in the meantime; nothing was changed`, {
      hint: 'run the command again',
    });
  };
}

/** Returns a function that finds a topic that has been deleted or recreated since this call. */
export async function watchTopics(cluster: Cluster, names: readonly string[]): Promise<() => Promise<string | undefined>> {
  const topicIds = async (): Promise<Map<string, string>> => {
    const { topics } = await cluster.fetchMetadata(names);
    return new Map(topics.filter(({ errorCode }) => errorCode === 0).map(({ name, topicId }) => [name, topicId]));
  };
  const before = await topicIds();
  return async () => {
    const after = await topicIds();
    return [...before].find(([name, id]) => after.get(name) !== id)?.[0];
  };
}
