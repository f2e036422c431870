/** Tests when a node skips ahead in the producer ids, with a real LevelDB database. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { sealedDatabase } from '../../../src/runtime/database/sealed-database.ts';
import { loadProducerIdFloor, type FloorContext } from '../../../src/core/quorum/producer-id-floor.ts';
import { hardKey } from '../../../src/core/quorum/raft-store.ts';

function temporaryDirectory(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-floor-'));
  context.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Starts a node, lets it store a term, and stops it. Returns its floor. */
async function run(directory: string, context: FloorContext): Promise<number> {
  const database = await openLevelDatabase(directory);
  try {
    const floor = await loadProducerIdFloor(database, context);
    await sealedDatabase(database).write([{ type: 'put', key: hardKey, value: Buffer.from('{}') }], true);
    return floor;
  } finally {
    await database.close();
  }
}

test('C4: each removal of the sync mark raises the floor, and restarts keep it', async (context) => {
  const directory = temporaryDirectory(context);
  assert.equal(await run(directory, { hasLogs: false, wallMs: 1_000 }), 0);
  assert.equal(await run(directory, { hasLogs: true, wallMs: 2_000 }), 0);
  for (const wallMs of [3_000, 5_000]) {
    rmSync(join(directory, 'sync-mark'));
    assert.equal(await run(directory, { hasLogs: true, wallMs }), 100 * wallMs);
    assert.equal(await run(directory, { hasLogs: true, wallMs: wallMs + 1_000 }), 100 * wallMs);
  }
});

test('C4: a new database beside existing logs raises the floor, within the safe integers', async (context) => {
  assert.equal(await run(temporaryDirectory(context), { hasLogs: true, wallMs: 1e15 }), 2 ** 52);
});
