/** Tests when a leader holds, resumes and rejects `acks=1` writes (A33). The peers and the clock are scripted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { ManualClock, type Timer } from '@jackdaw/base';
import { WriteAdmission, type Write } from '../../../src/core/append/write-admission.ts';
import { PeerContact } from '../../../src/core/replica/peer-contact.ts';

/** A peer responds to pings after this many milliseconds, or not at all. `misrouted` pings reach the leader itself. */
type Behavior = number | 'silent' | 'refused' | 'misrouted';

/** Broker 1, which leads a partition with the replicas 1, 2 and 3. */
class Leader {
  readonly clock = new ManualClock();
  readonly peers: Record<number, Behavior> = { 2: 1, 3: 1 };
  readonly own = { leaderId: 2 as number | null, lastIndex: 9, appliedIndex: 9 };
  /** What the peers report in their responses. */
  readonly view = { leaderId: 2, commitIndex: 9 };
  readonly lifecycle = {
    lastAckedHeartbeatMs: -Infinity,
    mayBeDeposed: false,
    writeRejectionReason: null,
    hasMissedVerdict: false,
    isCutOff: false,
    isOutOfTouch: false,
    sessionTimeoutMs: 9_000,
    reportNow: () => undefined,
  };
  readonly contact: PeerContact;
  readonly writes: WriteAdmission;
  readonly connection = { isClosing: false, closeGracefully: () => void (this.connection.isClosing = true) };
  readonly logged: string[] = [];
  quorumQuietMs = 0;
  isr = new Set([1, 2, 3]);
  #timers = new Set<{ dueMs: number; callback: () => void }>();

  constructor(voterIds = [1, 2, 3]) {
    this.contact = new PeerContact({
      nodeId: 1,
      clusterId: 'c',
      clock: this.clock,
      timers: { setTimer: (delayMs, callback) => this.#setTimer(delayMs, callback) },
      rpc: { channel: (id: string) => ({ call: () => this.#ping(Number(id)), close: () => undefined }) } as never,
      voterIds: () => voterIds,
      addressOf: String,
      quorum: () => this.own,
      quorumQuietMs: () => this.quorumQuietMs,
      lifecycle: () => this.lifecycle,
      maxHoldMs: () => 1_500,
      onLost: () => void this.logged.push('lost'),
      onRegained: () => void this.logged.push('regained'),
    });
    this.writes = new WriteAdmission({
      clock: this.clock,
      contact: this.contact,
      lifecycle: this.lifecycle,
      handovers: { whenWritesResume: () => null },
    });
  }

  writeOf(acks: number, connection: object = this.connection): Write {
    return {
      replica: { leader: { maximalIsr: this.isr, checkAppend: () => 0 }, whenHoldEnds: null },
      acks,
      origin: { kind: 'client', connection },
    } as never;
  }

  write(connection: object = this.connection): 'acknowledged' | 'held' | 'rejected' {
    const write = this.writeOf(1, connection);
    const verdict = this.writes.decide(write, true);
    if (verdict.kind === 'hold') return 'held';
    this.writes.onDecided(write, verdict);
    return verdict.kind === 'append' ? 'acknowledged' : 'rejected';
  }

  /** Writes every 10 ms, each time on a new connection. Returns for how long writes had each outcome. */
  async writeFor(durationMs: number): Promise<Record<string, number>> {
    const durations: Record<string, number> = {};
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 10) {
      const outcome = this.write({});
      durations[outcome] = (durations[outcome] ?? 0) + 10;
      await this.pass(10);
    }
    return durations;
  }

  async pass(durationMs: number): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < durationMs; elapsedMs += 10) {
      this.clock.advance(10);
      for (const timer of this.#timers)
        if (timer.dueMs <= this.clock.monotonicMs() && this.#timers.delete(timer)) timer.callback();
      await nextTurn();
    }
  }

  setPeers(behavior: Behavior): void {
    this.peers[2] = this.peers[3] = behavior;
  }

  #setTimer(delayMs: number, callback: () => void): Timer {
    const timer = { dueMs: this.clock.monotonicMs() + delayMs, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  #ping(id: number): Promise<unknown> {
    const behavior = this.peers[id] ?? 'silent';
    if (behavior === 'refused') return Promise.resolve('refused');
    if (behavior === 'misrouted') return Promise.resolve({ clusterId: 'c', nodeId: 1, quorum: { ...this.view } });
    const response = behavior === 'silent' ? 'failed' : { clusterId: 'c', nodeId: id, quorum: { ...this.view } };
    return new Promise((resolve) => void this.#setTimer(behavior === 'silent' ? 1_000 : behavior, () => resolve(response)));
  }
}

async function cutOffLeader(): Promise<Leader> {
  const leader = new Leader();
  await leader.writeFor(500);
  leader.setPeers('silent');
  await leader.writeFor(3_000);
  return leader;
}

test('A33: a cut-off leader acknowledges for under 0.25 s, then holds writes, and then rejects them', async () => {
  const leader = new Leader();
  leader.setPeers('silent');
  assert.deepEqual(await leader.writeFor(3_000), { acknowledged: 220, held: 1_500, rejected: 1_280 });
});

test("A33: a leader that reaches itself at its peers' addresses is still cut off", async () => {
  const leader = new Leader();
  leader.setPeers('misrouted');
  await leader.writeFor(3_000);
  assert.equal(leader.write(), 'rejected');
});

test('A33: an idle leader acknowledges its first write at once, however long it has heard from no peer', async () => {
  const leader = new Leader();
  await leader.writeFor(100);
  await leader.pass(500);
  leader.setPeers('silent');
  await leader.pass(5_000);
  assert.equal(leader.write(), 'acknowledged');
});

test('a short hold for busy peers is not logged, and a long one is logged once', async () => {
  const leader = new Leader();
  await leader.writeFor(500);
  leader.setPeers(600);
  assert.ok(((await leader.writeFor(3_000))['held'] ?? 0) > 0);
  assert.deepEqual(leader.logged, []);
  leader.setPeers('silent');
  await leader.writeFor(3_000);
  leader.setPeers(1);
  leader.lifecycle.lastAckedHeartbeatMs = Infinity;
  await leader.writeFor(2_000);
  assert.deepEqual(leader.logged, ['lost', 'regained']);
});

const harmless: [string, Behavior, Behavior][] = [
  ['followers whose disks hang', 1, 1],
  ['one silent follower', 1, 'silent'],
  ['dead followers', 'refused', 'refused'],
  ['a silent follower that has no majority, because the other is dead', 'refused', 'silent'],
];
for (const [name, second, third] of harmless) {
  test(`A33: acks=1 does not wait for ${name}`, async () => {
    const leader = new Leader();
    Object.assign(leader.peers, { 2: second, 3: third });
    assert.deepEqual(await leader.writeFor(3_000), { acknowledged: 3_000 });
  });
}

test('A33: acks=1 does not wait for distant peers once their round trip is known', async () => {
  const leader = new Leader();
  leader.setPeers(400);
  await leader.writeFor(1_000);
  await leader.pass(3_000);
  assert.deepEqual(await leader.writeFor(3_000), { acknowledged: 3_000 });
});

test('A33: acks=1 does not wait on the only voter, which no other node can replace', async () => {
  const leader = new Leader([1]);
  leader.setPeers('silent');
  assert.deepEqual(await leader.writeFor(1_000), { acknowledged: 1_000 });
});

test('A33: an ISR of one neither waits nor is rejected', async () => {
  const leader = await cutOffLeader();
  leader.isr = new Set([1]);
  assert.deepEqual(await leader.writeFor(100), { acknowledged: 100 });
});

test('A33: held writes resume with the first response after a short silence', async () => {
  const leader = new Leader();
  await leader.writeFor(500);
  leader.setPeers('silent');
  await leader.writeFor(500);
  const hold = leader.writes.decide(leader.writeOf(1), true);
  assert.ok(hold.kind === 'hold');
  assert.equal(leader.writes.decide(leader.writeOf(-1), true).kind, 'append', 'acks=all is safe, and is not held');
  leader.contact.onResponse();
  await hold.until;
  assert.equal(leader.write(), 'acknowledged');
});

test('A33: after a long silence, writes resume only once the controller has responded and its metadata is applied', async () => {
  const leader = await cutOffLeader();
  leader.setPeers(1);
  assert.deepEqual(await leader.writeFor(2_000), { rejected: 2_000 });
  leader.lifecycle.lastAckedHeartbeatMs = leader.clock.monotonicMs();
  leader.view.commitIndex = leader.own.lastIndex = 12;
  assert.deepEqual(await leader.writeFor(500), { rejected: 500 });
  leader.own.appliedIndex = 12;
  await leader.pass(200);
  assert.deepEqual(await leader.writeFor(500), { acknowledged: 500 });
});

test('A33: the silence before the first write of an idle leader counts toward a long one', async () => {
  const leader = new Leader();
  leader.setPeers('silent');
  leader.quorumQuietMs = 3_000;
  await leader.writeFor(300);
  leader.contact.onResponse();
  assert.equal(leader.write(), 'held');
});

test('A33: after a long silence, writes resume without a controller if the peers know none either', async () => {
  const leader = await cutOffLeader();
  leader.setPeers(1);
  leader.view.leaderId = -1;
  leader.own.leaderId = null;
  await leader.pass(1_200);
  assert.equal(leader.write(), 'acknowledged');
});

test('A33: a peer with metadata that never reached this broker does not count as responding', async () => {
  const leader = new Leader();
  leader.view.commitIndex = 12;
  assert.deepEqual(await leader.writeFor(1_000), { acknowledged: 220, held: 780 });
});

test('a batch that may have been pipelined behind a rejected one is rejected too, and its connection is closed', async () => {
  const leader = new Leader();
  const quiet = {};
  leader.lifecycle.mayBeDeposed = true;
  assert.deepEqual([leader.write(), leader.write(quiet)], ['rejected', 'rejected']);
  leader.lifecycle.mayBeDeposed = false;
  assert.deepEqual([leader.write(), leader.connection.isClosing, leader.write({})], ['rejected', true, 'acknowledged']);
  await leader.pass(1_000);
  assert.deepEqual([leader.write(), leader.write(quiet)], ['rejected', 'acknowledged']);
});
