/** Tests how a node detects that another process has its id, and when it gives up starting. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, type Timer } from '@jackdaw/base';
import { NodeIdGuard, type NodeIdGuardOptions } from '../../../src/core/quorum/node-id-guard.ts';
import type { PingResponseMessage } from '../../../src/runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../../src/runtime/rpc/rpc-network.ts';

class World {
  readonly clock = new ManualClock();
  readonly told: string[] = [];
  readonly asked: string[] = [];
  /** The ping responses by address. */
  readonly processes = new Map<string, Pick<PingResponseMessage, 'nodeId' | 'incarnationId' | 'clusterId'>>();
  addresses: readonly string[] = [];
  isSettled = false;
  #due: { atMs: number; callback: () => void }[] = [];
  readonly ownId: NodeIdGuard;

  constructor(options: Partial<NodeIdGuardOptions> = {}) {
    this.ownId = new NodeIdGuard({
      rpc: {
        channel: (address: string) => ({
          call: () => {
            this.asked.push(address);
            return Promise.resolve(this.processes.get(address) ?? 'refused');
          },
          close: () => undefined,
        }),
      } as unknown as RpcNetwork,
      clock: this.clock,
      timers: {
        setTimer: (delayMs, callback): Timer => {
          const timer = { atMs: this.clock.monotonicMs() + delayMs, callback };
          this.#due.push(timer);
          return { cancel: () => void (this.#due = this.#due.filter((one) => one !== timer)) };
        },
      },
      nodeId: 4,
      incarnationId: 'own',
      clusterId: 'c',
      ownAddress: () => 'here:1',
      addresses: () => this.addresses,
      isSettled: () => this.isSettled,
      giveUpAfterMs: 5_000,
      onTaken: (message) => this.told.push(message),
      onFree: () => this.told.push('free'),
      onRejected: ({ name }) => this.told.push(name),
      ...options,
    });
  }

  runAt(address: string, incarnationId: string, of = { nodeId: 4, clusterId: 'c' }): void {
    this.processes.set(address, { incarnationId, ...of });
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed <= ms; passed += 100) {
      for (const timer of this.#due.filter(({ atMs }) => atMs <= this.clock.monotonicMs())) {
        this.#due = this.#due.filter((one) => one !== timer);
        timer.callback();
      }
      await new Promise((resolve) => setImmediate(resolve));
      this.clock.advance(100);
    }
  }
}

const taken =
  'node.id=4 is already in use by another process in this cluster, at there:1: ' +
  'stop one of the two processes, or give this one a different node.id and an empty data directory';

test('a process joins once no other process responds with its id', async () => {
  const world = new World();
  world.addresses = ['there:1', 'moved:1', 'foreign:1'];
  world.runAt('here:1', 'own');
  world.runAt('there:1', 'other');
  world.runAt('moved:1', 'of another node', { nodeId: 5, clusterId: 'c' });
  world.runAt('foreign:1', 'of another cluster', { nodeId: 4, clusterId: 'd' });
  let joined = 0;
  world.ownId.start(() => joined++);
  await world.pass(1_500);
  assert.deepEqual([joined, world.told], [0, [taken, taken]]);
  world.processes.delete('there:1');
  await world.pass(2_500);
  assert.deepEqual([joined, world.told.slice(2)], [1, ['free']]);
  world.ownId.close();
});

test('a process that never joined gives up after a timeout, and one that had joined keeps waiting', async () => {
  for (const wasSettled of [false, true]) {
    const world = new World();
    world.isSettled = wasSettled;
    world.ownId.start(() => undefined);
    await world.pass(1_000);
    assert.deepEqual(world.told, []);
    world.isSettled = false;
    world.runAt('there:1', 'other');
    world.ownId.onDuplicateReported('there:1');
    await world.pass(9_000);
    assert.equal(
      world.told.some((line) => line === 'NodeIdTakenError'),
      !wasSettled,
    );
    assert.equal(world.told[0], taken);
    world.ownId.close();
  }
});

test('a cloned machine detects the original at its own advertised address', async () => {
  const world = new World();
  world.runAt('here:1', 'other');
  world.ownId.start(() => assert.fail('it must not take part'));
  await world.pass(100);
  assert.equal(world.told.length, 1);
  world.ownId.close();
});

test('a node that has joined the cluster sends no probes', async () => {
  const world = new World();
  world.isSettled = true;
  world.addresses = ['there:1'];
  world.ownId.start(() => undefined);
  await world.pass(5_000);
  assert.deepEqual(world.asked, []);
  world.ownId.close();
});
