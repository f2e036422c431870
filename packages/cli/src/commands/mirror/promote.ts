/**
 * `jackdaw mirror promote`: stops mirroring topics and makes them writable. It verifies them first, and waits until the source is
 * idle and everything is copied, unless `--now` accepts losing the remainder.
 */
import { abridged } from '@jackdaw/base';
import { alterMirrorTopics, type MirrorStatus } from '@jackdaw/client';
import { findingCodes, mirrorStatus, stateDirectoryWarnings, withCompanions } from '@jackdaw/mirror';
import { defineCommand } from '../../command.ts';
import { CommandError, UsageError, type ExitCode } from '../../failure.ts';
import { flag } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';
import { expectCopies, expectMirror } from '../../mirror/change-mirror.ts';
import {
  confirmLoss,
  promotedButDifferent,
  reportUnconfirmed,
  verifyAfter,
  verifyBefore,
  type Promotion,
} from '../../mirror/promotion-checks.ts';
import { waitUntilPromoted } from '../../mirror/promotion-wait.ts';
import { acceptOption, parseAccepted } from '../../obstacles.ts';
import { printOutcomes } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) => {
    // A consumer that stops without leaving its group, as Kafka Streams does, stays a member for 45 seconds.
    yargs.default('timeout', '50s');
    return yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' })
      .positional('topics', {
        type: 'string',
        array: true,
        describe: 'Only these topics and those that belong with them, by their names here',
      })
      .option('accept', acceptOption)
      .option('now', flag('Promote immediately; whatever has not been copied is lost'))
      .option('cancel', flag('Cancel a promotion that is still waiting for the source'));
  },
  run: async (args, context) => {
    if (args.now && args.cancel) throw new UsageError('--now and --cancel cannot be combined');
    const { name: mirror } = args;
    const accepted = parseAccepted(args.accept, findingCodes);
    const cluster = await context.connect({ withCodecs: true });
    await expectMirror(cluster, mirror);
    const given = args.topics ?? [];
    const named = given.length === 0 ? undefined : await withCompanions(cluster, mirror, given);
    const promotion: Promotion = { context, cluster, mirror, named, accepted };
    const status = await mirrorStatus(cluster, mirror, named);
    expectCopies(status, given);
    const companions = named?.filter((name) => !given.includes(name)) ?? [];
    if (companions.length > 0) context.out.note(`including the topics that belong with them: ${companions.join(', ')}`);
    if (args.cancel) return cancel(promotion, status);
    if (args.now) {
      const topics = expectSome(status);
      await confirmLoss(promotion);
      return promote(promotion, 'promoteNow', topics);
    }
    expectRunning(status);
    const { offsetWarnings, earlierDiffer } = await verifyBefore(promotion);
    // Read the topic list again, because the mirror may have created more topics during the verification.
    const topics = expectSome(await mirrorStatus(cluster, mirror, named));
    const exitCode = await promote(promotion, 'promote', topics);
    if (exitCode === 0) await verifyAfter(promotion, topics);
    else reportUnconfirmed(promotion, offsetWarnings);
    if (earlierDiffer && exitCode === 0)
      throw promotedButDifferent(mirror, 'those that were promoted earlier differ from the source');
    return exitCode;
  },
});

async function promote(promotion: Promotion, action: 'promote' | 'promoteNow', topics: readonly string[]): Promise<ExitCode> {
  const outcomes = await alterMirrorTopics(promotion.cluster, promotion.mirror, action, topics, promotion.accepted);
  const begun = outcomes.filter(({ error }) => error === undefined).map(({ name }) => name);
  for (const warning of stateDirectoryWarnings(begun, action === 'promoteNow')) promotion.context.out.warn(warning);
  await waitUntilPromoted(promotion, begun);
  return printOutcomes(promotion.context.out, outcomes, { done: 'open to clients' });
}

async function cancel({ context, cluster, mirror }: Promotion, { topics }: MirrorStatus): Promise<ExitCode> {
  const pending = topics.filter(({ state }) => state !== 'mirroring').map(({ topic }) => topic);
  if (pending.length === 0) context.out.note('no promotion is in progress');
  const outcomes = pending.length === 0 ? [] : await alterMirrorTopics(cluster, mirror, 'cancel', pending);
  return printOutcomes(context.out, outcomes, { done: 'mirroring' });
}

function expectSome({ name, topics, promoted }: MirrorStatus): string[] {
  if (topics.length > 0) return topics.map(({ topic }) => topic);
  if (promoted.length === 0) throw new CommandError('RESOURCE_NOT_FOUND', `mirror ${name} has no topics`);
  const names = abridged(promoted.map(({ topic }) => topic));
  throw new CommandError('RESOURCE_NOT_FOUND', `all topics of mirror ${name} are already promoted: ${names}`, {
    hint: `check them with \`jackdaw mirror verify ${shellQuote(name)}\`, or delete the mirror`,
  });
}

/** Throws if the mirror is paused, because it would never catch up with the source. */
function expectRunning({ name, isPaused }: MirrorStatus): void {
  if (!isPaused) return;
  throw new CommandError('MIRROR_PAUSED', `mirror ${name} is paused, so it cannot copy the remaining records`, {
    hint: `run \`jackdaw mirror resume ${shellQuote(name)}\`, or pass --now to promote without them`,
  });
}
