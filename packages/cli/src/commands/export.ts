/**
 * `jackdaw export`: prints the cluster's resources in the format of `jackdaw apply`.
 *
 * A section that the user may not read is absent and not empty, because `--prune` would take an empty one at its word.
 */
import { Document, isScalar, visit } from 'yaml';
import { exportAcls, exportQuotas } from '../apply/export-access.ts';
import { exportSubjects } from '../apply/export-subjects.ts';
import { exportTopics } from '../apply/export-topics.ts';
import { isText } from '../apply/print-plan.ts';
import { isForbidden } from '../apply/problems.ts';
import { defineCommand } from '../command.ts';
import { describeFailure } from '../failure.ts';
import { printable } from '../output/printable.ts';
import { registryOf, registryOption } from '../schema/registry-client.ts';

/** The errors which mean that the cluster has no such resources at all. */
const lackingFeature: readonly string[] = ['SECURITY_DISABLED', 'NO_SCHEMA_REGISTRY'];

export const command = defineCommand({
  build: (yargs) => yargs.option('schema-registry', registryOption),
  run: async (args, context) => {
    const { out } = context;
    const cluster = await context.connect();
    const omissions: string[] = [];
    const leaveOut = (what: string): void => void omissions.push(what);
    const section = async (name: string, read: () => Promise<object[]>): Promise<object[] | undefined> => {
      try {
        return await read();
      } catch (error) {
        const { code, message } = describeFailure(error);
        if (isForbidden(error)) leaveOut(`the ${name}, which this user may not read`);
        else if (code === 'NOT_LOGGED_IN') leaveOut(`the ${name}, because the registry requires a login: ${message}`);
        else if (lackingFeature.includes(code)) out.note(`the export has no ${name}: ${message}`);
        else throw error;
        return undefined;
      }
    };
    const url = args['schema-registry'];
    const data = {
      ...(await exportTopics(cluster, leaveOut)),
      acls: await section('ACLs', () => exportAcls(cluster, leaveOut)),
      quotas: await section('quotas', () => exportQuotas(cluster, leaveOut)),
      subjects:
        url === 'off'
          ? undefined
          : await section('subjects', async () => exportSubjects(await registryOf(context, url), leaveOut)),
    };
    for (const what of omissions) out.warn(`left out ${what}`);
    if (!isText(out) && out.format !== 'yaml') return out.sheet({ data, name: namesIn(data).join('\n'), lines: () => [] });
    const text = omissions.map((what) => `# Left out ${printable(what)}\n`).join('') + yamlOf(data);
    // Only a terminal needs escaping, which would change a schema that has unusual characters.
    if (out.isTerminal) for (const line of text.trimEnd().split('\n')) out.line(line);
    else out.raw(text);
  },
});

/** Returns a line such as `topic orders` for each resource that has a name. */
function namesIn(data: Readonly<Record<string, readonly object[] | undefined>>): string[] {
  return Object.entries(data).flatMap(([section, items = []]) =>
    items.flatMap((item) => ('name' in item ? [`${section.slice(0, -1)} ${String(item.name)}`] : [])),
  );
}

function yamlOf(data: object): string {
  // Quote the names that a YAML 1.1 parser would take for something else, such as `no`.
  const document = new Document(data, { compat: 'yaml-1.1', aliasDuplicateObjects: false });
  visit(document, { Seq: (_key, node) => void (node.flow = node.items.every(isScalar)) });
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
