/** Iceberg's sink writes each record to the table exactly once, also after a broker is killed. PyIceberg reads the table. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { startWorker } from './connect.ts';
import { installPlugin, installPython } from './programs.ts';
import type { Section } from './section.ts';
import { until, type Workspace } from './workspace.ts';

interface Click {
  readonly id: number;
  readonly page: string;
}

/** Iceberg 1.12.0 uses the class AppInfoParser, which Kafka 4.4 has moved. */
const connectVersion = '4.3.1';
const clicksPerRound = 500;

export async function followIceberg(section: Section, workspace: Workspace): Promise<string> {
  const files = { 'iceberg.xml': section.block('xml') };
  const plugins = await installPlugin([section.command('mvn')], files);
  const python = await installPython(['pyiceberg==0.12.0', 'pyarrow==27.0.0']);
  const worker = await startWorker(workspace, plugins, connectVersion);
  workspace.substitute('/srv/warehouse', join(workspace.directory, 'warehouse'));
  workspace.save('iceberg.json', section.block('json'));
  for (const expected of ['create clicks', 'create control-iceberg', '@iceberg.json', 'jackdaw produce']) {
    await workspace.run(section.command(expected));
  }

  workspace.save('read.py', section.block('python'));
  const clicks: Click[] = [{ id: 1, page: '/home' }];
  const expectTable = (): Promise<boolean> =>
    until(
      `${clicks.length} rows in the table`,
      async () => {
        await worker.expectNoFailure('clicks');
        const printed = await workspace.run(`${python} -W ignore read.py`);
        const rows = JSON.parse(printed.replaceAll("'", '"')) as Click[];
        assert.deepEqual(
          rows.toSorted((a, b) => a.id - b.id),
          clicks,
        );
        return true;
      },
      { intervalMs: 5_000 },
    );
  const produce = async (): Promise<void> => {
    const added = Array.from({ length: clicksPerRound }, (_, i) => ({ id: clicks.length + i + 1, page: `/item/${i}` }));
    for (const click of added) clicks.push(click);
    workspace.save('clicks.txt', added.map((click) => `${JSON.stringify(click)}\n`).join(''));
    await workspace.run('jackdaw produce clicks < clicks.txt');
  };
  await expectTable();
  await produce();
  await workspace.killLeader('control-iceberg');
  await produce();
  await expectTable();
  // One more commit would reveal records that the sink had read twice.
  await produce();
  await expectTable();
  return `${clicks.length} records are in the table, each once`;
}
