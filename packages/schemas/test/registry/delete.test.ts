/** Tests soft and permanent deletion, the protection of referenced schemas, and the inheritance of settings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deleteSubject, deleteVersion } from '../../src/registry/delete.ts';
import { versionOf } from '../../src/registry/queries.ts';
import { configFor, deleteConfig, deleteMode, modeFor, ownConfig, setConfig, setMode } from '../../src/registry/settings.ts';
import { Ledger } from './ledger.ts';

const soft = { isPermanent: false };
const permanent = { isPermanent: true };

function codeOf(act: () => unknown): number | null {
  try {
    act();
  } catch (error) {
    return (error as { readonly code: number }).code;
  }
  return null;
}

test('versions and subjects must be soft-deleted before permanent deletion', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  ledger.register('s', 'a');
  ledger.register('s', 'a [b]');
  const version = (number: number, how: typeof soft): number | null =>
    codeOf(() => ledger.write(deleteVersion(state, { subject: 's', version: number }, how)));
  const subject = (how: typeof soft): number | null => codeOf(() => ledger.write(deleteSubject(state, 's', how)));
  assert.equal(
    codeOf(() => deleteSubject(state, 'none', soft)),
    40401,
  );
  assert.deepEqual([version(9, soft), version(1, permanent), subject(permanent)], [40402, 40407, 40405]);
  assert.deepEqual([version(1, soft), version(1, soft)], [null, 40406]);
  assert.equal(
    codeOf(() => versionOf(state, { subject: 's', version: 1 }, { withDeleted: false })),
    40402,
  );
  assert.equal(versionOf(state, { subject: 's', version: 1 }, { withDeleted: true }).id, 1);
  assert.deepEqual([subject(soft), subject(soft)], [null, 40404]);
  assert.equal(
    codeOf(() => versionOf(state, { subject: 's', version: 1 }, { withDeleted: false })),
    40401,
  );
  assert.deepEqual(ledger.write(deleteSubject(state, 's', permanent)), [1, 2]);
  assert.deepEqual([subject(permanent), state.contents.size], [40401, 0]);
  assert.equal(ledger.register('s', 'c').id, 3, 'ids are not given twice');
});

test('referenced schemas cannot be deleted, and soft-deleted referrers block permanent deletion', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  ledger.register('part', 'p');
  ledger.register('whole', '@part', { references: [{ name: 'part', subject: 'part', version: 1 }] });
  const part = (how: typeof soft): number | null => codeOf(() => ledger.write(deleteSubject(state, 'part', how)));
  assert.equal(part(soft), 42206);
  assert.equal(
    codeOf(() => deleteVersion(state, { subject: 'part', version: 1 }, soft)),
    42206,
  );
  ledger.write(deleteSubject(state, 'whole', soft));
  assert.deepEqual([part(soft), part(permanent)], [null, 42206]);
  ledger.write(deleteSubject(state, 'whole', permanent));
  assert.equal(part(permanent), null);
});

test('the settings of a subject are deleted with its last version', () => {
  const ledger = new Ledger();
  ledger.register('s', 'a');
  ledger.write(setConfig(ledger.state, 's', { compatibility: 'FULL' }));
  ledger.write(deleteVersion(ledger.state, { subject: 's', version: 1 }, soft));
  assert.equal(ownConfig(ledger.state, 's')?.compatibilityLevel, 'FULL');
  ledger.write(deleteVersion(ledger.state, { subject: 's', version: 1 }, permanent));
  assert.equal(ownConfig(ledger.state, 's'), null);
});

test('a subject inherits settings from its context, then from the global context', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  const levels = (): string[] => ['s', ':.c:s', ':.d:s'].map((subject) => configFor(state, subject).compatibilityLevel);
  assert.deepEqual(levels(), ['BACKWARD', 'BACKWARD', 'BACKWARD']);
  ledger.write(setConfig(state, ':.__GLOBAL:', { compatibility: 'FULL' }));
  ledger.write(setConfig(state, ':.c:', { compatibility: 'NONE' }));
  assert.deepEqual(levels(), ['FULL', 'NONE', 'FULL']);
  ledger.write(setConfig(state, null, { compatibility: 'FORWARD' }));
  ledger.write(setConfig(state, ':.c:s', { compatibility: 'backward_transitive' }));
  assert.deepEqual(levels(), ['FORWARD', 'BACKWARD_TRANSITIVE', 'FULL']);
  ledger.write(deleteConfig(state, ':.c:s'));
  assert.deepEqual(levels(), ['FORWARD', 'NONE', 'FULL']);
  assert.equal(
    codeOf(() => setConfig(state, 's', { compatibility: 'SOME' })),
    42203,
  );
  assert.equal(
    codeOf(() => deleteConfig(state, 's')),
    40401,
  );
});

test('a config without a compatibility level keeps the inherited one', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  const levels = (): string[] => ['s', ':.c:s'].map((subject) => configFor(state, subject).compatibilityLevel);
  ledger.write(setConfig(state, ':.__GLOBAL:', { compatibility: 'FULL' }));
  for (const scope of ['s', null, ':.c:s', ':.c:']) ledger.write(setConfig(state, scope, { normalize: true }));
  assert.deepEqual(levels(), ['FULL', 'FULL']);
  ledger.write(setConfig(state, null, { compatibility: 'FORWARD' }));
  assert.deepEqual(levels(), ['FORWARD', 'FULL']);
  assert.equal(ownConfig(state, 's')?.compatibilityLevel, 'FORWARD');
  assert.equal(setConfig(state, 's', { normalize: false }).result.compatibilityLevel, 'FORWARD');
  assert.equal(setConfig(state, null, { compatibility: null }).result.compatibilityLevel, 'FULL');
});

test('a read-only subject rejects registration, deletion and config changes until its mode changes', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  ledger.register('s', 'a');
  ledger.write(setMode(state, null, { mode: 'readonly', isForced: false }));
  assert.equal(
    codeOf(() => ledger.register('s', 'a [b]')),
    42205,
  );
  assert.equal(
    codeOf(() => deleteSubject(state, 's', soft)),
    42205,
  );
  assert.equal(
    codeOf(() => setConfig(state, 's', { compatibility: 'NONE' })),
    42205,
  );
  ledger.write(setMode(state, 's', { mode: 'READWRITE', isForced: false }));
  assert.equal(ledger.register('s', 'a [b]').version, 2);
  assert.equal(
    codeOf(() => setMode(state, 's', { mode: 'OPEN', isForced: false })),
    42204,
  );
  assert.equal(
    codeOf(() => setMode(state, 's', { mode: 'FORWARD', isForced: false })),
    42204,
  );
  ledger.write(deleteMode(state, 's'));
  assert.equal(modeFor(state, 's'), 'READONLY');
});

test('import mode requires a scope without live versions, unless forced', () => {
  const ledger = new Ledger();
  const { state } = ledger;
  ledger.register('s', 'a');
  const begin = (isForced: boolean): number | null =>
    codeOf(() => ledger.write(setMode(state, 's', { mode: 'IMPORT', isForced })));
  assert.equal(begin(false), 42205);
  ledger.write(deleteSubject(state, 's', soft));
  assert.equal(begin(false), null);
  assert.deepEqual(state.versions('s'), [], 'what was deleted softly is gone');
  ledger.register('s', 'b', { id: 9 });
  ledger.write(setMode(state, 's', { mode: 'READWRITE', isForced: false }));
  assert.equal(begin(true), null);
  assert.equal(state.versions('s').length, 1);
});
