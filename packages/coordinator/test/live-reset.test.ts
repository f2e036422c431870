/** Tests changes to the offsets of a group that has members (D27): who is evicted, and which commits may follow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ErrorCode, errorName, zeroUuid } from '@jackdaw/protocol';
import { run } from './script/run-script.ts';
import { World } from './script/world.ts';

function worldAfter(script: string): World {
  const world = new World();
  run(world, `config initialRebalanceDelayMs=0; topics orders:2 other:1; ${script}`);
  return world;
}

function offsetOf(world: World, partition = 0): number | null | undefined {
  return world.shard.committedOffsetOf('g', 'orders', partition);
}

/** Member a has orders-0, and member b has orders-1. */
const assigned = 'join a; join a; sync a; join b; join b; join a; sync a assign=a:@orders/0,b:@orders/1; sync b';
const classic = `${assigned}; commit a orders-0=50; commit b orders-1=60`;
const modern = 'beat a topics=orders; beat a; commit - member=a generation=EPOCH orders-0=50 orders-1=60';

function modernWorld(): World {
  const world = worldAfter('beat a topics=orders; beat a');
  run(world, asModern(world, modern));
  return world;
}

function asModern(world: World, script: string): string {
  return script.replaceAll('EPOCH', String(world.consumers.get('a')?.epoch));
}

/** Commits orders-0 in a transaction. Returns the error's name. */
function commitInTransaction(world: World, producerId: number, committedOffset: number, name: string | null = 'a'): string {
  const client = name === null ? { memberId: '', generationId: -1 } : world.client(name);
  const partitions = [{ partitionIndex: 0, committedOffset, committedLeaderEpoch: -1, committedMetadata: '' }];
  const member = {
    groupId: 'g',
    generationIdOrMemberEpoch: client.generationId,
    memberId: client.memberId,
    groupInstanceId: null,
  };
  const topics = [{ name: 'orders', topicId: zeroUuid, partitions }];
  let error = 'no response';
  const request = { ...member, producerId, producerEpoch: 0, transactionalId: 'x', topics };
  world.shard.transactionalCommit(request, world.context('app', 5), (response) => {
    error = errorName(response.topics[0]?.partitions[0]?.errorCode ?? -1);
  });
  return error;
}

function endTransaction(world: World, producerId: number): void {
  const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 0, transactionVersion: 0, isCommit: true };
  world.shard.endTransaction(marker, world.now(), (error) => assert.equal(error, ErrorCode.NONE));
}

test('only the owner is evicted, and a dry run changes nothing', () => {
  const world = worldAfter(classic);
  assert.equal(run(world, 'live-reset dry orders-0=5'), 'reset: evicts [a]');
  assert.doesNotMatch(run(world, 'heartbeat a'), /UNKNOWN/);
  assert.equal(offsetOf(world), 50);
  assert.equal(run(world, 'live-reset orders-0=5'), 'reset: evicts [a]');
  assert.match(run(world, 'heartbeat a'), /UNKNOWN_MEMBER_ID/);
  assert.match(run(world, 'heartbeat b'), /REBALANCE_IN_PROGRESS/);
  assert.match(run(world, 'commit a orders-0=51'), /UNKNOWN_MEMBER_ID/);
  assert.equal(run(world, 'commit b orders-1=61'), 'b committed: orders-1 ok');
  assert.deepEqual([offsetOf(world), offsetOf(world, 1)], [5, 61]);
});

test('a new coordinator does not take an evicted member back, and rebalances', () => {
  const world = worldAfter(`${classic}; live-reset orders-0=5; move`);
  assert.match(run(world, 'commit a orders-0=51'), /UNKNOWN_MEMBER_ID/);
  assert.match(run(world, 'heartbeat b'), /REBALANCE_IN_PROGRESS/);
  assert.equal(offsetOf(world), 5);
});

test('if the coordinator fails between the offsets and the eviction, the old owner cannot overwrite the offset', () => {
  const world = worldAfter(classic);
  assert.equal(run(world, 'log hold; live-reset orders-0=5 expected=50; log commit 1; move; log auto'), 'reset: NOT_COORDINATOR');
  run(world, 'commit a orders-0=51');
  assert.equal(offsetOf(world), 5);
  assert.equal(run(world, 'live-reset orders-0=5 expected=50'), 'reset: evicts [a]');
});

test('all members of a rebalancing group are evicted, static and pending ones too', () => {
  const world = worldAfter(`${classic}; join c instance=c; join d`);
  assert.match(run(world, 'live-reset orders-0=5'), /c joined: UNKNOWN_MEMBER_ID.*reset: evicts \[a,b,c\]/);
  assert.match(run(world, 'move; list'), /g Empty/);
});

test('a group in its first rebalance is reset, and its partitions without an offset are named', () => {
  const world = new World();
  run(world, 'config initialRebalanceDelayMs=3000; topics orders:2; commit - orders-0=50; join a; join a');
  assert.match(run(world, 'live-reset orders-0=5'), /uncommitted orders-1/);
  assert.match(run(world, 'live-reset orders-0=5 orders-1=?0'), /reset: evicts \[a\]/);
});

test('a topic that the group does not consume is reset without a rebalance', () => {
  const world = worldAfter(classic);
  assert.equal(run(world, 'live-reset other-0=5'), 'reset: evicts []');
  assert.doesNotMatch(run(world, 'heartbeat a'), /REBALANCE|UNKNOWN/);
});

test('a member that has rejoined cannot commit until it has fetched the new offset, also after a failover', () => {
  const world = modernWorld();
  assert.equal(run(world, 'live-reset orders-0=5; beat a'), 'reset: evicts [a]; a: UNKNOWN_MEMBER_ID');
  run(world, 'commit - member=a generation=-1 orders-0=51; beat a epoch=0 topics=orders; fetch orders-0; move');
  run(world, asModern(world, 'commit - member=a generation=EPOCH orders-0=52 orders-1=61'));
  assert.deepEqual([offsetOf(world), offsetOf(world, 1)], [5, 61]);
  assert.match(run(world, asModern(world, 'fetch orders-0 member=a epoch=EPOCH; move')), /orders-0=5 /);
  run(world, asModern(world, 'commit - member=a generation=EPOCH orders-0=6'));
  assert.equal(offsetOf(world), 6);
});

/** The script in which the evicted member rejoins as c, while b takes over orders-0 and fetches its offset. */
const takenOver = 'join c; join c; join b; sync b assign=b:@orders/0,c:@orders/1; sync c; fetch orders-0 client=b';

test('after a member has fetched the new offset, only the owner may commit, also after a failover', () => {
  const world = worldAfter(`${classic}; live-reset orders-0=5; ${takenOver}; commit b orders-0=6; move`);
  assert.equal(run(world, 'commit c orders-0=51 orders-1=61'), 'c committed: orders-0 ok, orders-1 ok');
  assert.deepEqual([offsetOf(world), offsetOf(world, 1)], [6, 61]);
  run(world, 'commit b orders-0=70');
  assert.equal(offsetOf(world), 70);
});

test('after a rewind, members resume before a commit until its member has committed another offset', () => {
  const world = worldAfter(`${classic}; live-reset orders-0=5; ${takenOver}; commit b orders-0=50; commit b orders-0=50; move`);
  assert.match(run(world, 'fetch orders-0 client=c'), /orders-0=5 /);
  assert.match(run(world, 'fetch orders-0 client=monitor'), /orders-0=50 /);
  assert.match(run(world, 'commit b orders-0=10; commit b orders-0=20; move; fetch orders-0 client=c'), /orders-0=20 /);
  assert.match(run(world, 'commit b orders-0=50; fetch orders-0 client=c'), /orders-0=20 /);
});

test('an unconfirmed replay outlasts the fence, until a member commits another offset', () => {
  for (const progress of [6, 51]) {
    const world = worldAfter(`${rewound}; commit b orders-0=50; leave b; leave c; advance 600000; move`);
    const rejoin = 'join d; join d; sync d assign=d:@orders/0';
    assert.match(run(world, `${rejoin}; fetch orders-0 client=d`), /orders-0=5 /);
    assert.match(run(world, 'commit d orders-0=50; move; fetch orders-0 client=d'), /orders-0=5 /);
    assert.match(run(world, `commit d orders-0=${progress}; fetch orders-0 client=d`), new RegExp(`orders-0=${progress} `));
    assert.deepEqual(world.shard.protectedOffsetsOf('g', world.now()), []);
  }
});

test('a reset ends an unconfirmed replay after the fence has expired', () => {
  for (const reset of ['live-reset orders-0=50', 'commit - client=jackdaw-cli orders-0=50']) {
    const world = worldAfter(`${rewound}; commit b orders-0=50; leave b; leave c; advance 600000; ${reset}`);
    assert.match(run(world, 'join d; join d; sync d assign=d:@orders/0; fetch orders-0 client=d'), /orders-0=50 /);
  }
});

test('a reset is rejected while a consumer that uses assign() is connected, but only for its partitions', () => {
  const world = worldAfter('commit - orders-1=60');
  const connection = { isClosed: false };
  world.connection = { connection };
  run(world, 'commit - client=app orders-0=50; commit - client=app orders-0=51; advance 3600000');
  assert.equal(run(world, 'live-reset orders-0=5 orders-1=5'), 'reset: standalone-consumer');
  assert.deepEqual([offsetOf(world), offsetOf(world, 1)], [51, 60]);
  assert.equal(run(world, 'live-reset orders-1=5'), 'reset: evicts []');
  connection.isClosed = true;
  assert.equal(run(world, 'live-reset orders-0=5'), 'reset: evicts []');
});

test('a reset is rejected while a connected producer commits offsets for a group without members', () => {
  const world = worldAfter('commit - orders-0=50');
  world.connection = { connection: { isClosed: false } };
  commitInTransaction(world, 7, 55, null);
  endTransaction(world, 7);
  assert.equal(run(world, 'live-reset orders-0=5'), 'reset: standalone-consumer');
});

test("an admin tool's open connection does not block a reset", () => {
  const world = worldAfter('commit - orders-0=50');
  world.connection = { connection: { isClosed: false } };
  assert.match(run(world, 'commit - client=adminclient-1 orders-0=7; live-reset orders-0=5'), /reset: evicts \[\]/);
});

test('after a skip, members resume at the first commit', () => {
  const world = worldAfter(`${classic}; live-reset orders-0=51 expected=50; ${takenOver}; commit b orders-0=70`);
  assert.match(run(world, 'fetch orders-0 client=c'), /orders-0=70 /);
});

const commitsOfBothKinds = {
  ordinary: (world: World, name: string, offset: number): void => void run(world, `commit ${name} orders-0=${offset}`),
  transactional: (world: World, name: string, offset: number): void => {
    if (commitInTransaction(world, 7, offset, name) === 'NONE') endTransaction(world, 7);
  },
};
const skipped = `${classic}; live-reset orders-0=500; ${takenOver}`;
const rewound = `${classic}; live-reset orders-0=5; ${takenOver}`;

function wait(world: World, seconds: number): void {
  for (let waited = 0; waited < seconds; waited += 5) run(world, 'advance 5000; heartbeat b; heartbeat c');
}

/** Makes the following requests come from a connection that is opened now. */
function reconnect(world: World): World {
  run(world, 'advance 1');
  world.connection = { connectedAtMs: world.now().wallMs };
  return world;
}

for (const [kind, commit] of Object.entries(commitsOfBothKinds)) {
  const offsetAfter = (world: World, name: string, ...offsets: number[]): unknown => {
    for (const offset of offsets) commit(world, name, offset);
    return offsetOf(world);
  };

  test(`the owner's ${kind} commit of a skipped offset is not stored for five minutes, also after a retry and a failover`, () => {
    const world = worldAfter(`${classic}; live-reset orders-0=500; live-reset orders-0=500`);
    run(world, 'join c; join c; sync c assign=c:@orders/0; fetch orders-0 client=c; move');
    wait(world, 295);
    assert.equal(offsetAfter(world, 'c', 500, 50, 499), 500);
    wait(world, 5);
    assert.equal(offsetAfter(world, 'c', 51), 51);
  });

  test(`the owner's ${kind} commit below the skipped offsets is stored at once`, () => {
    assert.equal(offsetAfter(worldAfter(`${skipped}; move`), 'b', 49), 49);
  });

  test(`after progress, the owner's ${kind} commit may go back, and other members still cannot commit`, () => {
    const world = worldAfter(skipped);
    assert.equal(offsetAfter(world, 'b', 501, 60), 60);
    run(world, 'move');
    assert.equal(offsetAfter(world, 'c', 700), 60);
  });

  test(`a new process's ${kind} commit is stored at once after a skip`, () => {
    assert.equal(offsetAfter(reconnect(worldAfter(skipped)), 'b', 60), 60);
  });

  test(`after a failover, a new connection's ${kind} commit may be an old position`, () => {
    assert.equal(offsetAfter(reconnect(worldAfter(`${skipped}; move`)), 'b', 60), 500);
    const justMoved = worldAfter(`${classic}; advance 1; move; live-reset orders-0=500; ${takenOver}`);
    assert.equal(offsetAfter(reconnect(justMoved), 'b', 60), 500);
  });

  test(`after a rewind, a new connection does not let another member's ${kind} commit skip the replay`, () => {
    const world = reconnect(worldAfter(rewound));
    commit(world, 'b', 6);
    assert.equal(offsetAfter(world, 'c', 50), 6);
  });

  test(`a fence that 0.7.0 has stored stops an old ${kind} commit`, () => {
    // That release stores the reset's offset as `skippedTo`, and has no `skippedFrom`.
    const world = worldAfter(skipped);
    world.rewriteOffsets({ skippedFrom: 0 });
    assert.equal(offsetAfter(world, 'b', 49), 500);
    assert.equal(offsetAfter(world, 'b', 51), 500);
    assert.equal(offsetAfter(world, 'b', 501), 501);
  });
}

test('a new process or a seek sets the offset back before any member has read a skip', () => {
  const unread = `${classic}; live-reset orders-0=500; join c; join c; join b; sync b assign=c:@orders/0,b:@orders/1; sync c`;
  const seeking = worldAfter(unread);
  seeking.connection = { isSeek: () => true };
  for (const world of [reconnect(worldAfter(unread)), seeking]) {
    assert.match(run(world, 'commit c orders-0=60; fetch orders-0 client=c'), /orders-0=60 /);
  }
});

test('a stale map that rejoins again and again on new connections does not lose a rewind', () => {
  const world = worldAfter(`${rewound}; commit b orders-0=50; leave c; leave b`);
  for (const name of ['d', 'e', 'f']) {
    run(reconnect(world), `join ${name}; join ${name}; sync ${name} assign=${name}:@orders/0`);
    assert.match(run(world, `fetch orders-0 client=${name}; commit ${name} orders-0=50; leave ${name}`), /orders-0=5 /);
  }
});

test('commits of records that were buffered before a rewind do not confirm the replay, also after a failover', () => {
  for (const failover of ['', '; move']) {
    const world = worldAfter(`${rewound}${failover}; commit b orders-0=51; commit b orders-0=52`);
    assert.match(run(world, 'fetch orders-0 client=c'), /orders-0=5 /);
    assert.match(run(world, 'commit b orders-0=6; fetch orders-0 client=c'), /orders-0=6 /);
  }
});

test('commits beyond the old position confirm a replay if they follow one within it, or come from a new process', () => {
  const through = worldAfter(`${rewound}; commit b orders-0=20; commit b orders-0=70; commit b orders-0=80`);
  assert.match(run(through, 'fetch orders-0 client=c'), /orders-0=80 /);
  const restarted = reconnect(worldAfter(rewound));
  assert.match(run(restarted, 'commit b orders-0=70; commit b orders-0=80; fetch orders-0 client=c'), /orders-0=80 /);
});

test('a live reset to the current offset confirms a replay', () => {
  const world = worldAfter(`${rewound}; commit b orders-0=50; live-reset orders-0=50`);
  assert.match(run(world, 'fetch orders-0 client=c'), /orders-0=50 /);
});

test("after a rewind, members resume at a transaction's first commit", () => {
  const world = worldAfter(rewound);
  commitsOfBothKinds.transactional(world, 'b', 20);
  assert.match(run(world, 'fetch orders-0 client=c'), /orders-0=20 /);
});

test("a fetch of all offsets returns the stored ones, even with a member's client id", () => {
  assert.match(run(worldAfter(`${rewound}; commit b orders-0=50`), 'fetch client=b'), /orders-0=50 /);
});

test('protected offsets are listed with their expiry and the offset at which members resume', () => {
  const world = worldAfter(`${rewound}; commit b orders-0=50`);
  const untilMs = world.now().wallMs + 300_000;
  assert.deepEqual(world.shard.protectedOffsetsOf('g', world.now()), [
    { topic: 'orders', partition: 0, untilMs, resumeOffset: 5 },
  ]);
  run(world, 'commit b orders-0=6');
  wait(world, 300);
  assert.deepEqual(world.shard.protectedOffsetsOf('g', world.now()), []);
});

test('in an emptied group, the fence rejects commits without a member, except those of admin tools', () => {
  const world = modernWorld();
  run(world, 'live-reset orders-0=5; advance 1000');
  assert.match(run(world, 'commit - orders-0=51'), /UNKNOWN_MEMBER_ID/);
  run(world, 'commit - client=adminclient-1 orders-0=7');
  assert.equal(offsetOf(world), 7);
});

test('the fence expires for an application that never fetches offsets', () => {
  const world = modernWorld();
  run(world, 'live-reset orders-0=5; advance 300001; commit - orders-0=51');
  assert.equal(offsetOf(world), 51);
});

test('a fetch waits for the reset, and fails if the fence cannot be lifted', () => {
  const world = worldAfter(classic);
  assert.equal(run(world, 'log hold; live-reset orders-0=5; fetch orders-0'), '');
  assert.match(run(world, 'log auto; log commit'), /orders-0=5 /);
  world.rejectsWith = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.match(run(world, 'fetch orders-0 client=b'), /NOT_COORDINATOR/);
});

test('nobody is evicted if the log rejects the offsets', () => {
  const world = worldAfter(classic);
  world.rejectsWith = ErrorCode.NOT_ENOUGH_REPLICAS;
  assert.equal(run(world, 'live-reset orders-0=5'), 'reset: COORDINATOR_NOT_AVAILABLE');
  assert.doesNotMatch(run(world, 'heartbeat a'), /REBALANCE|UNKNOWN/);
});

test('a subscribed partition without an offset needs a fallback, which never replaces a commit', () => {
  const world = worldAfter(assigned);
  assert.equal(run(world, 'live-reset orders-0=5'), 'reset: uncommitted orders-1');
  assert.equal(run(world, 'live-reset orders-0=5 orders-1=?3'), 'reset: evicts [a]');
  assert.equal(offsetOf(world, 1), 3);
  const committed = worldAfter(`${classic}; live-reset orders-0=5 orders-1=?3`);
  assert.equal(offsetOf(committed, 1), 60);
});

test('a skip is rejected if the offset has moved, and keeps the metadata', () => {
  const world = worldAfter(`${classic}; commit a orders-0=51 metadata=kept`);
  assert.equal(run(world, 'live-reset orders-0=53 expected=50'), 'reset: offset-moved');
  assert.match(run(world, 'live-reset orders-0=53 expected=51; fetch orders-0'), /orders-0=53 epoch=-1 'kept'/);
});

test('a reset waits for an open transaction, and holds new ones', () => {
  const world = worldAfter(classic);
  assert.equal(commitInTransaction(world, 7, 55), 'NONE');
  assert.equal(run(world, 'live-reset orders-0=5; advance 1000'), '');
  assert.equal(commitInTransaction(world, 8, 56), 'COORDINATOR_LOAD_IN_PROGRESS');
  assert.equal(commitInTransaction(world, 7, 56), 'NONE');
  endTransaction(world, 7);
  assert.equal(commitInTransaction(world, 7, 57), 'COORDINATOR_LOAD_IN_PROGRESS');
  assert.equal(run(world, 'advance 20'), 'reset: evicts [a]');
  assert.equal(commitInTransaction(world, 7, 57, 'b'), 'ILLEGAL_GENERATION');
  assert.equal(offsetOf(world), 5);
});

test('the wait for a transaction ends after ten seconds, or when the coordinator resigns', () => {
  const world = worldAfter(classic);
  commitInTransaction(world, 7, 55);
  const script = 'live-reset orders-0=5; advance 6000; heartbeat a; heartbeat b; advance 4100';
  assert.match(run(world, script), /reset: open-transaction$/);
  assert.equal(commitInTransaction(world, 8, 56), 'NONE');
  assert.equal(run(world, 'live-reset orders-0=5; resign'), 'reset: NOT_COORDINATOR');
});

test('a group whose transactions name no member must stop, also after a failover', () => {
  const world = worldAfter(classic);
  run(world, 'advance 10');
  commitInTransaction(world, 7, 55, null);
  endTransaction(world, 7);
  assert.equal(run(world, 'move; live-reset orders-1=5'), 'reset: must-stop');
  assert.match(run(world, 'advance 10; commit a orders-0=56; live-reset orders-1=5'), /evicts \[b\]/);
});

for (const [name, member] of [
  ['Kafka Streams', 'a protocols=stream:orders'],
  ['Kafka Connect', 'a type=connect protocols=v1:config'],
]) {
  test(`the members of a ${name} group must stop`, () => {
    assert.match(run(worldAfter(`join ${member}; join ${member}`), 'live-reset orders-0=5'), /^reset: must-stop/);
  });
}
