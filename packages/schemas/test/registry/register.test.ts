/** Tests schema registration: ids, versions, contexts, references, imports and each compatibility level. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compatibilityLevels } from '../../src/registry/config.ts';
import { lookUp } from '../../src/registry/identity.ts';
import { versionWithId } from '../../src/registry/queries.ts';
import { problemsOf } from '../../src/registry/register.ts';
import { setConfig, setMode } from '../../src/registry/settings.ts';
import { deleteSubject, deleteVersion } from '../../src/registry/delete.ts';
import { allSteps, Ledger, schemaRequest } from './ledger.ts';

const soft = { isPermanent: false };

function registryError(code: number, message?: RegExp): (error: unknown) => boolean {
  return (error) => {
    const { code: actual, message: text } = error as { readonly code: number; readonly message: string };
    assert.deepEqual([actual, text], [code, text]);
    if (message !== undefined) assert.match(text, message);
    return true;
  };
}

test('a schema has one id per context and one version per subject', () => {
  const ledger = new Ledger();
  const numbers = (subject: string, text: string): unknown => {
    const { id, version } = ledger.register(subject, text);
    return { id, version };
  };
  assert.deepEqual(numbers('a', 'x'), { id: 1, version: 1 });
  assert.deepEqual(numbers('a', ' x '), { id: 1, version: 1 }, 'the text is compared in its stored form');
  assert.deepEqual(numbers('a', 'x [y]'), { id: 2, version: 2 });
  assert.deepEqual(numbers('b', 'x [y]'), { id: 2, version: 1 });
  assert.deepEqual(numbers(':.sales:a', 'x [y]'), { id: 1, version: 1 });
  assert.deepEqual(numbers('a', 'x'), { id: 1, version: 1 }, 'an old version is found again');
  assert.equal(ledger.records.length, 5, 'what is there writes nothing; the context has a record');
  assert.equal(ledger.state.contents.size, 2, 'texts are there once');
});

test('each compatibility level checks its direction, and transitive levels check all versions', () => {
  // In the test format, bracketed words are optional, and `a b` can read data of `a b c` but not the reverse.
  const cases = {
    'a b': { after: ['a b c'], isRefusedBy: ['FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE'] },
    'a b c': { after: ['a b'], isRefusedBy: ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE'] },
    'a [b]': { after: ['a'], isRefusedBy: [] },
    'a b d': {
      after: ['a', 'a b d e'],
      isRefusedBy: ['FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'BACKWARD_TRANSITIVE'],
    },
    'a f': { after: ['a [f] g', 'a f'], isRefusedBy: ['FORWARD_TRANSITIVE', 'FULL_TRANSITIVE'] },
  };
  for (const [text, { after, isRefusedBy }] of Object.entries(cases)) {
    for (const level of compatibilityLevels) {
      const ledger = new Ledger();
      ledger.write(setConfig(ledger.state, 's', { compatibility: 'none' }));
      for (const earlier of after) ledger.register('s', earlier);
      ledger.write(setConfig(ledger.state, 's', { compatibility: level }));
      const problems = allSteps(problemsOf(ledger.state, schemaRequest('s', text), ledger.state.versions('s')));
      assert.equal(problems.length > 0, (isRefusedBy as string[]).includes(level), `${text} after ${after.join(', ')}: ${level}`);
    }
  }
});

test('an incompatible schema is rejected with reasons, and deleted versions are not checked', () => {
  const ledger = new Ledger();
  ledger.register('s', 'a');
  const message = /^Schema being registered is incompatible with an earlier schema for subject "s", details: \[b is missing, /;
  assert.throws(() => ledger.register('s', 'b'), registryError(40901, message));
  assert.throws(() => ledger.register('s', 'a', { type: 'JSON' }), registryError(40901, /different schema type/));
  ledger.write(deleteSubject(ledger.state, 's', soft));
  assert.equal(ledger.register('s', 'b').version, 2);
});

test('re-registering a soft-deleted schema keeps its id and replaces the old version', () => {
  const ledger = new Ledger();
  ledger.register('s', 'a');
  ledger.register('s', 'a [b]');
  ledger.write(deleteVersion(ledger.state, { subject: 's', version: 1 }, soft));
  const { id, version } = ledger.register('s', 'a');
  assert.deepEqual({ id, version }, { id: 1, version: 3 });
  assert.deepEqual(
    Array.from(ledger.state.versions('s'), (one) => one.version),
    [2, 3],
  );
});

test('references are resolved in the context of the referrer, and "latest" is pinned to a version', () => {
  const ledger = new Ledger();
  ledger.register(':.c:part', 'p');
  const references = [{ name: 'part', subject: 'part', version: -1 }];
  assert.throws(() => ledger.register('whole', 'a @part', { references }), registryError(42201, /No schema reference found/));
  const { content } = ledger.register(':.c:whole', 'a @part', { references });
  assert.deepEqual(content.references, [{ name: 'part', subject: 'part', version: 1 }]);
  ledger.register(':.c:part', 'p [q]');
  assert.equal(ledger.register(':.c:whole', 'a @part', { references }).version, 2, 'the latest is another one now');
  const outer = [{ name: 'whole', subject: ':.c:whole', version: 2 }];
  assert.equal(ledger.register('outer', '@whole', { references: outer }).version, 1, 'and what that refers to is there');
});

test('a schema with its references inlined matches the version that has those references', () => {
  const ledger = new Ledger();
  ledger.register('part', 'p q');
  const references = [{ name: 'part', subject: 'part', version: 1 }];
  ledger.register('whole', 'a @part', { references });
  assert.equal(ledger.register('whole', 'a p q').version, 1);
  assert.equal(ledger.register('whole', 'a p').version, 2);
});

test('a stored schema is found under the lenient rules, even in read-only mode', () => {
  const ledger = new Ledger();
  const value = JSON.stringify({ subject: 's', version: 1, id: 1, schema: 'old-name', deleted: false });
  ledger.append({ key: '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}', value });
  ledger.write(setMode(ledger.state, null, { mode: 'READONLY', isForced: false }));
  assert.equal(ledger.register('s', 'old-name').version, 1);
  ledger.write(setMode(ledger.state, null, { mode: 'READWRITE', isForced: false }));
  assert.throws(() => ledger.register('t', 'old-name'), registryError(42201, /old-name has a dash/));
});

test('a normalized schema is found by a lookup that also normalizes', () => {
  const ledger = new Ledger();
  assert.equal(ledger.register('s', 'b a', { isNormalized: true }).content.text, 'a b');
  const find = (isNormalized: boolean): number | undefined =>
    lookUp(ledger.state, schemaRequest('s', 'b a', { isNormalized }), { withDeleted: false })?.version;
  assert.deepEqual([find(true), find(false)], [1, undefined]);
  ledger.write(setConfig(ledger.state, null, { normalize: true }));
  assert.equal(find(false), 1, 'the configuration asks for it');
});

test('rules are inherited by the next version, and may be omitted in a lookup', () => {
  const ledger = new Ledger();
  const ruleSet = { domainRules: [{ name: 'encrypt', kind: 'TRANSFORM', type: 'ENCRYPT', mode: 'WRITEREAD', disabled: false }] };
  ledger.register('s', 'a', { ruleSet });
  assert.equal(ledger.register('s', 'a').version, 1);
  assert.deepEqual(ledger.register('s', 'a [b]').content.ruleSet, ruleSet);
  assert.equal(ledger.register('s', 'a [b]', { ruleSet: { domainRules: [] } }).version, 3);
});

test('explicit ids and arbitrary versions are accepted only in import mode', () => {
  const ledger = new Ledger();
  assert.throws(() => ledger.register('s', 'a', { id: 7, version: 3 }), registryError(42205, /is not in import mode/));
  ledger.write(setMode(ledger.state, null, { mode: 'import', isForced: false }));
  assert.throws(() => ledger.register('s', 'a'), registryError(42205, /is not in read-write mode/));
  ledger.register('s', 'a', { id: 7, version: 3 });
  ledger.register('s', 'b', { id: 5, version: 1 });
  assert.throws(() => ledger.register('t', 'c', { id: 7 }), registryError(42205, /Overwrite new schema with id 7/));
  assert.deepEqual(
    Array.from(ledger.state.versions('s'), ({ version, id }) => [version, id]),
    [
      [1, 5],
      [3, 7],
    ],
  );
  ledger.write(setMode(ledger.state, null, { mode: 'READWRITE', isForced: false }));
  assert.equal(ledger.register('t', 'new').id, 8, 'own ids go on after the highest');
  assert.throws(() => ledger.register('t', 'new [x]', { version: 9 }), registryError(42201, /not one more/));
});

test('an invalid schema, an unknown type and an invalid subject name are rejected', () => {
  const ledger = new Ledger();
  assert.throws(() => ledger.register('s', '!'), registryError(42201, /^Invalid schema of type AVRO, details: ! is no word$/));
  assert.throws(() => ledger.register('s', ' '), registryError(42201, /^Empty schema$/));
  assert.throws(() => ledger.register('s', 'a', { type: 'PROTOBUF' }), registryError(42201, /^Invalid schema type PROTOBUF$/));
  for (const name of ['', 'a\nb', '__GLOBAL', ':.__GLOBAL:x', ':.c:']) {
    assert.throws(() => ledger.register(name, 'a'), registryError(42208), JSON.stringify(name));
  }
});

test('each context skips one id for every record that is missing after its highest id', () => {
  const ledger = new Ledger();
  ledger.register('a', 'a');
  ledger.state.replayGap(2);
  assert.equal(ledger.register('same', 'a').id, 1);
  assert.equal(ledger.register('b', 'b').id, 4);
  assert.equal(ledger.register('c', 'c').id, 5);
  assert.equal(ledger.register(':.new:a', 'a').id, 3);
});

test('an id that a subject has in two contexts, for different schemas, is not guessed', () => {
  const ledger = new Ledger();
  for (const context of ['dev', 'test']) ledger.register(`:.${context}:s`, 'a');
  assert.equal(versionWithId(ledger.state, 1, 's')?.subject, ':.dev:s');
  ledger.register(':.prod:s', 'b');
  assert.throws(() => versionWithId(ledger.state, 1, 's'), registryError(42205, /is ambiguous/));
  assert.equal(versionWithId(ledger.state, 1, ':.prod:s')?.subject, ':.prod:s');
});
