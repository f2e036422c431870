/**
 * `jackdaw schema delete`: soft-deletes a subject or one version. Consumers can still fetch its schemas by id until it is
 * deleted permanently.
 */
import { defineCommand } from '../../command.ts';
import { confirm } from '../../input/confirm.ts';
import { flag } from '../../input/options.ts';
import { registryOf, registryOption } from '../../schema/registry-client.ts';
import { pathOf } from '../../schema/schema-version.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('subject', { type: 'string', demandOption: true, describe: 'The subject, such as orders-value' })
      .positional('version', { type: 'string', describe: 'A number, or latest; default: all' })
      .option('permanent', flag('Permanently delete versions that were already soft-deleted'))
      .option('schema-registry', registryOption),
  run: async ({ subject, version, permanent, 'schema-registry': url }, context) => {
    const registry = await registryOf(context, url);
    const what = `${version === undefined ? 'all versions' : `version ${version}`} of ${subject} at ${registry.url}`;
    const warning = permanent
      ? `${what} will be permanently deleted, and records that use these schema ids can no longer be decoded`
      : `${what} will be deleted; existing records can still be decoded`;
    await confirm(context, { warning, answer: subject });
    const path = version === undefined ? pathOf(subject) : `${pathOf(subject)}/versions/${encodeURIComponent(version)}`;
    const deleted = await registry.request<number | number[]>(`${path}${permanent ? '?permanent=true' : ''}`, {
      method: 'DELETE',
    });
    await context.out.listing({
      rows: [deleted].flat().map((one) => ({ subject, version: one })),
      columns: [
        { header: 'SUBJECT', value: (row) => row.subject },
        { header: 'VERSION', align: 'right', value: (row) => row.version },
        { header: 'STATUS', value: () => (permanent ? 'gone' : 'deleted'), tone: () => 'good' },
      ],
      name: (row) => `${row.subject}:${row.version}`,
    });
  },
});
