/**
 * Scenarios for the metadata quorum's log, snapshots and elections. They produce leaders with unreplicated entries, entries
 * from old terms that only a minority of voters have, vote responses that arrive in a later term, and voters that lose power or
 * their disk.
 */
import { sometimes } from '@jackdaw/base';
import { incrementalAlterConfigsRequest, incrementalAlterConfigsResponse } from '@jackdaw/protocol';
import { isCovered, isDispensable, isIdentityKnown, victimOf } from '../faults/atlas.ts';
import { pick, type FaultContext } from '../faults/context.ts';
import { damageWhenAllowed, wipeDisks } from '../faults/damage-faults.ts';
import { replaceAfterwards } from '../faults/disk-faults.ts';
import { holdDown } from '../faults/process-faults.ts';
import { block, isolated, timeoutMs, when } from '../faults/steps.ts';
import { SimClient } from '../node/sim-client.ts';
import { clientPort, type SimNode } from '../node/sim-node.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, votersOfConfiguration, type Scenario } from './scenario.ts';

/** Fault injection points that limit each Raft append to one entry, and discard all log entries that a snapshot covers. */
const always = ['raft: one entry in each append', 'broker: no entries kept behind a snapshot'];
const quiet = {
  ...busy,
  plainSenders: 0,
  hasRepeater: false,
  hasSeeker: false,
  groupMembers: 0,
  roughMembers: 0,
  hasCommitter: false,
};
const settings = { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000' };

export const loneLeaders: Scenario = {
  name: 'quorum/lone-leader',
  reaches: ['fault: a leader that was alone has the longer log', 'fault: a leader of the quorum that was alone leads again'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['lone-leader', 'controller', 200, 500],
      ['kill', 'any', 2_200, 2_500],
      ['lone-leader', 'controller', 2_600, 2_900],
    ]),
    settings: { ...settings, 'metadata.log.max.record.bytes.between.snapshots': String(prng.between(20, 300)) },
    topics: topicsOf(prng, 3),
    workload: quiet,
    always,
  })),
};

/**
 * Isolates the quorum leader until its log is longer than the new leader's log. Then reconnects the old leader and tries to get
 * it elected again.
 */
export function loneLeader(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const former = cluster.controller;
  if (former === null || cluster.running.length < 3 || !former.isBroker) return;
  const { term } = quorumOf(former);
  const undo = isolated(context, former);
  const endChanges = makeChanges(context, former);
  const isSnapshotAwaited = prng.chance(0.5);
  const isDue = (): boolean => {
    const next = cluster.controller;
    const status = next?.services?.quorum.status;
    if (next === former || status === undefined || status.term <= term || status.commitIndex < status.firstIndex) return false;
    if (isSnapshotAwaited && status.snapshotIndex <= quorumOf(former).commitIndex) return false;
    return status.commitIndex === status.lastIndex;
  };
  when(context, {
    pollMs: 2,
    isDue,
    onDue: () => {
      endChanges();
      const isLonger = quorumOf(former).lastIndex > quorumOf(cluster.controller).lastIndex;
      if (isLonger) sometimes('fault: a leader that was alone has the longer log');
      undo();
      leadAgain(context, former);
    },
    otherwise: () => {
      endChanges();
      undo();
    },
  });
  book.undoAfter(timeoutMs, endChanges);
}

function quorumOf(node: SimNode | null): { readonly term: number; readonly commitIndex: number; readonly lastIndex: number } {
  return node?.services?.quorum.status ?? { term: 0, commitIndex: 0, lastIndex: 0 };
}

/** Triggers a few leadership transfers, until `node` is the leader. */
function leadAgain(context: FaultContext, node: SimNode): void {
  const { cluster } = context;
  let left = 4;
  const handOver = (): void => {
    const leader = cluster.controller;
    if (leader === node) return sometimes('fault: a leader of the quorum that was alone leads again');
    if (left-- === 0) return;
    leader?.process?.after(0, 'hand over', () => void leader.services?.quorum.handOver(handOverMs));
    const { term } = quorumOf(leader);
    when(context, { isDue: () => quorumOf(cluster.controller).term > term, onDue: handOver });
  };
  when(context, {
    isDue: () => node.isRunning && quorumOf(node).commitIndex >= quorumOf(cluster.controller).commitIndex,
    onDue: handOver,
  });
}

const handOverMs = 200;

export const halfReplicatedEntries: Scenario = {
  name: 'quorum/half-replicated',
  reaches: ['raft: entry of an old term not committed by counting'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      // Keep the leader down until the other two have elected a successor.
      ['half-told', 'controller', 200, 400, 1_300],
      ['half-told', 'controller', 2_300, 2_500, 1_300],
    ]),
    settings,
    topics: topicsOf(prng, 3),
    workload: quiet,
    always,
  })),
};

/**
 * Kills the leader while its last entries are uncommitted: they have reached only one other voter's disk, and that voter has
 * not acknowledged them yet.
 */
export function halfReplicated(context: FaultContext): void {
  const { cluster, prng } = context;
  const leader = cluster.controller;
  const voters = cluster.running.filter((one) => one !== leader && cluster.plan.voters.includes(one.id));
  if (leader === null || voters.length < 2 || !leader.isBroker) return;
  const behind = pick(prng, voters);
  const receivers = voters.filter((one) => one !== behind);
  const undo = block(context, [[leader.host, behind.host], ...voters.map((one) => [one.host, leader.host] as const)]);
  const endChanges = makeChanges(context, leader);
  const over = (): void => {
    endChanges();
    undo();
  };
  when(context, {
    pollMs: 1,
    isDue: () => receivers.every((one) => quorumOf(one).lastIndex > quorumOf(behind).lastIndex + 1),
    onDue: () => {
      sometimes('fault: a leader of the quorum dies with its last entries on one other disk');
      holdDown(context, leader);
      leader.kill('killed', 'processOnly');
      over();
    },
    otherwise: over,
  });
}

export const lateGrants: Scenario = {
  name: 'quorum/late-grant',
  reaches: ['fault: a pre-vote is on its way when its term has begun'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [['late-grant', 'controller', 200, 600]]),
    settings: { ...settings, 'controller.quorum.election.timeout.ms': '300' },
    topics: topicsOf(prng, 3),
    workload: quiet,
  })),
};

/** Delays a voter's response that grants a pre-vote, so that the response arrives after that election is over. */
export function lateGrant(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const leader = cluster.controller;
  const voters = cluster.running.filter((one) => one !== leader && cluster.plan.voters.includes(one.id));
  if (leader === null || voters.length < 2) return;
  const [asker, granter] = prng.shuffled(voters) as [SimNode, SimNode];
  const { term } = quorumOf(asker);
  const { network } = cluster.world;
  network.slow(granter.host, asker.host, lateMs);
  book.undoAfter(2 * lateMs, () => network.slow(granter.host, asker.host, 0));
  const open = block(context, [
    [leader.host, granter.host],
    [granter.host, leader.host],
  ]);
  holdDown(context, leader, 60);
  leader.kill('killed', 'processOnly');
  when(context, {
    isDue: () => quorumOf(asker).term > term,
    onDue: () => {
      sometimes('fault: a pre-vote is on its way when its term has begun');
      open();
      const reopen = block(context, [
        [leader.host, asker.host],
        [asker.host, leader.host],
      ]);
      book.undoAfter(lateMs, reopen);
    },
    otherwise: open,
  });
}

const lateMs = 2_000;

/** Voters lose power right after granting a vote. */
export const cutVoters: Scenario = {
  name: 'quorum/power-cut-after-vote',
  reaches: ['fault: a voter loses its power when it has granted its vote'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-voter', 'controller', 200, 500],
      ['cut-voter', 'controller', 1_700, 2_000],
      ['cut-voter', 'controller', 3_200, 3_500],
    ]),
    settings,
    topics: topicsOf(prng, 3),
    workload: quiet,
  })),
};

/**
 * Cuts a voter's power right after it grants a vote. After the restart, the voter may receive another vote request for the same
 * term.
 */
export function cutVoter(context: FaultContext): void {
  const { cluster } = context;
  const leader = cluster.controller;
  const voters = cluster.running.filter((one) => one !== leader && cluster.plan.voters.includes(one.id));
  if (leader === null || voters.length < 2) return;
  const { term } = quorumOf(leader);
  holdDown(context, leader);
  leader.kill('killed', 'processOnly');
  let granter: SimNode | undefined;
  when(context, {
    pollMs: 0.2,
    isDue: () => (granter = voters.find((one) => hasGranted(one, term))) !== undefined,
    onDue: () => {
      if (granter === undefined) return;
      sometimes('fault: a voter loses its power when it has granted its vote');
      holdDown(context, granter);
      granter.kill('power', 'loseUnsynced');
    },
  });
}

function hasGranted({ id, services }: SimNode, sinceTerm: number): boolean {
  const status = services?.quorum.status;
  return status !== undefined && status.term > sinceTerm && status.vote !== null && status.vote !== id;
}

export const failuresInStops: Scenario = {
  name: 'quorum/failure-in-shutdown',
  reaches: ['fault: the database of the controller fails while it is stopped'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['fail-in-stop', 'controller', 200, 500, 1_500],
      ['fail-in-stop', 'controller', 2_300, 2_600, 1_500],
    ]),
    settings,
    topics: topicsOf(prng, 3),
    workload: quiet,
  })),
};

/** Makes the controller's database fail during shutdown, so that the controller's pending writes can never complete. */
export function failInStop(context: FaultContext): void {
  const { cluster, prng, book } = context;
  const { loop } = cluster.world;
  const node = cluster.controller;
  if (node === null || node.broker === null || book.isHeld(node.id)) return;
  sometimes('fault: the database of the controller fails while it is stopped');
  node.stop();
  loop.after(prng.below(20), {
    owner: null,
    label: 'database fails',
    callback: () => void (node.database.isFailing = !cluster.world.network.isHealed),
  });
  replaceAfterwards(context, node, () => void (node.database.isFailing = false));
}

/** A node is cut off from the quorum leader, and requests a vote from another node that is still in contact with the leader. */
export const halfDeaf: Scenario = {
  name: 'quorum/bridge',
  reaches: ['raft: pre-vote ignored because the leader is fresh'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [['bridge', 'any', 1_600, 2_200, 2_500]]),
    settings: fastFailover,
    workload: busy,
    isAlone: true,
  })),
};

export const doubleElections: Scenario = {
  name: 'quorum/two-elections',
  reaches: ['fault: a new leader of the quorum dies at once'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['two-elections', 'controller', 200, 600],
      ['two-elections', 'controller', 2_300, 2_700],
      ['pause', 'controller', 3_500, 3_700],
    ]),
    settings: {
      ...fastFailover,
      'broker.session.timeout.ms': '500',
      'replica.lag.time.max.ms': '200',
      'metadata.log.max.record.bytes.between.snapshots': '300',
    },
    workload: { hasAdmin: true },
    rpc: { loss: 0.2, duplicates: 0.5, reordering: 0.3 },
  })),
};

/** Causes two quorum elections while the former leader, which has unreplicated entries, is isolated. */
export function twoElections(context: FaultContext): void {
  const { cluster, book } = context;
  const former = cluster.controller;
  if (former === null) return;
  const undo = isolated(context, former);
  const commitIndex = (node: SimNode | null): number => node?.services?.quorum.status.commitIndex ?? 0;
  const before = commitIndex(former);
  when(context, {
    pollMs: 2,
    isDue: () => cluster.controller !== former && commitIndex(cluster.controller) > before,
    onDue: () => {
      const second = cluster.controller;
      const term = second?.services?.quorum.status.term ?? 0;
      if (second === null) return undo();
      sometimes('fault: a new leader of the quorum dies at once');
      book.hold(second.id);
      book.undoAfter(50, () => book.release(second.id));
      second.kill('killed', 'processOnly');
      when(context, {
        isDue: () => (cluster.controller?.services?.quorum.status.term ?? 0) > term,
        onDue: undo,
        otherwise: undo,
      });
    },
    otherwise: undo,
  });
}

export const promotedWipedVoters: Scenario = {
  name: 'quorum/wiped-voter',
  reaches: ['raft: vote rejected for an unknown directory id'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['promote-wiped', 'any', 300, 800],
      ['stop', 'controller', 1_500, 2_000],
      ['promote-wiped', 'any', 2_800, 3_300],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3),
    workload: busy,
    // Keep the voter set static. With a dynamic set, the other voters would learn the wiped voter's new directory id before it
    // could become the leader.
    always: [votersOfConfiguration],
  })),
};

/**
 * Wipes a voter, and triggers a leadership transfer as soon as it is re-admitted. The leader's other links are slow, so the
 * other voters do not know the new identity yet.
 */
export function promoteWiped(context: FaultContext): void {
  const { cluster, book } = context;
  const id = victimOf(cluster.plan);
  const leader = cluster.controller;
  if (id === null || leader === null || !cluster.plan.voters.includes(id) || !book.isPresent(id) || book.isHeld(id)) return;
  if (leader.id === id || !isIdentityKnown(cluster, id)) return;
  const node = cluster.node(id);
  const isSafeAtOnce = isCovered(cluster, id);
  damageWhenAllowed(context, {
    node,
    isAllowed: () => (isSafeAtOnce && isCovered(cluster, id)) || isDispensable(cluster, id),
    damage: () => {
      wipeDisks(node);
      watchAdmission(context, node);
    },
  });
}

function watchAdmission(context: FaultContext, node: SimNode): void {
  const { cluster, book } = context;
  const { network } = cluster.world;
  const leader = cluster.controller;
  if (leader === null || leader === node) return;
  const others = cluster.nodes.filter((one) => one !== leader && one !== node);
  for (const { host } of others) network.slow(leader.host, host, slowLinkMs);
  const undo = (): void => {
    for (const { host } of others) network.slow(leader.host, host, 0);
  };
  book.undoAfter(2 * timeoutMs, undo);
  when(context, {
    pollMs: 1,
    isDue: () => {
      const directoryId = node.services?.quorum.status.directoryId;
      const voters = leader.services?.quorum.status.voters ?? [];
      return directoryId !== undefined && voters.some((voter) => voter.id === node.id && voter.directoryId === directoryId);
    },
    onDue: () => {
      sometimes('fault: leadership is transferred to a wiped voter as soon as it rejoins');
      leader.process?.after(0, 'promote', () => void leader.services?.quorum.handOver(slowLinkMs));
      book.undoAfter(slowLinkMs, undo);
    },
    otherwise: undo,
  });
}

const slowLinkMs = 150;

export const lostSnapshots: Scenario = {
  name: 'quorum/lost-snapshots',
  reaches: ['fault: a connection breaks while a snapshot is sent over it'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-snapshots', 'any', 200, 600],
      ['slow-disk', 'any', 100, 300, 1_500],
      ['slow-disk', 'any', 1_200, 1_400, 1_500],
      ['cut-snapshots', 'any', 1_500, 2_000],
      ['kill', 'controller', 2_800, 3_000],
      ['cut-snapshots', 'any', 3_200, 3_500],
    ]),
    settings: {
      ...fastFailover,
      'metadata.log.max.record.bytes.between.snapshots': '250',
      'metadata.log.max.snapshot.interval.ms': '200',
    },
    workload: { ...busy, hasAdmin: true },
    isBuggy: true,
    rpc: { loss: 0, duplicates: 0.5, reordering: 0.2 },
  })),
};

/**
 * Disconnects a voter until it is so far behind that it needs a snapshot, and then resets the connection while the snapshot is
 * being sent.
 */
export function cutSnapshots(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const { loop, network, wires } = cluster.world;
  const leader = cluster.controller;
  const followers = cluster.running.filter((one) => one !== leader && cluster.plan.voters.includes(one.id));
  if (leader === null || followers.length === 0) return;
  const follower = pick(prng, followers);
  // Slow the link, so that the reset can hit the snapshot in flight.
  network.slow(leader.host, follower.host, transferMs);
  book.undoAfter(action.durationMs + timeoutMs, () => network.slow(leader.host, follower.host, 0));
  const cutAll = (): void => {
    for (const end of wires.ends) {
      if (end.process.host === leader.host && end.peer?.process.host === follower.host) wires.cut(end);
    }
  };
  if (prng.chance(0.5)) {
    holdDown(context, follower);
    follower.kill('killed', 'processOnly');
  } else {
    // Also drop the messages in flight to the follower.
    const undo = isolated(context, follower);
    book.undoAfter(action.durationMs, () => {
      cutAll();
      undo();
    });
  }
  const isSending = (): boolean =>
    leader.services?.quorum.status.peers.some(({ id, state }) => id === follower.id && state === 'snapshot') === true;
  const cut = (): void => {
    sometimes('fault: a connection breaks while a snapshot is sent over it');
    cutAll();
  };
  loop.after(action.durationMs, {
    owner: null,
    label: 'cut snapshots',
    callback: () => when(context, { pollMs: 2, isDue: isSending, onDue: cut }),
  });
}

const transferMs = 30;

const alterConfigs = { request: incrementalAlterConfigsRequest, response: incrementalAlterConfigsResponse };
const topicResource = 2;
const weekMs = 7 * 24 * 3_600_000;
const betweenChangesMs = 12;
const maxChanges = 40;

/**
 * Repeatedly alters a topic config through the leader, to make the quorum's log grow. Returns a function that stops the config
 * changes.
 */
export function makeChanges({ cluster, prng }: FaultContext, leader: SimNode): () => void {
  const client = new SimClient({
    name: 'operator',
    world: cluster.world,
    seed: prng.uint32(),
    bootstrap: [`${leader.host}:${clientPort}`],
    settings: { connectTimeoutMs: 500, requestTimeoutMs: 1_000, retryBackoffMs: 50, deadlineMs: 1_000 },
  });
  const end = (): void => client.process.die('killed');
  const topic = cluster.plan.topics[0]?.name ?? '';
  const change = (at: number): object => ({
    resourceType: topicResource,
    resourceName: topic,
    configs: [{ name: 'segment.ms', configOperation: 0, value: String(weekMs + at) }],
  });
  client.spawn(async () => {
    // Use a new connection for each request, because a broker handles one request per connection at a time.
    const send = async (body: object): Promise<void> => {
      const connection = await client.connect();
      await connection.callNode(leader.id, alterConfigs, body as never);
    };
    for (let at = 0; at < maxChanges; at++) {
      void send({ resources: [change(at)], validateOnly: false }).catch(() => undefined);
      await client.sleep(betweenChangesMs);
    }
  }, end);
  client.process.after(timeoutMs, 'end', end);
  return end;
}
