/** Corrupts every file of a real LevelDB quorum database. The simulator cannot cover this, because it replaces the database. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { Prng } from '@jackdaw/base';
import { until } from '@jackdaw/harness';
import { StorageError } from '@jackdaw/log';
import { openLevelDatabase } from '../../../src/runtime/database/level-database.ts';
import { checkLevelLogs } from '../../../src/runtime/database/level-logs.ts';
import { sealedDatabase } from '../../../src/runtime/database/sealed-database.ts';

const flipsPerFile = Number(process.env['FLIPS'] ?? 6);
const correctedFiles = /^(\d+\.log|MANIFEST-\d+)$/;
const checkedFiles = /^(\d+\.ldb|CURRENT)$/;
const markFile = 'sync-mark';
const unreadFiles = /^(LOCK|LOG|LOG\.old|reserved-space)$/;
const keys = Array.from({ length: 20 }, (_, i) => `key-${String(i).padStart(2, '0')}`);

type Files = ReadonlyMap<string, Buffer>;

function temporaryDirectory(context: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-level-'));
  context.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

/**
 * Writes half of the keys to a table and half to the write-ahead log. LevelDB leaves the same files after a shutdown as after a
 * crash.
 */
async function writtenFiles(directory: string, syncedKeys = 0): Promise<Files> {
  for (const half of [keys.slice(0, 10), keys.slice(10)]) {
    const db = sealedDatabase(await openLevelDatabase(directory));
    for (const key of half)
      await db.write([{ type: 'put', key, value: Buffer.from(key.repeat(20)) }], keys.indexOf(key) < syncedKeys);
    await db.close();
  }
  return filesIn(directory);
}

function filesIn(directory: string): Files {
  const names = readdirSync(directory).filter((name) => !unreadFiles.test(name));
  return new Map(names.map((name) => [name, readFileSync(join(directory, name))]));
}

async function openWith(directory: string, files: Files): Promise<{ found: string[]; reports: number } | 'refused'> {
  for (const name of readdirSync(directory)) if (name !== 'reserved-space') rmSync(join(directory, name));
  for (const [name, bytes] of files) writeFileSync(join(directory, name), bytes);
  let reports = 0;
  try {
    const db = sealedDatabase(await openLevelDatabase(directory, () => reports++));
    try {
      return { found: (await db.entries('', '~')).map(([key]) => key), reports };
    } finally {
      await db.close();
    }
  } catch (error) {
    if (error instanceof StorageError && error.kind === 'corrupt') return 'refused';
    throw error;
  }
}

function changed(files: Files, name: string, change: (bytes: Buffer) => Buffer): Files {
  return new Map([...files, [name, change(Buffer.from(files.get(name) ?? assert.fail(name)))]]);
}

function xor(position: number, mask: number): (bytes: Buffer) => Buffer {
  return (bytes) => bytes.fill(bytes.readUInt8(position) ^ mask, position, position + 1);
}

test('E2: a flipped bit in the database is corrected or stops the node, and never drops a key', async (context) => {
  const directory = temporaryDirectory(context);
  const files = await writtenFiles(directory, keys.length);
  const prng = new Prng(1);
  const outcomes = { corrected: 0, refused: 0, harmless: 0 };
  for (const [name, { length }] of files) {
    assert.ok(correctedFiles.test(name) || checkedFiles.test(name) || name === markFile, `${name} is a new kind of file`);
    for (let i = 0; i < flipsPerFile; i++) {
      // Always include the first record's checksum and length.
      const position = i < 2 ? 1 + 4 * i : prng.below(length);
      const result = await openWith(directory, changed(files, name, xor(position, 1 << prng.below(8))));
      if (correctedFiles.test(name)) assert.deepEqual(result, { found: keys, reports: 1 }, `${name} at ${position}`);
      else if (name.endsWith('.ldb')) assert.deepEqual(result !== 'refused' && result.found, keys, `${name} at ${position}`);
      else if (result !== 'refused') assert.deepEqual(result.found, keys, `${name} at ${position}`);
      outcomes[result === 'refused' ? result : result.reports > 0 ? 'corrected' : 'harmless']++;
    }
  }
  context.diagnostic(`${files.size} files: ${JSON.stringify(outcomes)}`);
});

test('E2: multi-bit corruption in the write-ahead log stops the node, and a torn tail does not', async (context) => {
  const directory = temporaryDirectory(context);
  const files = await writtenFiles(directory);
  const [name, { length }] = [...files].find(([one]) => one.endsWith('.log')) ?? assert.fail();
  for (const position of [5, 30, length - 5])
    assert.equal(await openWith(directory, changed(files, name, xor(position, 0xff))), 'refused');
  const cut = changed(files, name, (bytes) => bytes.subarray(0, length - 5));
  assert.deepEqual(await openWith(directory, cut), { found: keys.slice(0, -1), reports: 0 });
  const unwritten = await openWith(
    directory,
    changed(files, name, (bytes) => bytes.fill(0, length - (length % 512))),
  );
  assert.ok(unwritten !== 'refused' && unwritten.found.length > 10 && unwritten.reports === 0);
});

function without(files: Files, name: string): Files {
  return new Map([...files].filter(([other]) => other !== name));
}

function logIn(files: Files): [name: string, bytes: Buffer] {
  return [...files].find(([name]) => name.endsWith('.log')) ?? assert.fail();
}

test('a zeroed sector, a truncation or a missing file stops the node if it affects synced writes', async (context) => {
  const directory = temporaryDirectory(context);
  const files = await writtenFiles(directory, keys.length);
  const [name, { length }] = logIn(files);
  for (let at = 0; at < length; at += 512) {
    const zeroed = changed(files, name, (bytes) => bytes.fill(0, at, Math.min(at + 512, length)));
    assert.equal(await openWith(directory, zeroed), 'refused', `zeros at ${at}`);
    assert.deepEqual(readFileSync(join(directory, name)), zeroed.get(name), 'the log is left as it was found');
  }
  // The midpoint of the file is a record boundary.
  for (const end of [0, 3, length / 2, length - 1]) {
    const cut = changed(files, name, (bytes) => bytes.subarray(0, end));
    assert.equal(await openWith(directory, cut), 'refused', `cut at ${end}`);
  }
  for (const missing of [name, 'CURRENT']) assert.equal(await openWith(directory, without(files, missing)), 'refused', missing);
  const halved = changed(files, name, (bytes) => bytes.subarray(0, length / 2));
  assert.deepEqual(await openWith(directory, without(halved, markFile)), { found: keys.slice(0, 15), reports: 0 });
});

test('a missing or empty CURRENT stops the node and deletes nothing, and the advice restores every key', async (context) => {
  const directory = temporaryDirectory(context);
  const files = without(await writtenFiles(directory, keys.length), 'CURRENT');
  // A crash may leave a newer manifest that is incomplete.
  const withTornManifest = new Map([...files, ['MANIFEST-000099', Buffer.alloc(0)]]);
  const withEmptyCurrent = new Map([...files, ['CURRENT', Buffer.alloc(0)]]);
  for (const damaged of [files, without(files, markFile), withTornManifest, withEmptyCurrent]) {
    assert.equal(await openWith(directory, damaged), 'refused');
    assert.deepEqual(filesIn(directory), damaged);
    const message = await openLevelDatabase(directory).then(() => '', String);
    const [, line] = /Write the single line (\S+),/.exec(message) ?? assert.fail(message);
    const repaired = new Map([...damaged, ['CURRENT', Buffer.from(`${line}\n`)]]);
    assert.deepEqual(await openWith(directory, repaired), { found: keys, reports: 0 });
  }
});

test('a crash may tear the writes after the last sync, and the sync mark itself', async (context) => {
  const directory = temporaryDirectory(context);
  const files = await writtenFiles(directory, 15);
  const [name, { length }] = logIn(files);
  const synced = length / 2;
  const crashes = [
    changed(files, name, (bytes) => bytes.subarray(0, synced)),
    changed(files, name, (bytes) => bytes.subarray(0, synced + 100)),
    changed(files, name, (bytes) => bytes.fill(0, synced)),
    // Later sectors reached the disk, but this one did not.
    changed(files, name, (bytes) => bytes.fill(0, synced, synced + 512 - (synced % 512))),
  ];
  for (const crashed of crashes) assert.deepEqual(await openWith(directory, crashed), { found: keys.slice(0, 15), reports: 0 });
  for (const tear of [(bytes: Buffer) => bytes.fill(0), (bytes: Buffer) => bytes.subarray(0, 0)])
    assert.deepEqual(await openWith(directory, changed(files, markFile, tear)), { found: keys, reports: 0 });
});

test('a sector that ends in zeros is a torn write beyond the sync mark, and damage below it', async (context) => {
  for (const isSynced of [false, true]) {
    const directory = temporaryDirectory(context);
    const db = sealedDatabase(await openLevelDatabase(directory));
    await db.write([{ type: 'put', key: 'old', value: Buffer.from('old') }], true);
    const [, { length: start }] = logIn(filesIn(directory));
    await db.write([{ type: 'put', key: 'large', value: Buffer.alloc(9_000, 7) }], isSynced);
    await db.close();
    const files = filesIn(directory);
    const [name, { length }] = logIn(files);
    // The record's header, the end of LevelDB's first piece, and the record's last sector.
    for (const from of [start + 5, start + 4_096, length - 3]) {
      const torn = changed(files, name, (bytes) => bytes.fill(0, from, Math.min(length, from + 512 - (from % 512))));
      assert.deepEqual(await openWith(directory, torn), isSynced ? 'refused' : { found: ['old'], reports: 0 }, `from ${from}`);
    }
  }
});

test('B9: opening the database replaces its write-ahead log and manifest, whose last sync may have failed', async (context) => {
  const directory = temporaryDirectory(context);
  const files = await writtenFiles(directory, 15);
  assert.deepEqual(await openWith(directory, files), { found: keys, reports: 0 });
  const appendedFiles = [...files.keys()].filter((name) => /\.log$|^MANIFEST/.test(name));
  assert.equal(appendedFiles.length, 2);
  for (const name of appendedFiles) assert.ok(!filesIn(directory).has(name), `${name} is still in use`);
});

test('the sync mark follows LevelDB to a new log, and a mark for a deleted log is harmless', async (context) => {
  const directory = temporaryDirectory(context);
  const db = sealedDatabase(await openLevelDatabase(directory));
  // More than LevelDB's write buffer of 4 MiB.
  for (const key of keys) await db.write([{ type: 'put', key, value: Buffer.alloc(300_000, 1) }], true);
  await db.close();
  const files = filesIn(directory);
  const names = [...files.keys()];
  const newest =
    names
      .filter((name) => name.endsWith('.log'))
      .toSorted()
      .at(-1) ?? assert.fail();
  assert.notEqual(newest, '000003.log');
  assert.equal(
    await openWith(
      directory,
      changed(files, newest, (bytes) => bytes.subarray(0, -1)),
    ),
    'refused',
  );
  assert.deepEqual(await openWith(directory, files), { found: keys, reports: 0 });
  assert.ok(!readdirSync(directory).includes(newest));
  await (await openLevelDatabase(directory)).close();
});

test('a damaged table is found before LevelDB can compact it, and only live tables are checked', async (context) => {
  const directory = temporaryDirectory(context);
  const namesOf = (suffix: string): string[] => readdirSync(directory).filter((name) => name.endsWith(suffix));
  const writeAll = async (): Promise<void> => {
    const db = sealedDatabase(await openLevelDatabase(directory));
    await db.write(
      keys.map((key) => ({ type: 'put', key, value: Buffer.alloc(100, 1) })),
      true,
    );
    await db.close();
  };
  // Each open converts the log to a table, and the fourth table triggers a compaction.
  for (let i = 0; i < 4; i++) await writeAll();
  const tables = namesOf('.ldb');
  assert.deepEqual(
    [...(checkLevelLogs(directory)?.tables.keys() ?? [])].toSorted((a, b) => a - b),
    tables.map((name) => Number.parseInt(name, 10)),
  );
  const files = filesIn(directory);
  for (const table of tables) {
    assert.equal(
      await openWith(
        directory,
        changed(files, table, (bytes) => bytes.fill(0, 0, 512)),
      ),
      'refused',
    );
    assert.deepEqual(namesOf('.ldb'), tables);
  }
  const withTornTable = new Map([...files, ['000099.ldb', Buffer.alloc(700)]]);
  assert.deepEqual(await openWith(directory, withTornTable), { found: keys, reports: 0 });
  for (let i = 0; i < 6; i++) await writeAll();
});

test('a manifest that has lost its newest table stops the node', async (context) => {
  const directory = temporaryDirectory(context);
  const db = sealedDatabase(await openLevelDatabase(directory));
  const before = filesIn(directory);
  for (const key of keys) await db.write([{ type: 'put', key, value: Buffer.alloc(300_000, 1) }], true);
  const [firstLog] = logIn(before);
  await until('the first log becomes a table', () => !readdirSync(directory).includes(firstLog), { intervalMs: 10 });
  await db.close();
  const oldManifest = [...before].filter(([name]) => name.startsWith('MANIFEST'));
  assert.equal(await openWith(directory, new Map([...filesIn(directory), ...oldManifest])), 'refused');
});
