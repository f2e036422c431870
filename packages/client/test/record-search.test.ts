/**
 * Tests record search, including that the byte-level prefilter never misses a matching record.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { recordSearch, type SearchedRecord } from '../src/record-search.ts';

const bytesOf = (text: string | null): Uint8Array | null => (text === null ? null : Buffer.from(text));
const record = (value: string | null, key: string | null = null, headers: Record<string, string> = {}): SearchedRecord => ({
  key: bytesOf(key),
  value: bytesOf(value),
  headers: Object.entries(headers).map(([name, text]) => ({ key: name, value: bytesOf(text) })),
});
const finds = (terms: { contains?: string; where?: string }, one: SearchedRecord): boolean | undefined =>
  recordSearch({ contains: '', where: '', ...terms })?.matches(one);

test('text is matched case-insensitively in the key, value and headers', () => {
  for (const one of [
    record('Straße'),
    record(null, 'STRASSE'),
    record('', null, { strasse: '' }),
    record('', null, { h: 'Strasse 1' }),
  ]) {
    assert.equal(finds({ contains: 'STRA' }, one), true);
  }
  assert.equal(finds({ contains: 'äpfel' }, record('ÄPFEL')), true);
  assert.equal(finds({ contains: 'a' }, record('b', 'c', { d: 'e' })), false);
  assert.equal(recordSearch({ contains: '', where: '' }), null);
});

test('a JSON path filter matches only at that path', () => {
  const order = record('{"order":{"country":"DE","items":[{"id":7}],"__proto__":{"x":1}},"note":"FR"}');
  for (const where of ['order.country=DE', ' order.items.0.id = 7', 'order.items=[{"id":7}]'])
    assert.equal(finds({ where }, order), true, where);
  for (const where of ['order.country=FR', 'order.toString=x']) assert.equal(finds({ where }, order), false, where);
  assert.equal(finds({ where: 'a=b', contains: 'x' }, record('{"a":"b"}')), false);
  for (const where of ['country', 'id!=7', 'id>=7'])
    assert.throws(() => recordSearch({ contains: '', where }), /order\.country=DE/);
  assert.throws(() => recordSearch({ contains: 'x'.repeat(1_001), where: '' }), /1001 characters, but the limit is 1000/);
});

test('a path filter compares 64-bit integers exactly', () => {
  const record = { key: null, value: Buffer.from('{"id":9007199254740993}'), headers: [] };
  const matches = (id: string) => recordSearch({ contains: '', where: `id=${id}` })?.matches(record);
  assert.deepEqual([matches('9007199254740993'), matches('9007199254740992')], [true, false]);
});

test('a path filter compares decimals by their exact value', () => {
  const row = record('{"p":19.90,"q":12345678901234.5678,"r":1e+16,"s":"19.90","t":[100.0],"u":1e400,"v":9007199254740993}');
  for (const where of ['p=19.90', 'p=19.9', 'q=12345678901234.5678', 'r=1e+16', 'r=10000000000000000', 's=19.90', 't=[100]'])
    assert.equal(finds({ where }, row), true, where);
  for (const where of ['q=12345678901234.568', 'q=12345678901234.5679', 's=19.9', 'u=null', 'v=9007199254740992', 'w=1', 'w=x'])
    assert.equal(finds({ where }, row), false, where);
});

test('the prefilter reports every matching record for arbitrary characters', () => {
  const letters = fc.string({
    unit: fc.constantFrom('a', 'B', 'k', 'K', '\u212a', 'İ', 'i', '=', '.', '"', '\\', 'ä', 'Ä', 'σ', 'Σ', '\u0000'),
    maxLength: 12,
  });
  const json = fc.record({ a: letters }).map((value) => JSON.stringify(value));
  const queries = fc.oneof(
    letters.map((contains) => ({ contains, where: '' })),
    letters.map((text) => ({ contains: '', where: `a=${text}` })),
  );
  fc.assert(
    fc.property(fc.array(fc.oneof(letters, json), { minLength: 1, maxLength: 20 }), queries, (values, terms) => {
      const search = recordSearch(terms);
      if (search === null) return;
      const parts = values.map((value) => Buffer.from(value));
      const findPosition = search.candidatesIn(Buffer.concat(parts));
      let start = 0;
      for (const [i, part] of parts.entries()) {
        const position = findPosition?.(start) ?? start;
        const isNamed = position >= start && position < start + part.length;
        if (search.matches(record(values[i] ?? ''))) assert.ok(isNamed, JSON.stringify({ terms, values, i }));
        start += part.length;
      }
    }),
    { numRuns: 3_000 },
  );
});

test('matches are found beyond the first chunk and across chunk boundaries', () => {
  const bytes = Buffer.alloc(1_000_000, 'x');
  const positions = [3, 262_140, 262_150, 999_990];
  for (const position of positions) bytes.write('Needle', position);
  const findPosition = recordSearch({ contains: 'needle', where: '' })?.candidatesIn(bytes);
  let from = 0;
  for (const position of positions) {
    assert.equal(findPosition?.(from), position);
    from = position + 1;
  }
  assert.equal(findPosition?.(from), -1);
  assert.equal(findPosition?.(0), 3, 'it goes back, too');
});

test('a value that is nested deeper than 1,000 levels matches no condition', () => {
  const nested = (levels: number): SearchedRecord => record(`{"x":1,"y":${'['.repeat(levels)}${']'.repeat(levels)}}`);
  assert.equal(finds({ where: 'x=1' }, nested(999)), true);
  assert.equal(finds({ where: 'x=1' }, nested(1_000)), false);
  assert.equal(finds({ where: 'y=1' }, nested(100_000)), false);
  assert.equal(finds({ where: 'x=1' }, record(`{"x":1,"y":"\\"${'['.repeat(5_000)}"}`)), true);
});

test('an accent is found whether it is composed or decomposed', () => {
  const spellings = ['Caf\u00e9', 'Cafe\u0301'];
  for (const contains of spellings)
    for (const value of spellings) assert.equal(finds({ contains }, record(value.toUpperCase())), true);
  assert.equal(finds({ contains: 'caf\u00e9' }, record('cafe')), false);
});
