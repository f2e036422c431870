/**
 * Tests record search, including that the byte-level prefilter never misses a matching record.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { recordSearch, type SearchedRecord } from '../src/record-search.ts';

const bytesOf = (text: string | null): Uint8Array | null => (text === null ? null : Buffer.from(text));
const record = (value: string | null, key: string | null = null, headers: Record<string, string> = {}): SearchedRecord => ({
  key: bytesOf(key),
  value: bytesOf(value),
  headers: Object.entries(headers).map(([name, text]) => ({ key: name, value: bytesOf(text) })),
});
const finds = (text: string, one: SearchedRecord): boolean | undefined => recordSearch(text)?.matches(one);

test('text is matched case-insensitively in the key, value and headers', () => {
  for (const one of [
    record('Straße'),
    record(null, 'STRASSE'),
    record('', null, { strasse: '' }),
    record('', null, { h: 'Strasse 1' }),
  ]) {
    assert.equal(finds('STRA', one), true);
  }
  assert.equal(finds('äpfel', record('ÄPFEL')), true);
  assert.equal(finds('a', record('b', 'c', { d: 'e' })), false);
  assert.equal(recordSearch(''), null);
  assert.throws(() => recordSearch('x'.repeat(1_001)), /1001 characters, but the limit is 1000/);
});

test('the prefilter reports every matching record for arbitrary characters', async () => {
  const letters = fc.string({
    unit: fc.constantFrom('a', 'B', 'k', 'K', '\u212a', 'İ', 'i', '=', '.', '"', '\\', 'ä', 'Ä', 'σ', 'Σ', '\u0000'),
    maxLength: 12,
  });
  const json = fc.record({ a: letters }).map((value) => JSON.stringify(value));
  await fc.assert(
    fc.property(fc.array(fc.oneof(letters, json), { minLength: 1, maxLength: 20 }), letters, (values, text) => {
      const search = recordSearch(text);
      if (search === null) return;
      const parts = values.map((value) => Buffer.from(value));
      const findPosition = search.candidatesIn(Buffer.concat(parts));
      let start = 0;
      for (const [i, part] of parts.entries()) {
        const position = findPosition?.(start) ?? start;
        const isNamed = position >= start && position < start + part.length;
        if (search.matches(record(values[i] ?? ''))) assert.ok(isNamed, JSON.stringify({ text, values, i }));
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
  const findPosition = recordSearch('needle')?.candidatesIn(bytes);
  let from = 0;
  for (const position of positions) {
    assert.equal(findPosition?.(from), position);
    from = position + 1;
  }
  assert.equal(findPosition?.(from), -1);
  assert.equal(findPosition?.(0), 3, 'it goes back, too');
});

test('an accent is found whether it is composed or decomposed', () => {
  const spellings = ['Caf\u00e9', 'Cafe\u0301'];
  for (const contains of spellings)
    for (const value of spellings) assert.equal(finds(contains, record(value.toUpperCase())), true);
  assert.equal(finds('caf\u00e9', record('cafe')), false);
});
