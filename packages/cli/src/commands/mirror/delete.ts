/**
 * `jackdaw mirror delete`: deletes a mirror. It fails if the mirror still copies any topics, because they would stay read-only
 * forever. Unless it is forced, it also fails if the source has something that would be left behind.
 */
import { abridged } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import { mirrorStatus, type Finding, type FindingCode } from '@jackdaw/mirror';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { flag } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';
import { changeMirror, expectMirror, mirrorOverrides } from '../../mirror/change-mirror.ts';
import { findingsOf, quickTimeoutMs, reportFindings } from '../../mirror/findings.ts';

/**
 * The findings which mean that deleting the mirror would leave something behind in the source: a selected item was never copied,
 * or the source has received records since the promotion.
 */
const leftBehind: ReadonlySet<FindingCode> = new Set([
  'topic-missing',
  'group-missing',
  'acl-missing',
  'quota-missing',
  'source-grew',
]);

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .option('force', flag('Delete the mirror even if the source has data that was not copied')),
  run: async ({ name, force }, context) => {
    const cluster = await context.connect({ withCodecs: true });
    await expectMirror(cluster, name);
    const { topics } = await mirrorStatus(cluster, name);
    if (topics.length > 0) {
      throw new CommandError('MIRROR_IN_USE', `mirror ${name} is still copying ${abridged(topics.map(({ topic }) => topic))}`, {
        hint: `promote them with \`jackdaw mirror promote ${shellQuote(name)}\`, or pause the mirror and delete them`,
      });
    }
    if (!force) await expectNothingLeft(context, cluster, name);
    const keys = [...(await mirrorOverrides(cluster, name)).keys()];
    await changeMirror(
      cluster,
      name,
      keys.map((key) => ({ key, value: null, operation: 'delete' })),
    );
    context.out.note(`deleted mirror ${name}; its topics are kept`);
  },
});

async function expectNothingLeft({ out, timeoutMs }: Context, cluster: Cluster, name: string): Promise<void> {
  const findings = await findingsOf(out, cluster, name, { timeoutMs: Math.min(timeoutMs, quickTimeoutMs) });
  // A transaction finding blocks the deletion only if the source committed a transaction that the promotion aborted. Keys that
  // could not be compared block it too, because they cannot be compared once the mirror is gone.
  const isLeftBehind = ({ code, severity }: Finding): boolean =>
    leftBehind.has(code) ||
    (code === 'transaction' && severity === 'difference') ||
    ((code === 'keys-differ' || code === 'streams-state') && severity !== 'warning');
  const obstacles = findings.filter(isLeftBehind);
  const others = findings.filter(
    (one) =>
      (one.severity !== 'warning' || one.code === 'only-here' || one.code === 'keys-differ') &&
      one.code !== 'nothing-selected' &&
      !isLeftBehind(one),
  );
  reportFindings(out, [...obstacles, ...others.map((finding) => ({ ...finding, severity: 'warning' as const }))]);
  if (obstacles.length === 0) return;
  const has = obstacles.some(({ severity }) => severity === 'difference') ? 'has' : 'may have';
  throw new CommandError('MIRROR_INCOMPLETE', `mirror ${name} was not deleted, because its source ${has} data that is not here`, {
    hint: 'resolve the differences, or pass --force to delete the mirror anyway',
  });
}
