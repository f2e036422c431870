/**
 * The warning and the error for topics that the user is not authorized to describe. Metadata responses omit those topics, so a
 * command that draws conclusions from all partitions must report that its view is incomplete.
 */
import { hasHiddenTopics, type Cluster } from '@jackdaw/client';
import type { Context } from './command.ts';
import { CommandError } from './failure.ts';

const problem = 'this user may not describe some topics or their configs';
export const hiddenTopicsWarning = `${problem}, so the result is incomplete`;

export async function expectAllTopicsVisible(cluster: Cluster, question: string): Promise<void> {
  if (await hasHiddenTopics(cluster)) throw hiddenTopicsError(question);
}

/** Builds the error for a check that hidden topics make impossible. Its message begins "cannot tell whether <question>". */
export function hiddenTopicsError(question: string): CommandError {
  return new CommandError('TOPIC_AUTHORIZATION_FAILED', `cannot tell whether ${question}, because ${problem}`, {
    hint: 'the user needs DESCRIBE and DESCRIBE_CONFIGS on all topics, including the internal ones',
  });
}

export async function warnAboutHiddenTopics({ out }: Context, cluster: Cluster): Promise<void> {
  if (await hasHiddenTopics(cluster)) out.warn(hiddenTopicsWarning);
}
