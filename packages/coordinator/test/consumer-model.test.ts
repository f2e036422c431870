/**
 * A randomized model test of consumer groups (KIP-848), with a log that stalls and rejects appends, coordinator crashes, and
 * topics that are created, extended and deleted.
 *
 * Clients reconcile slowly and lose responses. After every step, no partition may have two owners, and no member may be told to
 * revoke a partition in its target. Once the faults stop, the group must converge, with every partition owned by a live client.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import * as fc from 'fast-check';
import type { ConsumerGroupHeartbeatResponse } from '../src/messages.ts';
import { ClassicConsumer } from './script/classic-consumer.ts';
import { type Consumer, heartbeatOf, newConsumer, onHeartbeat, reconcile } from './script/consumer.ts';
import { World } from './script/world.ts';

const groupId = 'g';
const subscriptions: readonly (readonly string[])[] = [['orders'], ['orders', 'payments'], ['payments', 'refunds']];

class Model {
  readonly world = new World();
  readonly consumers = new Map<string, Consumer>();
  classics: readonly ClassicConsumer[];
  /** Each consumer's outstanding request. Responses to abandoned requests are ignored. */
  readonly #waiting = new Map<Consumer, unknown>();
  #processes = 0;
  requests = 0;
  responses = 0;

  constructor({ consumers, classics }: { readonly consumers: readonly string[]; readonly classics: readonly string[] }) {
    this.classics = classics.map((name) => new ClassicConsumer(name, ['orders']));
    this.world.config = { ...this.world.config, initialRebalanceDelayMs: 0 };
    this.world.topicIds.set('orders', 'orders---------------A');
    this.world.partitionCounts.set('orders', 5);
    this.setPartitions('payments', 2);
    this.world.start();
    for (const name of consumers) this.startProcess(name);
  }

  consumer(name: string): Consumer {
    return this.consumers.get(name) as Consumer;
  }

  /** Starts a new client process with a new member id. A static member keeps its instance id. */
  startProcess(name: string): void {
    const before = this.consumers.get(name);
    const consumer = newConsumer(`${name}${++this.#processes}`, name >= 's' ? `i-${name}` : null);
    consumer.topicNames = before?.topicNames ?? ['orders'];
    this.consumers.set(name, consumer);
  }

  setPartitions(topic: string, count: number): void {
    this.world.topicsVersion++;
    if (count === 0) {
      const topicId = this.world.topicIds.get(topic);
      this.world.topicIds.delete(topic);
      this.world.partitionCounts.delete(topic);
      if (topicId !== undefined) this.world.shard.onTopicsDeleted([{ name: topic, topicId }], this.world.now());
      return;
    }
    if (!this.world.topicIds.has(topic)) {
      this.world.topicIds.set(topic, `${topic}${this.world.topicsVersion}`.padEnd(21, '-').slice(0, 21) + 'A');
    }
    this.world.partitionCounts.set(topic, Math.max(count, this.world.partitionCounts.get(topic) ?? 0));
  }

  beat(name: string, isLost = false): void {
    const consumer = this.consumers.get(name);
    if (consumer === undefined) return;
    // A client has at most one heartbeat in flight.
    if (this.#waiting.has(consumer)) return;
    const request = heartbeatOf(consumer, groupId);
    this.#waiting.set(consumer, request);
    this.requests++;
    let hasResponse = false;
    this.world.shard.consumerGroupHeartbeat(request, this.world.context(name, 1), (response) => {
      assert(!hasResponse, 'a request is answered once');
      hasResponse = true;
      this.responses++;
      if (this.#waiting.get(consumer) !== request) return;
      this.#waiting.delete(consumer);
      if (this.consumers.get(name) !== consumer) return;
      if (isLost) consumer.tellsAll = true;
      else this.#onResponse(consumer, response);
    });
  }

  /** Times out the client's outstanding request. */
  giveUp(name: string): void {
    const consumer = this.consumers.get(name);
    if (consumer !== undefined && this.#waiting.delete(consumer)) consumer.tellsAll = true;
  }

  /** Restarts a client. It leaves with `epoch` first, or crashes if that is null. */
  stop(name: string, epoch: number | null): void {
    const { memberId, instanceId } = this.consumer(name);
    if (epoch !== null && (epoch === -1 || instanceId !== null)) {
      const request = { ...heartbeatOf(this.consumer(name), groupId), memberId, memberEpoch: epoch };
      this.requests++;
      this.world.shard.consumerGroupHeartbeat(request, this.world.context(name, 1), () => {
        this.responses++;
      });
    }
    this.startProcess(name);
  }

  /** Crashes the coordinator, losing uncommitted appends, and loads a new one from the log. */
  crash(): void {
    const { world } = this;
    world.shard.onResigned();
    assert.equal(this.responses, this.requests, 'a shard that resigns leaves no request pending');
    world.held.splice(0);
    world.start();
  }

  /** Commits all held appends in order. */
  release(): void {
    this.world.isHolding = false;
    this.world.settle(this.world.held.length, 0);
  }

  /** Asserts that no partition has two owners. Removed members are ignored, because they may not know it yet. */
  expectOneOwner(): void {
    const [group] = this.world.shard.groups();
    const owners = new Map<string, string>();
    for (const [memberId, partition] of this.owned()) {
      if (group?.members.has(memberId) !== true) continue;
      assert.equal(owners.get(partition) ?? memberId, memberId, `${partition} has two owners`);
      owners.set(partition, memberId);
    }
  }

  /** Yields each member id with each partition of an existing topic that it owns. */
  *owned(): Generator<readonly [string, string]> {
    const nameOf = new Map(Array.from(this.world.topicIds, ([name, topicId]) => [topicId, name]));
    for (const { memberId, owned } of this.consumers.values()) {
      for (const [topicId, partitions] of owned) {
        const name = nameOf.get(topicId);
        if (name !== undefined) for (const partition of partitions) yield [memberId, `${name}-${partition}`];
      }
    }
    for (const { memberId, owned } of this.classics) for (const partition of owned) yield [memberId, partition];
  }

  #onResponse(consumer: Consumer, response: ConsumerGroupHeartbeatResponse): void {
    if (response.errorCode === ErrorCode.NONE && response.assignment !== null) this.#expectKept(consumer, response);
    onHeartbeat(consumer, response);
  }

  /** Asserts that no revoked partition is in the member's target assignment. */
  #expectKept({ memberId, owned }: Consumer, { assignment }: ConsumerGroupHeartbeatResponse): void {
    const [group] = this.world.shard.describeConsumerGroups([groupId], this.world.context('admin', 1));
    const target = group?.members.find((member) => member.memberId === memberId)?.targetAssignment.topicPartitions ?? [];
    const has = (list: readonly { topicId: string; partitions: readonly number[] }[], topicId: string, partition: number) =>
      list.some((topic) => topic.topicId === topicId && topic.partitions.includes(partition));
    for (const [topicId, partitions] of owned) {
      for (const partition of partitions) {
        const isTaken = !has(assignment?.topicPartitions ?? [], topicId, partition);
        assert(!isTaken || !has(target, topicId, partition), `${memberId} shall give up ${topicId}-${partition} and keep it`);
      }
    }
  }
}

/** A model action. Its label makes counterexamples readable. */
interface Action {
  readonly label: string;
  readonly act: (model: Model) => void;
}

type ClientAction = (model: Model, name: string) => void;

const names = ['a', 'b', 'c', 's', 't'];
const clientAction = (label: string, act: ClientAction): fc.Arbitrary<Action> =>
  fc.constantFrom(...names).map((name) => ({
    label: `${label} ${name}`,
    act: (model) => (model.consumers.has(name) ? act(model, name) : undefined),
  }));
const always = (label: string, act: (model: Model) => void): fc.Arbitrary<Action> => fc.constant({ label, act });
const withNumber = (label: string, max: number, act: (model: Model, value: number) => void): fc.Arbitrary<Action> =>
  fc.integer({ min: 1, max }).map((value) => ({ label: `${label} ${value}`, act: (model) => act(model, value) }));

const subscribes = fc.tuple(fc.constantFrom('a', 'b', 's'), fc.constantFrom(...subscriptions)).map(([name, topicNames]) => ({
  label: `subscribe ${name} ${topicNames.join(',')}`,
  act: (model: Model) => void Object.assign(model.consumers.get(name) ?? {}, { topicNames, tellsAll: true }),
}));
const changesTopic = fc.tuple(fc.constantFrom('payments', 'refunds'), fc.integer({ min: 0, max: 4 })).map(([topic, count]) => ({
  label: `topic ${topic}:${count}`,
  act: (model: Model) => model.setPartitions(topic, count),
}));

const action: fc.Arbitrary<Action> = fc.oneof(
  { weight: 24, arbitrary: clientAction('beat', (model, name) => model.beat(name)) },
  { weight: 14, arbitrary: clientAction('reconcile', (model, name) => reconcile(model.consumer(name))) },
  { weight: 2, arbitrary: clientAction('beat, answer lost,', (model, name) => model.beat(name, true)) },
  { weight: 2, arbitrary: clientAction('give up waiting', (model, name) => model.giveUp(name)) },
  { weight: 1, arbitrary: clientAction('die', (model, name) => model.stop(name, null)) },
  { weight: 1, arbitrary: clientAction('leave', (model, name) => model.stop(name, -1)) },
  { weight: 1, arbitrary: clientAction('leave for a while', (model, name) => model.stop(name, -2)) },
  { weight: 2, arbitrary: subscribes },
  { weight: 2, arbitrary: changesTopic },
  { weight: 5, arbitrary: withNumber('advance', 12_000, (model, ms) => model.world.advance(ms)) },
  { weight: 1, arbitrary: always('stall', (model) => model.world.stall(60_000)) },
  { weight: 2, arbitrary: always('log holds', (model) => void (model.world.isHolding = true)) },
  { weight: 2, arbitrary: always('log releases', (model) => model.release()) },
  { weight: 5, arbitrary: withNumber('log commits', 5, (model, count) => model.world.settle(count, 0)) },
  { weight: 1, arbitrary: always('log refuses', (model) => void (model.world.rejectsWith = ErrorCode.NOT_ENOUGH_REPLICAS)) },
  { weight: 3, arbitrary: always('log takes again', (model) => void (model.world.rejectsWith = null)) },
  { weight: 1, arbitrary: always('crash', (model) => model.crash()) },
);

function heal(model: Model): void {
  model.world.rejectsWith = null;
  model.release();
  for (let round = 0; round < 70; round++) {
    for (const [name, consumer] of model.consumers) {
      model.giveUp(name);
      reconcile(consumer);
      model.beat(name);
      model.expectOneOwner();
    }
    for (const classic of model.classics) {
      classic.step(model.world, groupId);
      model.expectOneOwner();
    }
    model.world.advance(1_000);
  }
}

/** Describes the group, whether it is currently a consumer group or a classic one. */
function stateOf({ world }: Model): { readonly state: string; readonly memberIds: readonly string[]; readonly all: unknown } {
  const context = world.context('admin', 6);
  const [consumer] = world.shard.describeConsumerGroups([groupId], context);
  const [classic] = world.shard.describeGroups([groupId], context);
  const group = consumer?.errorCode === ErrorCode.NONE ? consumer : classic;
  const members = group?.members.toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1)) ?? [];
  return { state: group?.groupState ?? '', memberIds: members.map(({ memberId }) => memberId), all: { ...group, members } };
}

function expectSettled(model: Model): void {
  const { world, consumers, classics } = model;
  const { state, memberIds } = stateOf(model);
  assert.equal(state, 'Stable');
  const alive = [...consumers.values(), ...classics];
  assert.deepEqual(memberIds, alive.map(({ memberId }) => memberId).toSorted(), 'exactly those who live are members');
  const requested = new Set(alive.flatMap(({ topicNames }) => topicNames));
  const expected = [...requested].flatMap((name) =>
    Array.from({ length: world.partitionCounts.get(name) ?? 0 }, (_, partition) => `${name}-${partition}`),
  );
  const owned = Array.from(model.owned(), ([, partition]) => partition);
  assert.deepEqual(owned.toSorted(), expected.toSorted(), 'every partition has its owner');
}

/** Asserts that replaying the log, or a snapshot, reproduces the coordinator's state. */
function expectReplayed(model: Model): void {
  const before = stateOf(model).all;
  const snapshot = model.world.shard.snapshotRecords();
  model.crash();
  assert.deepEqual(stateOf(model).all, before, 'loaded from the log');
  model.world.log.splice(0, model.world.log.length, ...snapshot);
  model.crash();
  assert.deepEqual(stateOf(model).all, before, 'loaded from the snapshot');
}

test('KIP-848: under faults, no partition has two owners, none is revoked needlessly, and the group converges', async () => {
  await fc.assert(
    fc.property(fc.array(action, { minLength: 20, maxLength: 200 }), (actions) => {
      const model = new Model({ consumers: names, classics: [] });
      for (const { act } of actions) {
        act(model);
        model.expectOneOwner();
      }
      heal(model);
      expectSettled(model);
      expectReplayed(model);
    }),
    { numRuns: 150 },
  );
});

const classicAction = (label: string, act: (model: Model, classic: ClassicConsumer) => void): fc.Arbitrary<Action> =>
  fc.constantFrom(0, 1, 2).map((index) => ({
    label: `${label} classic ${index}`,
    act: (model) => {
      const classic = model.classics[index];
      if (classic !== undefined) act(model, classic);
    },
  }));

const mixedAction = fc.oneof(
  { weight: 2, arbitrary: action },
  { weight: 2, arbitrary: classicAction('step', (model, classic) => classic.step(model.world, groupId)) },
  { weight: 1, arbitrary: classicAction('restart', (_, classic) => classic.restart()) },
  { weight: 1, arbitrary: always('change protocol of s', changeProtocol) },
  // Members of the new protocol leave and rejoin, which downgrades and upgrades the group.
  { weight: 1, arbitrary: fc.constantFrom('a', 's').map((name) => ({ label: `leave ${name}`, act: leaveForGood(name) })) },
  { weight: 1, arbitrary: fc.constantFrom('a', 's').map((name) => ({ label: `start ${name}`, act: startAgain(name) })) },
);

/** Replaces static member s with a process that uses the other protocol and the same instance id. */
function changeProtocol(model: Model): void {
  const classic = model.classics.find(({ name }) => name === 'sc');
  if (classic !== undefined) {
    model.classics = model.classics.filter((one) => one !== classic);
    classic.restart();
    model.startProcess('s');
  } else if (model.consumers.delete('s')) model.classics = [...model.classics, new ClassicConsumer('sc', ['orders'], 'i-s')];
}

function leaveForGood(name: string): (model: Model) => void {
  return (model) => {
    if (!model.consumers.has(name)) return;
    model.stop(name, -1);
    model.consumers.delete(name);
  };
}

function startAgain(name: string): (model: Model) => void {
  return (model) => {
    const isClassic = model.classics.some((classic) => classic.name === `${name}c`);
    if (!model.consumers.has(name) && !isClassic) model.startProcess(name);
  };
}

test('KIP-848: a group with members of both protocols is upgraded and downgraded as they join and leave', async () => {
  await fc.assert(
    fc.property(fc.array(mixedAction, { minLength: 20, maxLength: 150 }), (actions) => {
      const model = new Model({ consumers: ['a', 's'], classics: ['k', 'l'] });
      for (const { act } of actions) {
        act(model);
        model.expectOneOwner();
      }
      heal(model);
      expectSettled(model);
      expectReplayed(model);
    }),
    { numRuns: 150 },
  );
});

test('KIP-848: while the log is slow, a static classic join does not overtake a later process with its instance id', () => {
  for (const classics of [[], ['k']]) {
    const model = new Model({ consumers: ['s'], classics });
    heal(model);
    model.world.isHolding = true;
    changeProtocol(model);
    model.classics.at(-1)?.step(model.world, groupId);
    changeProtocol(model);
    model.beat('s');
    heal(model);
    expectSettled(model);
    expectReplayed(model);
  }
});

test('KIP-848: a static classic join fails if the log rejects the removal of its predecessor behind a pending append', () => {
  for (const classics of [[], ['k']]) {
    const model = new Model({ consumers: ['s'], classics });
    heal(model);
    model.world.isHolding = true;
    Object.assign(model.consumer('s'), { topicNames: ['orders', 'payments'], tellsAll: true });
    model.beat('s');
    model.world.rejectsWith = ErrorCode.NOT_ENOUGH_REPLICAS;
    changeProtocol(model);
    const classic = model.classics.at(-1);
    classic?.step(model.world, groupId);
    model.release();
    assert.equal(classic?.phase, 'join');
    heal(model);
    expectSettled(model);
    expectReplayed(model);
  }
});
