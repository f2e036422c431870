/** Tests brokers whose standard output is not read for a while. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, Cluster } from '@jackdaw/client';
import { apis } from '@jackdaw/protocol';
import { jackdaw } from '../jackdaw-process.ts';
import { newMachine, until } from './unit-process.ts';

const skip = process.platform === 'win32' && 'pipes always block on Windows';

for (const brokers of [1, 3]) {
  test(`${brokers} broker(s) keep serving while the log is not read, and report the dropped lines`, { skip }, async (context) => {
    const { bootstrap, adminPort, start } = await newMachine(context);
    const unit = start('--brokers', String(brokers));
    await unit.whenServing();
    const cluster = await Cluster.connect({ bootstrapServers: [bootstrap], clientId: 'x'.repeat(250) });
    context.after(() => cluster.close());
    await until('all brokers have joined', async () => (await cluster.fetchMetadata([])).brokers.length === brokers);
    for (const id of cluster.brokers.keys()) {
      const changes = [{ key: 'kafka.request.logger', operation: 'set', value: 'DEBUG' }] as const;
      await alterConfigs(cluster, { type: 'broker-logger', name: String(id) }, changes);
    }
    unit.output.child.stdout?.pause();
    await until('every broker has dropped lines', async () => {
      const requests = [...cluster.brokers.keys()].flatMap((id) =>
        Array.from({ length: 500 }, () => cluster.callNode(id, apis.listGroups, { statesFilter: [], typesFilter: [] })),
      );
      await Promise.all(requests);
      const page = await (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
      return page.match(/^jackdaw_logger_dropped_lines_total\S* [1-9]/gm)?.length === brokers;
    });
    const health = await jackdaw(['cluster', 'health', '--exit-code', '-b', bootstrap]);
    assert.equal(health.code, 0, health.stdout);
    assert.equal(health.stdout.match(/^Dropped logs: +broker \d+ has dropped \d+ log line/gm)?.length, brokers);

    unit.output.child.stdout?.resume();
    // `lines` throws if a line is not whole.
    const notices = () => unit.lines().filter(({ msg }) => /^dropped \d+ log lines/.test(msg));
    await until('every broker reports the gap', () => new Set(notices().map(({ nodeId }) => nodeId)).size === brokers);
    unit.output.child.stdout?.pause();
    unit.output.child.kill('SIGTERM');
    await cluster.close();
    assert.equal(await unit.ended, 0);
  });
}
