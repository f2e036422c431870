/**
 * `jackdaw mirror recopy`: deletes read-only copies, and waits until the mirror has created them again. It first checks that the
 * mirror can do so, because a copy may be all that is left of a topic.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { abridged } from '@jackdaw/base';
import { deleteTopics, describeMirrorSource, type Cluster, type MirrorStatus } from '@jackdaw/client';
import { mirrorConfigKeys } from '@jackdaw/metadata';
import { definitionOf, isSelected, mirrorStatus, type MirrorDefinition } from '@jackdaw/mirror';
import { ErrorCode } from '@jackdaw/protocol';
import { defineCommand } from '../../command.ts';
import { CommandError } from '../../failure.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { shellQuote } from '../../invocation.ts';
import { expectCopies, expectMirror, mirrorOverrides } from '../../mirror/change-mirror.ts';
import { printOutcomes } from '../../outcomes.ts';
import { warnBeforeDeletion } from '../../topic-users.ts';

const intervalMs = 300;

export const command = defineCommand({
  build: (yargs) =>
    yargs.positional('name', { type: 'string', demandOption: true, describe: 'Name of the mirror' }).positional('topics', {
      type: 'string',
      array: true,
      demandOption: true,
      describe: 'Topics, by their names in this cluster',
    }),
  run: async ({ name, topics }, context) => {
    const cluster = await context.connect();
    await expectMirror(cluster, name);
    const status = await mirrorStatus(cluster, name, topics);
    expectCopies(status, topics);
    const overrides = await mirrorOverrides(cluster, name);
    const textOf = (key: string): string => overrides.get(key) ?? mirrorConfigKeys.get(key)?.defaultValue ?? '';
    const definition = definitionOf(name, { overrides, textOf });
    expectSelected(status, definition);
    await expectReadable(cluster, name, topics, context.timeoutMs);
    const warning =
      `this deletes ${abridged(topics)} from ${describeTarget(context, cluster)} to copy from the start; ` +
      'records that the source no longer has are lost, and so are the offsets that groups have committed here';
    await warnBeforeDeletion(context.out, cluster, topics, { mentionsUsers: false });
    await confirm(context, { warning, answer: 'yes' });
    const oldIds = new Set((await cluster.fetchMetadata(topics)).topics.map(({ topicId }) => topicId));
    // Check again that the topics are read-only copies, because a promotion may have completed while the prompt was open.
    expectCopies(await mirrorStatus(cluster, name, topics), topics);
    const outcomes = await deleteTopics(cluster, topics);
    const deleted = outcomes.filter(({ error }) => error === undefined).map((outcome) => outcome.name);
    await waitUntilRecreated(cluster, deleted, oldIds, definition.refreshMs + context.timeoutMs);
    return printOutcomes(context.out, outcomes, { done: 'copying again' });
  },
});

function expectSelected({ name, isPaused, topics }: MirrorStatus, definition: MirrorDefinition): void {
  if (isPaused) {
    throw new CommandError('MIRROR_PAUSED', `mirror ${name} is paused, so it cannot copy anything`, {
      hint: `run \`jackdaw mirror resume ${shellQuote(name)}\``,
    });
  }
  for (const { topic, sourceTopic, state } of topics) {
    if (state !== 'mirroring') throw new CommandError('MIRROR_IN_USE', `topic ${topic} is being promoted`);
    if (isSelected(sourceTopic, definition.topics) && topic === definition.prefix + sourceTopic) continue;
    throw new CommandError(
      'RESOURCE_NOT_FOUND',
      `mirror ${name} no longer selects topic ${topic}, so it would not copy it again`,
      {
        hint: 'see `jackdaw mirror alter --help`',
      },
    );
  }
}

async function expectReadable(cluster: Cluster, mirror: string, topics: readonly string[], timeoutMs: number): Promise<void> {
  const source = await describeMirrorSource(cluster, 'topics', { mirror, topics, timeoutMs });
  const failed = source.topics.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
  const reason = source.sourceError ?? (failed === undefined ? null : `topic ${failed.name}: ${failed.errorMessage ?? ''}`);
  if (reason !== null)
    throw new CommandError('SOURCE_UNREADABLE', `nothing was deleted, because the source cannot be read: ${reason}`);
}

async function waitUntilRecreated(
  cluster: Cluster,
  names: readonly string[],
  oldIds: ReadonlySet<string>,
  timeoutMs: number,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    const { topics } = await cluster.fetchMetadata(names);
    const pending = topics.filter(({ errorCode, topicId }) => errorCode !== ErrorCode.NONE || oldIds.has(topicId));
    if (pending.length === 0) return;
    if (performance.now() >= deadlineMs) {
      throw new CommandError('TIMEOUT', `the mirror has not created ${abridged(pending.map(({ name }) => name))} again yet`, {
        hint: 'see `jackdaw mirror status`',
      });
    }
    await sleep(intervalMs);
  }
}
