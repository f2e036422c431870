/**
 * `kafka-consumer-groups`: lists, describes and deletes consumer groups, and changes their offsets.
 *
 * As with Kafka's tool, a request that a broker rejects is reported on standard output, and the exit code is still 0.
 */
import { KafkaError } from '@jackdaw/client';
import type { Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { adminConnection, connectionOptions } from '../connection-options.ts';
import { warnOfOperands } from '../option-rules.ts';
import type { ScriptArgs } from '../script-args.ts';
import type { KafkaScript } from '../script.ts';
import { deleteGroupOffsets, deleteSelectedGroups } from './delete-groups.ts';
import { describeGroups, printGroupList } from './describe-groups.ts';
import { GroupCommandFailure, javaExceptionText, printError } from './group-errors.ts';
import { resetOffsets, scenarioOptions } from './reset-offsets.ts';

interface Action {
  readonly run: (args: ScriptArgs, context: Context) => Promise<void>;
  readonly options: readonly string[];
}

const resetOptions = [...Object.keys(scenarioOptions), 'all-topics', 'dry-run', 'execute', 'export'];

const actions: Readonly<Record<string, Action>> = {
  list: { run: printGroupList, options: ['state', 'type', 'all-groups'] },
  describe: { run: describeGroups, options: ['group', 'all-groups', 'offsets', 'members', 'state', 'verbose'] },
  delete: { run: deleteSelectedGroups, options: ['group', 'all-groups'] },
  'delete-offsets': { run: deleteGroupOffsets, options: ['group', 'topic'] },
  'reset-offsets': { run: resetOffsets, options: ['group', 'all-groups', 'topic', ...resetOptions] },
};

export const script: KafkaScript = {
  usage: '--bootstrap-server HOST:PORT (--list | --describe | --delete | --delete-offsets | --reset-offsets) [OPTION…]',
  options: {
    ...connectionOptions,
    timeout: { takes: 'value', describe: 'How long to wait for the cluster, in milliseconds; default 30000' },
    list: { takes: 'nothing', describe: 'List the consumer groups' },
    describe: { takes: 'nothing', describe: 'Show the offsets, members or state of groups' },
    delete: { takes: 'nothing', describe: 'Delete empty groups and their offsets' },
    'delete-offsets': { takes: 'nothing', describe: "Delete a group's offsets for some topics" },
    'reset-offsets': { takes: 'nothing', describe: 'Show new offsets for empty groups, and commit them with --execute' },
    group: { takes: 'value', describe: 'A group id; can be repeated' },
    'all-groups': { takes: 'nothing', describe: 'All consumer groups' },
    topic: { takes: 'value', describe: 'A topic, or topic:0,1 for specific partitions; can be repeated' },
    'all-topics': { takes: 'nothing', describe: 'All partitions for which the group has committed offsets' },
    offsets: { takes: 'nothing', describe: 'With --describe: offsets and lag (the default)' },
    members: { takes: 'nothing', describe: 'With --describe: the members' },
    state: { takes: 'optional', describe: 'Show the state; with --list, only these states' },
    type: { takes: 'optional', describe: 'With --list: show the type, and only these types' },
    verbose: { takes: 'nothing', describe: 'With --describe: also epochs and assignments' },
    ...scenarioOptions,
    'dry-run': { takes: 'nothing', describe: 'Only show the new offsets (the default)' },
    execute: { takes: 'nothing', describe: 'Commit the new offsets' },
    export: { takes: 'nothing', describe: 'Print the new offsets as CSV, for --from-file' },
    'validate-regex': { alternative: 'subscribe with the expression; the broker rejects an invalid one, and says why' },
  },
  connection: (args) => ({ ...adminConnection(args), timeout: String(args.integer('timeout') ?? 30_000) }),
  run: async (args, context) => {
    warnOfOperands(args, context);
    try {
      await chooseAction(args, context).run(args, context);
    } catch (error) {
      if (!(error instanceof GroupCommandFailure || error instanceof KafkaError)) throw error;
      const reason = error instanceof KafkaError ? javaExceptionText(error) : error.message;
      printError(context, `Executing consumer group command failed due to ${reason}`);
    }
  },
};

function chooseAction(args: ScriptArgs, { out }: Context): Action {
  const [chosen, other] = Object.entries(actions).filter(([name]) => args.has(name));
  if (chosen === undefined || other !== undefined)
    throw new UsageError('exactly one action is required', `one of --${Object.keys(actions).join(', --')}`);
  const [name, action] = chosen;
  for (const option of new Set(Object.values(actions).flatMap(({ options }) => options))) {
    if (!args.has(option) || action.options.includes(option)) continue;
    // Kafka's tool ignores the options of a reset in other actions, and so deletes in spite of --dry-run.
    const isHarmless = resetOptions.includes(option) && !(option === 'dry-run' && name.startsWith('delete'));
    if (!isHarmless) throw new UsageError(`--${option} cannot be combined with --${name}`, `remove --${option}`);
    out.warn(`--${option} has no effect with --${name}`);
  }
  return action;
}
