/**
 * `kafka-consumer-groups --list` and `--describe`.
 */
import { KafkaError, type Cluster } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import type { Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { viewGroup, type GroupView } from '../../group-view.ts';
import { kafkaGroupList } from '../../output/kafka-groups.ts';
import type { ScriptArgs } from '../script-args.ts';
import { GroupCommandFailure, javaExceptionText } from './group-errors.ts';
import { consumerGroupTypes, listConsumerGroups, selectGroups } from './group-selection.ts';
import { printKafkaGroup } from './group-tables.ts';

const states = ['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty', 'Assigning', 'Reconciling'];

export async function printGroupList(args: ScriptArgs, context: Context): Promise<void> {
  const filter = { states: parseList(args, 'state', states), types: parseList(args, 'type', consumerGroupTypes) };
  const groups = await listConsumerGroups(await context.connect(), filter);
  const columns = { hasTypes: args.has('type'), hasStates: args.has('state'), isOfShares: false };
  for (const line of kafkaGroupList(groups, columns)) context.out.line(line);
}

function parseList(args: ScriptArgs, option: string, choices: readonly string[]): string[] {
  const given = (args.value(option) ?? '').split(',').filter((text) => text !== '');
  return given.map((text) => {
    const found = choices.find((choice) => choice.toLowerCase() === text.trim().toLowerCase());
    if (found === undefined) throw new UsageError(`--${option}: "${text}" is not valid`, `use ${choices.join(', ')}`);
    return found;
  });
}

export async function describeGroups(args: ScriptArgs, context: Context): Promise<void> {
  const [aspect = 'offsets', other] = (['offsets', 'members', 'state'] as const).filter((name) => args.has(name));
  if (other !== undefined) throw new UsageError(`--${aspect} and --${other} cannot be combined`);
  if (args.value('state') !== undefined) throw new UsageError('--state takes no value with --describe');
  const views: GroupView[] = [];
  // Kafka's tool prints no group unless it can describe all of them.
  for (const groupId of (await selectGroups(args, context)).toSorted())
    views.push(await viewConsumerGroup(context, await context.connect(), groupId));
  for (const view of views) printKafkaGroup(context.out, view, aspect, args.has('verbose'));
}

async function viewConsumerGroup({ out }: Context, cluster: Cluster, groupId: string): Promise<GroupView> {
  const view = await viewGroup(cluster, groupId).catch((error: unknown) => {
    const isMissing = error instanceof KafkaError && error.code === ErrorCode.GROUP_ID_NOT_FOUND;
    throw isMissing ? groupNotFound(`Group ${groupId} not found.`) : error;
  });
  const { type, protocolType } = view.group;
  if (consumerGroupTypes.includes(type) && ['', 'consumer'].includes(protocolType)) return view;
  out.note(`"${groupId}" is not a consumer group; \`jackdaw group describe\` shows groups of all types`);
  throw type === 'classic'
    ? new GroupCommandFailure(`java.lang.IllegalArgumentException: GroupId ${groupId} is not a consumer group (${protocolType}).`)
    : groupNotFound(`Group ${groupId} is not a consumer group.`);
}

function groupNotFound(message: string): GroupCommandFailure {
  return new GroupCommandFailure(javaExceptionText(new KafkaError(ErrorCode.GROUP_ID_NOT_FOUND), message));
}
