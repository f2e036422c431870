/** Shows which records a config change deletes, and asks for confirmation if there are any. */
import { previewConfigChange, type Cluster, type ConfigChange, type ConfigResource } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { confirm, describeTarget } from './confirm.ts';

export async function confirmConfigChange(
  context: Context,
  cluster: Cluster,
  resource: ConfigResource,
  changes: readonly ConfigChange[],
  { mayAsk = true } = {},
): Promise<void> {
  const { deletesRecords, warnings } = await previewConfigChange(cluster, resource, changes);
  for (const warning of warnings) context.out.warn(warning);
  if (!deletesRecords || !mayAsk || context.globals.yes) return;
  const warning = `This change can delete records at ${describeTarget(context, cluster)}`;
  await confirm(context, { warning, answer: resource.type === 'topic' ? resource.name : 'yes' });
}
