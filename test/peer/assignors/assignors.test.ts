/**
 * Checks that Jackdaw's assignors and Kafka's produce the same assignments for random groups.
 *
 * Needs Java and Kafka's jars, which test/clients/java downloads. ASSIGNOR_GROUPS sets the number of groups, and ASSIGNOR_SEED
 * the random seed.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { assignors, type AssignorMember } from '@jackdaw/coordinator';
import { root } from '../../tidy/source-tree.ts';
import { hasKafka, kafkaLibraries, kafkaVersion } from '../java.ts';
import { groupHistory, sorted, type AssignorCase } from './groups.ts';

const groups = Number(process.env['ASSIGNOR_GROUPS'] ?? 100);
const seed = Number(process.env['ASSIGNOR_SEED'] ?? 848);
const absent = `SKIPPED: no assignment was compared with Kafka's: Java or the jars of Kafka ${kafkaVersion} are not here`;
const isHere = hasKafka();
if (!isHere) console.log(absent);

test('random groups get the same assignments as from the assignors of Kafka', { skip: isHere ? false : absent }, () => {
  const random = new Prng(seed);
  const cases = Array.from({ length: groups }, () => groupHistory(random)).flat();
  const expected = runKafkaAssignors(cases);
  assert.equal(expected.length, cases.length);
  cases.forEach(({ assignor, input }, index) => {
    const ours = assignors.get(assignor)?.assign(input);
    const readable = Object.fromEntries(
      Array.from(ours ?? [], ([id, partitions]) => [id, Object.fromEntries(sorted(partitions))]),
    );
    assert.deepEqual(readable, expected[index], `seed ${seed}, question ${index}: ${lineOf({ assignor, input })}`);
  });
});

function runKafkaAssignors(cases: readonly AssignorCase[]): unknown[] {
  const source = `${root}test/peer/assignors/KafkaAssignors.java`;
  const { status, stdout, stderr } = spawnSync('java', ['-cp', kafkaLibraries(), source], {
    encoding: 'utf8',
    input: cases.map((question) => `${lineOf(question)}\n`).join(''),
    maxBuffer: 1 << 30,
  });
  assert.equal(status, 0, stderr);
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown);
}

function lineOf({ assignor, input }: AssignorCase): string {
  const members = [...input.members].toSorted(byIdentity).map(([id, { instanceId, rackId, topicIds, assignment }]) => {
    return { id, instanceId, rackId, topicIds: [...topicIds], assignment: sorted(assignment) };
  });
  const topics = Object.fromEntries(Array.from(input.topics, ([id, { partitions }]) => [id, partitions]));
  return JSON.stringify({ assignor, members, topics });
}

/** Orders members as Jackdaw does. Kafka's `uniform` assignor would otherwise iterate over them in arbitrary hash order. */
function byIdentity(
  [oneId, one]: readonly [string, AssignorMember],
  [otherId, other]: readonly [string, AssignorMember],
): number {
  const [oneKey, otherKey] = [one.instanceId ?? `~${oneId}`, other.instanceId ?? `~${otherId}`];
  return oneKey < otherKey ? -1 : 1;
}
