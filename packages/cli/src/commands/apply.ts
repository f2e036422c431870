/**
 * `jackdaw apply`: checks YAML files as a whole, prints a plan that makes the cluster match them, and carries it out.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Cluster } from '@jackdaw/client';
import { sectionNames } from '../apply/file-format.ts';
import { makePlan } from '../apply/make-plan.ts';
import type { Step } from '../apply/plan.ts';
import { isText, printDocument, printFailure, printPlan, printProblems, printResults, titleOf } from '../apply/print-plan.ts';
import type { Problem } from '../apply/problems.ts';
import { parseFiles, readFiles } from '../apply/read-files.ts';
import { runPlan, type StepResult } from '../apply/run-plan.ts';
import { defineCommand, type Context } from '../command.ts';
import { CommandError, exitCodes, UsageError, type ExitCode } from '../failure.ts';
import { confirm, describeTarget } from '../input/confirm.ts';
import { flag, repeated } from '../input/options.ts';
import type { Output } from '../output/output.ts';
import { registryOf, registryOption } from '../schema/registry-client.ts';
import { warnBeforeDeletion } from '../topic-users.ts';
import { warnOfUncommittedGroups } from '../uncommitted-groups.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('file', {
        type: 'string',
        alias: 'f',
        requiresArg: true,
        describe: 'A YAML file, a directory of them, or - for standard input; repeatable',
        // An array option would not accept a lone dash.
        coerce: (value: string | string[]) => [value].flat(),
      })
      .option('dry-run', flag('Print and validate the plan without changing anything'))
      .option('exit-code', flag('Like --dry-run, but exit with 5 if the plan has any step'))
      .option('prune', repeated('Also delete what the files leave out, if its name has this prefix'))
      .option('for-later', flag('Store ACLs even if the brokers cannot enforce them yet'))
      .option('schema-registry', registryOption),
  run: async (args, context) => {
    const { out } = context;
    const { file: paths = [], prune: prefixes = [] } = args;
    if (paths.length === 0) throw new UsageError('no file specified', 'add -f FILE or -f DIRECTORY');
    for (const prefix of prefixes) checkPrefix(prefix);
    const { declared, problems } = parseFiles(await readFiles(paths, context.stdin), prefixes.length > 0);
    if (problems.length > 0) return rejectFiles(out, problems);

    const cluster = await context.connect();
    const openRegistry = () => registryOf(context, args['schema-registry']);
    const planNow = () => makePlan(cluster, declared, { openRegistry, prefixes, isForLater: args['for-later'] });
    const plan = await planNow();
    if (plan.problems.length > 0) return rejectFiles(out, plan.problems);
    const { steps, warnings } = plan;
    for (const warning of warnings) out.warn(warning);
    await warnOfClients(out, cluster, steps);
    const absent = sectionNames.filter((name) => declared[name] === null);
    if (plan.isPruning && absent.length > 0) out.note(`not pruning ${absent.join(', ')}, because no file has such a section`);
    if (isText(out)) printPlan(out, steps);

    const printPlanned = () =>
      printDocument(out, { results: steps.map((step) => ({ step, status: 'planned' })), warnings, problems });
    if (args['dry-run'] || args['exit-code'] || steps.length === 0) {
      await printPlanned();
      if (steps.length > 0) out.note('dry run: nothing was changed');
      return args['exit-code'] && steps.length > 0 ? exitCodes.drift : exitCodes.done;
    }
    try {
      if (await confirmSteps(context, cluster, steps)) {
        // The prompt may have been open for a long time.
        const current = await planNow();
        if (current.problems.length > 0 || !isDeepStrictEqual(current.steps, steps)) {
          const hint = 'run the command again to see the new plan';
          throw new CommandError('CANCELLED', 'the cluster has changed since the plan was made; nothing was changed', { hint });
        }
      }
    } catch (error) {
      await printPlanned();
      throw error;
    }
    const results = await runPlan(plan, context.signal);
    if (isText(out)) printResults(out, results);
    await printDocument(out, { results, warnings, problems });
    for (const { step, failure } of results) if (failure !== undefined) printFailure(out, failure, `${titleOf(step)}: `);
    return exitCodeOf(results);
  },
});

function checkPrefix(prefix: string): void {
  if (prefix.trim() === '') throw new UsageError('--prune needs a prefix', 'for example --prune billing.');
  if (/[*,]/.test(prefix))
    throw new UsageError(`--prune: "${prefix}" is not a plain prefix`, 'leave out the *, and repeat --prune for each prefix');
}

async function rejectFiles(out: Output, problems: readonly Problem[]): Promise<ExitCode> {
  await printDocument(out, { results: [], warnings: [], problems });
  printProblems(out, problems);
  out.note(`found ${problems.length} error(s); nothing was changed`);
  return problems.every(({ exitCode }) => exitCode === exitCodes.usage) ? exitCodes.usage : exitCodes.failed;
}

/** Prints the warnings of `topic alter` and `topic delete` about the clients that use the topics. */
async function warnOfClients(out: Output, cluster: Cluster, steps: readonly Step[]): Promise<void> {
  const namesOf = (isChosen: (step: Step) => boolean) =>
    steps.filter((step) => step.kind === 'topic' && isChosen(step)).map(({ name }) => name);
  const growing = namesOf(({ action, changes }) => action === 'update' && changes[0]?.key === 'partitions');
  if (growing.length > 0) await warnOfUncommittedGroups(out, cluster, growing);
  const deleted = namesOf(({ action }) => action === 'delete');
  if (deleted.length > 0) await warnBeforeDeletion(out, cluster, deleted);
}

/** Returns whether the user was asked. Throws unless the marked steps are confirmed. */
async function confirmSteps(context: Context, cluster: Cluster, steps: readonly Step[]): Promise<boolean> {
  const marked = steps.filter(({ consequences }) => consequences.length > 0);
  if (marked.length === 0) return false;
  if (!isText(context.out)) for (const step of marked) context.out.warn(`${titleOf(step)}: ${step.consequences.join('; ')}`);
  const warning = `${marked.length} step(s) can lose data or access at ${describeTarget(context, cluster)}`;
  await confirm(context, { warning, answer: 'yes' });
  return !context.globals.yes;
}

function exitCodeOf(results: readonly StepResult[]): ExitCode {
  if (results.every(({ status }) => status === 'done')) return exitCodes.done;
  const failure = results.find((result) => result.failure !== undefined)?.failure;
  if (failure === undefined) return exitCodes.interrupted;
  return results.some(({ status }) => status === 'done' || status === 'unknown') ? exitCodes.partial : failure.exitCode;
}
