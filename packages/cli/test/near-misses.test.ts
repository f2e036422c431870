/**
 * Tests that a nearly correct command line gets a runnable suggestion.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nearestOption } from '../src/input/suggest.ts';
import { groups, namesOf } from '../src/manifest.ts';
import { suggestCommand } from '../src/near-misses.ts';
import { parseCommandLine } from '../src/parser.ts';

/** Asserts that each input gets the expected suggestion, and that the suggestion parses. */
async function expectSuggestions(cases: readonly (readonly [typed: string, meant: string])[]): Promise<void> {
  for (const [typed, meant] of cases) {
    assert.equal(await suggestCommand(typed.split(' ')), meant, typed);
    assert.ok((await parseCommandLine(meant.split(' '))) !== undefined, meant);
  }
}

test('suggestions handle plurals, swapped arguments and the verbs of kubectl, docker and git', () =>
  expectSuggestions([
    ['topics', 'topic list'],
    ['list topics', 'topic list'],
    ['ls', 'topic list'],
    ['get topics -o json', 'topic list -o json'],
    ['get topic orders', 'topic describe orders'],
    ['topic list orders', 'topic describe orders'],
    ['topic orders', 'topic describe orders'],
    ['create topic orders -p 3', 'topic create orders -p 3'],
    ['topic new orders', 'topic create orders'],
    ['rm topic orders --yes', 'topic delete orders --yes'],
    ['describe group billing', 'group describe billing'],
    ['nodes', 'broker list'],
    ['broker status', 'broker list'],
    ['decommission broker 3', 'broker drain 3'],
    ['health', 'cluster health'],
    ['kill 2', 'dev kill 2'],
    ['stop', 'dev down'],
    ['tail orders -n 5', 'consume orders -n 5'],
  ]));

test('suggestions correct typos', () =>
  expectSuggestions([
    ['topc list', 'topic list'],
    ['topic crate orders', 'topic create orders'],
    ['cosume orders', 'consume orders'],
    ['verison', 'version'],
  ]));

test('a typo is never corrected to a destructive command', async () => {
  const destructive = /^(delete|remove|drop|purge|trim|abort|recopy)$/;
  for (const { name: noun, commands } of groups) {
    for (const [verb = ''] of commands.map(namesOf).filter(([name = '']) => destructive.test(name))) {
      for (const typed of [`${noun} un${verb} 1`, `${noun} ${verb}x 1 2`, `${noun}x ${verb} 1`, `un${verb} ${noun} 1`])
        assert.ok(!(await suggestCommand(typed.split(' ')))?.includes(verb), typed);
    }
  }
  assert.equal(await suggestCommand(['dev', 'dwn', '--clean']), undefined);
  assert.equal(await suggestCommand(['dev', 'dwn']), 'dev down');
  assert.equal(nearestOption('undelete', ['delete', 'describe']), undefined);
  assert.equal(nearestOption('descibe', ['delete', 'describe']), 'describe');
});

test("a synonym of a destructive command, or its verb alone, leads to the command's help", async () => {
  assert.equal(await suggestCommand(['topic', 'purge', 'orders']), 'topic trim --help');
  assert.equal(await suggestCommand(['revoke', 'alice']), 'topic delete --help');
  assert.equal(await suggestCommand(['remove', 'orders']), 'topic delete --help');
});

test('Kafka tool invocations are translated, keeping the supported options', () =>
  expectSuggestions([
    ['kafka-topics.sh --list --bootstrap-server h:1', 'topic list --bootstrap-server h:1'],
    ['topics --create --topic orders --partitions 3 --zookeeper h:1', 'topic create --topic orders --partitions 3'],
    ['kafka-consumer-groups --describe --group billing', 'group describe --group billing'],
    [
      'consumer-groups --reset-offsets --group billing --topic orders --to-earliest --execute',
      'group reset-offsets --group billing --topic orders --to-earliest --execute',
    ],
    ['kafka-console-consumer.sh --topic orders --from-beginning', 'consume --topic orders --from-beginning'],
    ['kafka-reassign-partitions --reassignment-json-file p.json --execute', 'partition reassign --reassignment-json-file p.json'],
    ['kafka-reassign-partitions --reassignment-json-file p.json --verify', 'partition list'],
    ['kafka-configs --alter --entity-type topics --entity-name t --add-config a=1,b=2', 'topic config set t a=1 b=2'],
    ['kafka-configs.sh --describe --topic t', 'topic config get t'],
    ['kafka-configs --alter --entity-type groups --entity-name g --delete-config a,b', 'group config unset g a b'],
    // None of the arguments can be reused, so the command's example is suggested.
    ['kafka-acls --add --allow-principal User:alice --operation Read', 'acl allow alice produce --topic orders'],
  ]));

test('unrelated input gets no suggestion, and secrets are masked in suggestions', async () => {
  assert.equal(await suggestCommand(['frobnicate']), undefined);
  assert.equal(await suggestCommand([]), undefined);
  const secret = ['topics', '-X', 'sasl.jaas.config=Login required password="x";', '-X', 'ssl.key.password=x'];
  assert.equal(await suggestCommand(secret), "topic list -X 'sasl.jaas.config=…' -X 'ssl.key.password=…'");
});

test('an unknown verb is never taken for a name, and an unknown noun is not a far-fetched typo', async () => {
  await expectSuggestions([
    ['topic add-partitions orders', 'topic alter orders'],
    ['group reset billing', 'group reset-offsets billing'],
    ['group lag billing', 'group describe billing'],
  ]);
  for (const typed of ['topic frobnicate orders', 'profile list', 'cluster logdirs', 'cluster setting get x'])
    assert.equal(await suggestCommand(typed.split(' ')), undefined, typed);
});

test('a suggestion keeps the file and the cluster that the user named', () =>
  expectSuggestions([
    ['server start my.properties', 'server start -c my.properties'],
    ['kafka-server-start.sh config/my.properties', 'server start -c config/my.properties'],
    ['produce orders data.txt', 'produce orders --file data.txt'],
    ['rm topic orders --brokers h:1', 'topic delete orders --bootstrap-server h:1'],
    ['rm topic orders -X brokers=h:1 --zookeeper z:1', 'topic delete orders -X brokers=h:1'],
    ['create topic orders --replicas=3 -b h:1', 'topic create orders --replication-factor=3 -b h:1'],
    ['cluster config get', 'broker config get default'],
    ['cluster config set log.retention.ms 1', 'broker config set default log.retention.ms=1'],
  ]));
