/** Tests the first broker of a cluster that has grown. Its config names no other node, and it comes back with an empty disk. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { test } from 'node:test';
import { Cluster, describeQuorum } from '@jackdaw/client';
import { brokerCommand, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const timeoutMs = 60_000;

for (const [kind, common] of Object.entries({ generated: [], configured: ['cluster.id=grown'] })) {
  test(`a replaced first broker stops its second cluster and rejoins, with a ${kind} cluster id`, async (context) => {
    const ports = await freePorts(6);
    const directories = [1, 2, 3].map(() => makeDirectory('first-broker'));
    const start = (id: number, more: readonly string[] = [], args: readonly string[] = []): TestProcess => {
      const listeners = `listeners=PLAINTEXT://127.0.0.1:${ports[id - 1]},CONTROLLER://127.0.0.1:${ports[id + 2]}`;
      const own = [`node.id=${id}`, listeners, `log.dirs=${directories[id - 1]}`, 'admin.port=-1', 'schema.registry.port=-1'];
      const node = new TestProcess(brokerCommand({ settings: [...own, ...common, ...more], args }));
      context.after(() => node.stop('SIGKILL'));
      return node;
    };
    const whenServing = (node: TestProcess): Promise<void> => node.whenReady(() => node.output.includes('clients are served'));
    const wipeFirst = (): void => rmSync(directories[0] ?? assert.fail(), { recursive: true });
    const expectVoters = async (id: number): Promise<true> => {
      const cluster = await Cluster.connect({ bootstrapServers: [`127.0.0.1:${ports[id - 1]}`] });
      context.after(() => cluster.close());
      assert.equal((await describeQuorum(cluster)).voters.length, 3);
      return true;
    };

    const first = start(1);
    const joining = [`controller.quorum.bootstrap.servers=127.0.0.1:${ports[3]}`, 'controller.quorum.auto.join.enable=true'];
    await Promise.all([first, start(2, joining), start(3, joining)].map(whenServing));
    await retryUntil('three voters', () => expectVoters(2), { timeoutMs });
    await first.stop('SIGTERM');
    wipeFirst();

    const { code, output } = await start(1).whenEnded(timeoutMs);
    assert.equal(code, 1, output);
    const [, address] = /error: OTHER_CLUSTER: node 1 started with empty .*`--join (\S+)`/s.exec(output) ?? assert.fail(output);
    const again = await start(1).whenEnded(timeoutMs);
    assert.match(again.output, /error: OTHER_CLUSTER/);
    assert.doesNotMatch(again.output, /broker started/);

    wipeFirst();
    await whenServing(start(1, [], ['--join', address ?? '']));
    await retryUntil('the same three voters', () => expectVoters(1), { timeoutMs });
  });
}
