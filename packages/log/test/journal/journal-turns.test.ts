/** Tests that a journal file is not reused until its logs have synced their own segments. */
import { ManualClock } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StorageError } from '../../src/disk/fs.ts';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { readJournal } from '../../src/journal/found-journal.ts';
import { SyncJournal, type Journaled } from '../../src/journal/sync-journal.ts';
import { nextTurn } from '../directory-support.ts';

const sizeBytes = 1_000;

function logNamed(name: string): Journaled {
  let end = 0;
  return {
    name,
    isOffline: false,
    journalTail: () => {
      const from = end++;
      return { name, topicId: '', sizeBytes, from, to: end, copyTo: (target) => target.fill(1), confirm: () => true };
    },
  };
}

/** Journals the log repeatedly until the journal is full, and returns the number of rounds. */
async function fill(journal: SyncJournal<Journaled>, log: Journaled): Promise<number> {
  for (let rounds = 0; rounds < 100; rounds++) {
    const round = journal.begin([log]);
    if (round === null) return rounds;
    assert.equal((await round.done).has(log), true);
  }
  throw new Error('the journal never gets full');
}

test('B1: a journal file is reused only when every log in it has been synced', async () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  const journal = new SyncJournal<Journaled>({
    fs,
    clock: new ManualClock(),
    directory: '/data',
    secret: 'AbCdEfGhIjKlMnOpQrStUv',
    expectRoom: () => {},
    onFailure: (error) => assert.fail(error),
    maxFileBytes: 10_000,
  });
  journal.open();
  const [first, second] = [logNamed('a-0'), logNamed('b-0')];
  while (journal.begin([first]) === null) await nextTurn();
  for (let i = 0; i < 10; i++) await nextTurn();

  const rounds = await fill(journal, first);
  assert.ok(rounds > 5, `${rounds} rounds in two files`);
  assert.equal(journal.begin([second]), null, 'both files have what only they have');

  const { ranges } = readJournal(fs, '/data');
  assert.equal(ranges.get('a-0')?.get('')?.from, 1, 'the first journaled entry is still there');
  assert.deepEqual([...journal.unsettled()], [first]);
  journal.beginSettling(first)();
  assert.ok((await fill(journal, second)) > 0, 'the older file is free again');

  // A log is deleted, and its last sync completes after a new log with the same name has used the journal.
  journal.beginSettling(first)();
  await journal.writeControlEntries();
  journal.beginSettling(logNamed('b-0'))();
  await journal.writeControlEntries();
  assert.deepEqual([...readJournal(fs, '/data').ranges.keys()], ['b-0']);
});

test('B10: the name of a deleted log can be reused as soon as a full disk has room again', async () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data');
  let isFull = false;
  const journal = new SyncJournal<Journaled>({
    fs,
    clock: new ManualClock(),
    directory: '/data',
    secret: 'AbCdEfGhIjKlMnOpQrStUv',
    expectRoom: () => {
      if (isFull) throw new StorageError('noSpace', '/data', 'the disk is full');
    },
    onFailure: (error) => assert.fail(error),
  });
  journal.open();
  const log = logNamed('a-0');
  while (journal.begin([log]) === null) await nextTurn();
  await journal.busy;
  journal.forget(log);

  isFull = true;
  await assert.rejects(journal.forgetName('a-0'), { kind: 'noSpace' });
  isFull = false;
  await journal.forgetName('a-0');
  assert.equal(readJournal(fs, '/data').ranges.get('a-0')?.get(''), undefined);
});
