/** Debezium delivers a table's snapshot, inserts, updates and deletes, in order for each row, also after a broker is killed. */
import assert from 'node:assert/strict';
import { kafkaVersion } from '../peer/java.ts';
import { startWorker } from './connect.ts';
import { startPostgres } from './postgres.ts';
import { installPlugin } from './programs.ts';
import type { Section } from './section.ts';
import { until, type Workspace } from './workspace.ts';

interface Row {
  readonly id: number;
  readonly status: string;
}

type Change = { readonly op: 'r' | 'c' | 'u'; readonly after: Row } | { readonly op: 'd'; readonly before: Row };

const topic = 'shop.public.orders';
const rowsAroundKill = 200;

export async function followDebezium(section: Section, workspace: Workspace): Promise<string> {
  const plugins = await installPlugin([section.command('mvn'), section.command('tar')]);
  const [worker, postgres] = [await startWorker(workspace, plugins, kafkaVersion), await startPostgres(workspace)];
  const sql = (statements: string): Promise<void> => postgres.sql('shop', statements);
  await postgres.sql('postgres', 'CREATE DATABASE shop;');
  await sql(`CREATE TABLE orders (id int PRIMARY KEY, status text); INSERT INTO orders VALUES (1, 'new'), (2, 'new');`);
  await sql(section.block('sql'));
  await postgres.restart();
  workspace.substitute('"5432"', `"${postgres.port}"`);
  workspace.save('debezium.json', section.block('json'));
  await workspace.run(section.command('@debezium.json'));

  const consume = section.command('jackdaw consume');
  const expected: string[] = [];
  const expectChanges = async (changes: readonly string[]): Promise<void> => {
    for (const change of changes) expected.push(change);
    await until(`${expected.length} changes`, async () => {
      await worker.expectNoFailure('shop');
      assert.deepEqual(byRow(changesOf(await workspace.consume(consume))), byRow(expected));
      return true;
    });
  };
  await expectChanges(['1 r new', '2 r new']);
  await sql(`INSERT INTO orders VALUES (3, 'new'); UPDATE orders SET status = 'paid' WHERE id = 1;`);
  await sql('DELETE FROM orders WHERE id = 2;');
  await expectChanges(['3 c new', '1 u paid', '2 d']);
  await until('the tombstone', async () => {
    assert.deepEqual(await workspace.consume(`${consume} --match 'value == null' --format %k`), ['{"id":2}']);
    return true;
  });

  const ids = Array.from({ length: rowsAroundKill }, (_, i) => 100 + i);
  const inserts = ids.map((id) => `INSERT INTO orders VALUES (${id}, 'new');`);
  await Promise.all([sql(inserts.join('\n')), workspace.killLeader(topic)]);
  await sql(`UPDATE orders SET status = 'sent' WHERE id >= 100; DELETE FROM orders WHERE id = 3;`);
  await expectChanges([...ids.flatMap((id) => [`${id} c new`, `${id} u sent`]), '3 d']);
  return `${expected.length} changes arrived, in order for each row`;
}

/** Summarizes each change as "ID OP STATUS". Tombstones are left out, and so are duplicates, which the page allows. */
function changesOf(lines: readonly string[]): string[] {
  const changes = lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as Change);
  const summarize = (change: Change): string =>
    change.op === 'd' ? `${change.before.id} d` : `${change.after.id} ${change.op} ${change.after.status}`;
  return [...new Set(changes.map(summarize))];
}

/** Sorts by the row's id. The sort is stable, so the changes of one row keep their order. */
function byRow(changes: readonly string[]): string[] {
  return changes.toSorted((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
}
