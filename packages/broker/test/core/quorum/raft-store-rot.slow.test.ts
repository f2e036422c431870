/** Tests that the Raft store detects bit flips in table files, which LevelDB itself ignores. */
import { Prng } from '@jackdaw/base';
import { flipBit, StorageError } from '@jackdaw/log';
import type { Entry, Ready } from '@jackdaw/raft';
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { verifyTables } from '../../../src/runtime/database/level-tables.ts';
import { RaftStore } from '../../../src/core/quorum/raft-store.ts';

const flips = 150;

function temporaryDirectory(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-raft-store-'));
  context.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

function readyOf(entries: Entry[]): Ready {
  return {
    hardState: { term: 3, vote: 2, commitIndex: 20 },
    entries,
    snapshot: null,
    messages: [],
    messagesAfterPersist: [],
    committedEntries: [],
    mustSync: true,
    softState: null,
    voterChanges: [],
  };
}

/** Returns everything that a startup reads, or undefined if it detects corruption. */
async function contentOf(directory: string): Promise<object | undefined> {
  const db = await openLevelDatabase(directory);
  try {
    const { directoryId, storage } = await RaftStore.open(db, new Prng(9));
    const entries = storage.entries(storage.firstIndex(), storage.lastIndex() + 1, 1e6);
    return { directoryId, hardState: storage.initialState(), snapshot: storage.snapshot(), entries };
  } catch (error) {
    assert.ok(error instanceof StorageError && error.kind === 'corrupt', String(error));
    return undefined;
  } finally {
    await db.close();
  }
}

async function writeSome(directory: string): Promise<void> {
  const db = await openLevelDatabase(directory);
  const store = await RaftStore.open(db, new Prng(1));
  const entries = Array.from({ length: 30 }, (_, i): Entry => {
    return { kind: 'normal', term: 2, index: i + 1, data: Buffer.from(`topic ${i} with its partitions and replicas`) };
  });
  await store.persist(readyOf(entries));
  const metadata = { index: 12, term: 2, identities: new Map([[1, store.directoryId]]), voters: null };
  await store.saveSnapshot({ metadata, data: Buffer.from('the image of the cluster') }, 10);
  await db.close();
}

test('E2, B3: in a quorum database table, one flipped bit is corrected, and two are detected or harmless', async (context) => {
  const base = temporaryDirectory(context);
  const whole = join(base, 'whole');
  mkdirSync(whole);
  await writeSome(whole);
  // Reopening makes LevelDB convert its log to a table.
  const sound = await contentOf(whole);
  const table = readdirSync(whole).find((name) => name.endsWith('.ldb')) ?? assert.fail('LevelDB has made a table');
  const bytes = readFileSync(join(whole, table));
  const prng = new Prng(5);
  let detected = 0;
  for (let i = 0; i < flips; i++) {
    const directory = join(base, `flip-${i}`);
    cpSync(whole, directory, { recursive: true });
    const damaged = Buffer.from(bytes);
    const at = prng.below(bytes.length);
    damaged[at] = (bytes[at] ?? 0) ^ (3 << prng.below(7));
    writeFileSync(join(directory, table), damaged);
    // For some flips, LevelDB itself fails to open.
    const found = await contentOf(directory).catch((error: unknown) => {
      assert.ok(error instanceof StorageError && error.kind === 'corrupt', String(error));
      return undefined;
    });
    if (found === undefined) detected++;
    else assert.deepEqual(found, sound, `byte ${at} of ${bytes.length}`);
    rmSync(directory, { recursive: true });
  }
  for (let bit = 0; bit < bytes.length * 8; bit += bit < (bytes.length - 100) * 8 ? 97 : 1) {
    const damaged = Buffer.from(bytes);
    flipBit(damaged, bit);
    writeFileSync(join(whole, table), damaged);
    let reports = 0;
    verifyTables(whole, new Map([[Number.parseInt(table, 10), bytes.length]]), () => reports++);
    const isPadding = reports === 0 && bit >= (bytes.length - 44) * 8 && bit < (bytes.length - 8) * 8;
    assert.ok(isPadding || (reports === 1 && readFileSync(join(whole, table)).equals(bytes)), `bit ${bit}`);
  }
  // Flips in the footer's padding are harmless.
  assert.ok(detected > flips * 0.9, `${detected} of ${flips} refused`);
});
