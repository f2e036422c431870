/**
 * `jackdaw mirror delete`: deletes a mirror. It fails if the mirror still copies any topics, because they would stay read-only
 * forever. Unless it is forced, it also fails if the source has something that would be left behind, or cannot be checked.
 */
import { abridged } from '@jackdaw/base';
import type { Cluster } from '@jackdaw/client';
import { findingCodes, mirrorStatus, type Finding } from '@jackdaw/mirror';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { flag } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';
import { changeMirror, expectMirror, mirrorOverrides } from '../../mirror/change-mirror.ts';
import { findingsOf, reportFindings } from '../../mirror/findings.ts';
import { acceptOption, expectNoObstacles, parseAccepted } from '../../obstacles.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .option('accept', acceptOption)
      .option('force', flag('Delete the mirror without comparing the clusters')),
  run: async ({ name, accept, force }, context) => {
    const accepted = parseAccepted(accept, findingCodes);
    const cluster = await context.connect({ withCodecs: true });
    await expectMirror(cluster, name);
    const { topics } = await mirrorStatus(cluster, name);
    if (topics.length > 0) {
      throw new CommandError('MIRROR_IN_USE', `mirror ${name} is still copying ${abridged(topics.map(({ topic }) => topic))}`, {
        hint: `promote them with \`jackdaw mirror promote ${shellQuote(name)}\`, or pause the mirror and delete them`,
      });
    }
    if (!force) await expectNothingLeft(context, cluster, name, accepted);
    const keys = [...(await mirrorOverrides(cluster, name)).keys()];
    await changeMirror(
      cluster,
      name,
      keys.map((key) => ({ key, value: null, operation: 'delete' })),
    );
    context.out.note(`deleted mirror ${name}; its topics are kept`);
  },
});

async function expectNothingLeft(
  { out, timeoutMs }: Context,
  cluster: Cluster,
  name: string,
  accepted: ReadonlySet<string>,
): Promise<void> {
  // The clusters cannot be compared once the mirror is gone, so a check that could not be completed is an obstacle too.
  const findings = await findingsOf(out, cluster, name, { timeoutMs });
  const obstacles = findings.filter(({ severity }) => severity !== 'warning').filter((one) => !isGoneAtSource(one));
  reportFindings(out, findings.filter(isLastReminder));
  const has = obstacles.some(({ severity }) => severity === 'difference') ? 'has' : 'may have';
  expectNoObstacles(out, obstacles, accepted, {
    code: 'MIRROR_INCOMPLETE',
    message: `mirror ${name} was not deleted, because its source ${has} data that is not here`,
  });
}

/** Nothing is left behind in a topic that the source no longer has. */
function isGoneAtSource({ code, isPromoted }: Finding): boolean {
  return code === 'nothing-selected' || (code === 'source-topic-missing' && isPromoted === true);
}

/** Whether this is a warning about a difference that nothing can report after the deletion. */
function isLastReminder({ severity, code }: Finding): boolean {
  return severity === 'warning' && ['only-here', 'keys-differ', 'source-grew', 'acl-missing', 'quota-missing'].includes(code);
}
