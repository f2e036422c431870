/**
 * Tests of topology validation, the derived partition counts, and the sticky assignor.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { configureTopology } from '../../src/streams/configure-topology.ts';
import { noTasks, type TaskRoles } from '../../src/streams/member.ts';
import { assignSticky, type StickyMember } from '../../src/streams/sticky-assignor.ts';
import { listOfTasks } from '../../src/streams/tasks.ts';
import { topologyOf, type Subtopology } from '../../src/streams/topology.ts';
import { validateTopology } from '../../src/streams/validate-topology.ts';
import { internal, subtopology, taskNames, topicsOf } from './streams-world.ts';

/** Returns the internal topics to create with their partition counts, or else the problem. */
function configure(subtopologies: Subtopology[], counts: Readonly<Record<string, number>>): string {
  assert.equal(validateTopology({ epoch: 0, subtopologies }), null);
  const { problem, missingTopics } = configureTopology(topologyOf({ epoch: 0, subtopologies }), topicsOf(counts));
  if (missingTopics.length === 0) return problem?.statusDetail ?? 'ready';
  return missingTopics.map(({ name, partitions }) => `${name}:${partitions}`).join(' ');
}

function join(fixedPartitions: number): Subtopology[] {
  return [
    subtopology('0', { sourceTopics: ['orders'], repartitionSinkTopics: ['rekeyed'] }),
    subtopology('1', {
      sourceTopics: ['users'],
      repartitionSourceTopics: [internal('rekeyed', fixedPartitions)],
      stateChangelogTopics: [internal('store')],
      copartitionGroups: [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }],
    }),
  ];
}

test('a repartition topic takes the partition count of the topic that it is joined with', () => {
  assert.equal(configure(join(0), { orders: 6, users: 2 }), 'rekeyed:2 store:2');
  assert.equal(configure(join(0), { orders: 6, users: 2, rekeyed: 2, store: 2 }), 'ready');
  assert.match(configure(join(0), { orders: 6, users: 2, rekeyed: 6 }), /rekeyed has 6 partitions, but the topology needs 2/);
  assert.match(configure(join(3), { orders: 6, users: 2 }), /users and rekeyed are joined.* have 2 and 3/);
  assert.equal(configure(join(0), { orders: 6 }), 'Source topics users are missing.');
});

test('counts pass through a chain in any order, and around the cycle of a foreign-key join', () => {
  const chain = [
    subtopology('0', { repartitionSourceTopics: [internal('second')], stateChangelogTopics: [internal('store')] }),
    subtopology('1', { repartitionSourceTopics: [internal('first')], repartitionSinkTopics: ['second'] }),
    subtopology('2', { sourceTopics: ['orders', 'users'], repartitionSinkTopics: ['first'] }),
  ];
  assert.equal(configure(chain, { orders: 3, users: 5 }), 'second:5 store:5 first:5');
  const copartitionGroups = [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [0] }];
  const side = (id: string, source: string, reads: string, writes: string): Subtopology =>
    subtopology(id, {
      sourceTopics: [source],
      repartitionSourceTopics: [internal(reads)],
      repartitionSinkTopics: [writes],
      copartitionGroups,
    });
  const foreignKeyJoin = [side('0', 'orders', 'responses', 'subscriptions'), side('1', 'users', 'subscriptions', 'responses')];
  assert.equal(configure(foreignKeyJoin, { orders: 3, users: 5 }), 'responses:3 subscriptions:5');
});

test('a topology that is too large or can never be configured is invalid', () => {
  const reading = (id: string, fields: Partial<Subtopology> = {}) => subtopology(id, { sourceTopics: [`in${id}`], ...fields });
  const emptyGroup = { sourceTopics: [], sourceTopicRegex: [], repartitionSourceTopics: [] };
  const cases: readonly (readonly [Subtopology[], RegExp])[] = [
    [Array.from({ length: 2_001 }, (_, i) => reading(String(i))), /2001 subtopologies; the limit is 2000/],
    [[reading('0', { repartitionSinkTopics: Array<string>(6_000).fill('x'.repeat(200)) })], /bytes; the limit is 1048576/],
    [
      [reading('0', { copartitionGroups: Array.from({ length: 2_001 }, () => emptyGroup) })],
      /2001 co-partition groups; the limit is 2000/,
    ],
    [[reading('0'.repeat(256))], /256 characters/],
    [[reading('0'), reading('0')], /More than one subtopology/],
    [[subtopology('0', {})], /no source topic/],
    [[reading('0'), reading('1', { sourceTopics: ['in0'] })], /0 and 1 both read topic in0/],
    [[reading('0', { stateChangelogTopics: [internal('store', 1)] })], /must have the partition count 0/],
    [[reading('0', { repartitionSourceTopics: [internal('r', -1)] })], /negative/],
    [
      [reading('0', { copartitionGroups: [{ sourceTopics: [1], sourceTopicRegex: [], repartitionSourceTopics: [] }] })],
      /index 1/,
    ],
    [[reading('0', { repartitionSourceTopics: [internal('r')] })], /no subtopology writes to it/],
    [[subtopology('0', { repartitionSourceTopics: [internal('r')], repartitionSinkTopics: ['r'] })], /cycle/],
  ];
  for (const [subtopologies, message] of cases) assert.match(validateTopology({ epoch: 0, subtopologies }) ?? 'valid', message);
});

function member(memberId: string, fields: Partial<StickyMember> = {}): StickyMember {
  return { memberId, processId: memberId.charAt(0), previous: noTasks, offsets: [], ...fields };
}

function namesOf(roles: TaskRoles | undefined, role: keyof TaskRoles = 'active'): string[] {
  return taskNames(listOfTasks((roles ?? noTasks)[role]));
}

test('a task goes to the process with its most recent state, and idle processes get work', () => {
  const subtopologies = [{ subtopologyId: '0', tasks: 2, isStateful: true }];
  const reporting = (offset: number) => ({ offsets: [{ subtopologyId: '0', partition: 0, offset }] });
  const members = [member('a1', reporting(5)), member('b1'), member('c1', reporting(9))];
  assert.deepEqual(namesOf(assignSticky({ members, subtopologies, standbyReplicas: 0 }).get('c1')), ['0_0']);

  const alone = assignSticky({ members: [member('a1'), member('a2')], subtopologies, standbyReplicas: 0 });
  const joined = ['a1', 'a2', 'b1', 'b2'].map((id) => member(id, { previous: alone.get(id) ?? noTasks }));
  const after = assignSticky({ members: joined, subtopologies, standbyReplicas: 0 });
  assert.deepEqual(
    [...after.values()].map((roles) => namesOf(roles)),
    [['0_0'], [], ['0_1'], []],
  );
});

test('random assignments are complete, balanced and stable, with each copy of a task in another process', () => {
  const random = new Prng(1);
  for (let run = 0; run < 100; run++) {
    const subtopologies = Array.from({ length: 1 + random.below(3) }, (_, i) => {
      return { subtopologyId: String(i), tasks: 1 + random.below(12), isStateful: random.below(3) > 0 };
    });
    const standbyReplicas = random.below(3);
    let previous = new Map<string, TaskRoles>();
    const assign = (ids: readonly string[]): Map<string, TaskRoles> => {
      const members = ids.map((id) => member(id, { previous: previous.get(id) ?? noTasks }));
      return assignSticky({ members, subtopologies, standbyReplicas });
    };
    for (let round = 0; round < 4; round++) {
      const ids = ['a1', ...['a2', 'a3', 'a4', 'b1', 'b2', 'c1', 'd1', 'd2'].filter(() => random.below(3) > 0)];
      previous = assign(ids);
      const actives = ids.map((id) => namesOf(previous.get(id)));
      const loads = actives.map(({ length }) => length);
      assert.ok(Math.max(...loads) - Math.min(...loads) <= 1, `unbalanced: ${loads.join()}`);
      const processes = new Set(ids.map((id) => id.charAt(0))).size;
      for (const { subtopologyId, tasks, isStateful } of subtopologies) {
        for (let partition = 0; partition < tasks; partition++) {
          const holders = (role: keyof TaskRoles) =>
            ids.filter((id) => previous.get(id)?.[role].get(subtopologyId)?.has(partition));
          const copies = isStateful ? Math.min(standbyReplicas, processes - 1) : 0;
          assert.deepEqual([holders('active').length, holders('standby').length], [1, copies]);
          assert.equal(new Set([...holders('active'), ...holders('standby')].map((id) => id.charAt(0))).size, 1 + copies);
        }
      }
      const again = assign(ids);
      assert.deepEqual(
        ids.map((id) => namesOf(again.get(id))),
        actives,
      );
    }
  }
});
