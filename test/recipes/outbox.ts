/** Follows the outbox recipe with the packed queue library, while relays fail before their commit and a leader is killed. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { install } from '../clients/matrix/run-program.ts';
import { findSystemPostgres, startPostgres } from './postgres.ts';
import type { Section } from './section.ts';
import { until, type Workspace } from './workspace.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const pgVersion = '8.23.1';
const moreOrders = 2_000;

/** Makes the relay's COMMIT fail, which it sends after the brokers have stored the jobs. */
const failCommits = `
CREATE OR REPLACE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'the commit fails'; END $$;
CREATE CONSTRAINT TRIGGER fail AFTER DELETE ON outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fail();`;
const insertOrders = (count: number): string => `
WITH added AS (INSERT INTO orders (email) SELECT 'x' FROM generate_series(1, ${count}) RETURNING id)
INSERT INTO outbox (data) SELECT jsonb_build_object('orderId', id) FROM added;`;

export async function followOutbox(section: Section, workspace: Workspace): Promise<string> {
  const { directory } = workspace;
  workspace.save('package.json', '{ "private": true }');
  const tarball = await workspace.run(`npm --prefix '${root}' run --silent pack:queue -- --silent`);
  await install('pg', ['npm', 'install', '--no-audit', '--ignore-scripts', `pg@${pgVersion}`, `./${tarball.trim()}`], directory);
  const postgres = await startPostgres(workspace, findSystemPostgres());
  const sql = (statements: string): Promise<void> => postgres.sql('postgres', statements);
  await sql(`ALTER USER postgres PASSWORD 'secret'; ${section.block('sql')}`);
  workspace.save('order.mjs', section.block('js'));
  // A relay must be able to start while a broker is down.
  workspace.save('relay.mjs', section.block('js').replace('localhost:9092', workspace.brokers.bootstrap.join()));
  const login = `env PGHOST=127.0.0.1 PGPORT=${postgres.port} PGUSER=postgres PGPASSWORD=secret`;
  const [order, relay] = [section.command('order.mjs'), section.command('relay.mjs')].map((command) => `${login} ${command}`);
  assert.ok(order !== undefined && relay !== undefined);

  const queuedOrders = async (): Promise<number[]> => {
    const lines = await workspace.consume('jackdaw consume receipts --from-beginning --exit');
    return lines.map((line) => (JSON.parse(line) as { orderId: number }).orderId).toSorted((a, b) => a - b);
  };
  const failRelay = async (): Promise<void> => {
    await sql(failCommits);
    assert.match(await workspace.run(`${relay} 2>&1 || true`), /the commit fails/);
    await sql('DROP TRIGGER fail ON outbox;');
  };
  const whenRelayed = (): Promise<unknown> =>
    until('the outbox is empty', async () => {
      await sql('DO $$ BEGIN ASSERT NOT EXISTS (SELECT FROM outbox); END $$;');
      return true;
    });

  await workspace.run(order);
  await sql(`BEGIN; ${insertOrders(1)} ROLLBACK;`);
  await assert.rejects(sql(`INSERT INTO outbox (data) VALUES (to_jsonb(repeat('x', 2000000)));`), /violates check constraint/);
  await failRelay();
  assert.deepEqual(await queuedOrders(), [1]);

  // The next leader must still know the id of the job whose row is sent again.
  await workspace.killLeader('receipts');
  await sql(insertOrders(moreOrders));
  const relays = [workspace.serve(relay), workspace.serve(relay)];
  await whenRelayed();
  const committed = [1, ...Array.from({ length: moreOrders }, (_, i) => i + 3)];
  assert.deepEqual(await queuedOrders(), committed);
  for (const one of relays) await one.stop('SIGKILL');

  // The documented limit: a row that is sent again after the id window adds a second job.
  await workspace.run('jackdaw queue update receipts --id-window 1ms');
  await sql(insertOrders(1));
  await failRelay();
  // Brokers round the time of an id up to a whole second.
  await sleep(1_100);
  workspace.serve(relay);
  await whenRelayed();
  assert.deepEqual((await queuedOrders()).slice(committed.length), [moreOrders + 3, moreOrders + 3]);
  return `${committed.length} committed orders got one job each, with ${postgres.version}`;
}
