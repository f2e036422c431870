/**
 * Script commands for consumer groups (KIP-848). `beat a` sends client a's next heartbeat, and options override its fields.
 * Partitions are written as `orders:0,1`, with `+` between topics and `-` for none.
 */
import type { ConsumerGroupHeartbeatRequest } from '../../src/messages.ts';
import { heartbeatOf, newConsumer, onHeartbeat, reconcile } from './consumer.ts';
import { formatError } from './format.ts';
import type { Command } from './parse.ts';
import type { World } from './world.ts';

type Run = (world: World, command: Command) => void;
type Listed = readonly { readonly topicId: string; readonly partitions: readonly number[] }[];

function beat(world: World, { words, options }: Command): void {
  const name = words[0] ?? '';
  const consumer = world.consumers.get(name) ?? newConsumer(options.get('member') ?? name, options.get('instance') ?? null);
  world.consumers.set(name, consumer);
  if (options.has('topics')) consumer.topicNames = (options.get('topics') ?? '').split(',').filter((topic) => topic !== '');
  if (options.has('pattern')) consumer.topicPattern = options.get('pattern') ?? null;
  if (options.has('assignor')) consumer.assignor = options.get('assignor') ?? null;
  if (options.has('topics') || options.has('pattern') || options.has('assignor')) consumer.tellsAll = true;
  if (options.get('epoch') === '0') Object.assign(consumer, { epoch: 0, owned: new Map() });
  const request = withOptions(world, heartbeatOf(consumer, options.get('group') ?? 'g'), options);
  const hidden = options.get('hidden');
  const context = {
    ...world.context(name, Number(options.get('version') ?? 1)),
    // Simulates a topic that the client is not authorized to describe.
    ...(hidden !== undefined && { mayRead: (topic: string) => topic !== hidden }),
  };
  world.shard.consumerGroupHeartbeat(request, context, (response) => {
    const { errorCode, memberId, memberEpoch, heartbeatIntervalMs, assignment } = response;
    if (!words.includes('lost')) onHeartbeat(consumer, response);
    if (!words.includes('slow')) reconcile(consumer);
    const assigned = assignment === null ? '' : ` [${partitionsText(world, assignment.topicPartitions)}]`;
    const soon = heartbeatIntervalMs === 5_000 || memberEpoch < 0 ? '' : ` in ${heartbeatIntervalMs} ms`;
    const given = memberId === request.memberId ? '' : ` as ${memberId}`;
    world.say(errorCode === 0 ? `${name}: epoch=${memberEpoch}${given}${assigned}${soon}` : `${name}:${formatError(errorCode)}`);
  });
}

function withOptions(
  world: World,
  request: ConsumerGroupHeartbeatRequest,
  options: ReadonlyMap<string, string>,
): ConsumerGroupHeartbeatRequest {
  const own = options.get('own');
  return {
    ...request,
    memberId: options.get('member') ?? request.memberId,
    memberEpoch: Number(options.get('epoch') ?? request.memberEpoch),
    instanceId: options.get('instance') ?? request.instanceId,
    rackId: options.get('rack') ?? request.rackId,
    topicPartitions: own === undefined ? request.topicPartitions : own === 'silent' ? null : parsePartitions(world, own),
  };
}

function parsePartitions(world: World, text: string): { topicId: string; partitions: number[] }[] {
  if (text === '-') return [];
  return text.split('+').map((part) => {
    const [topic = '', partitions = ''] = part.split(':');
    return { topicId: world.topicIds.get(topic) ?? topic, partitions: partitions.split(',').map(Number) };
  });
}

function partitionsText(world: World, list: Listed): string {
  const nameOf = new Map(Array.from(world.topicIds, ([name, id]) => [id, name]));
  return list
    .map(({ topicId, partitions }) => `${nameOf.get(topicId) ?? topicId}:${partitions.toSorted((a, b) => a - b).join(',')}`)
    .toSorted()
    .join(' ');
}

function describe(world: World, { words }: Command): void {
  for (const group of world.shard.describeConsumerGroups(words, world.context('admin', 1))) {
    const { groupId, errorCode, groupState, groupEpoch, assignmentEpoch, assignorName } = group;
    const details = ` ${groupState} epoch=${groupEpoch}/${assignmentEpoch} ${assignorName}`;
    world.say(`${groupId}:${errorCode === 0 ? details : formatError(errorCode)}`);
    for (const member of group.members) {
      const instance = member.instanceId === null ? '' : ` instance=${member.instanceId}`;
      const kind = member.memberType === 0 ? ' classic' : '';
      const has = partitionsText(world, member.assignment.topicPartitions);
      const shall = partitionsText(world, member.targetAssignment.topicPartitions);
      const pattern = (member.subscribedTopicRegex ?? '') === '' ? '' : ` /${member.subscribedTopicRegex}/`;
      const topics = `<${member.subscribedTopicNames.join(',')}>${pattern}`;
      world.say(
        `  ${member.memberId}${instance}${kind} epoch=${member.memberEpoch} ${topics} has [${has}] shall have [${shall}]`,
      );
    }
  }
}

export const consumerCommands: ReadonlyMap<string, Run> = new Map<string, Run>([
  ['beat', beat],
  ['describe-consumer', describe],
]);
