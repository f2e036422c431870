/** Shows what a config change deletes. On a terminal the user must confirm that, and a script gets only the warning. */
import { previewConfigChange, type Cluster, type ConfigChange, type ConfigResource } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { confirm, describeTarget, hasTerminal } from './confirm.ts';

export async function confirmConfigChange(
  context: Context,
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
  { mayAsk = true } = {},
): Promise<void> {
  const { deletesRecords, warnings } = await previewConfigChange(cluster, resource, changes);
  for (const warning of warnings) context.out.warn(warning);
  if (!deletesRecords || !mayAsk || context.globals.yes || !hasTerminal(context)) return;
  const warning = `This change can delete records at ${describeTarget(context, cluster)}`;
  await confirm(context, { warning, answer: resource.type === 'topic' ? resource.name : 'yes', withoutTerminal: 'goOn' });
}
