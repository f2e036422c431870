/** Tests where the JSON tokenizer ends each kind of token. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endOfJsonScalar, endOfJsonToken, jsonSyntaxBytes, skipJsonSpace } from '../src/json-tokens.ts';

/** Returns the first token of the text, or null if there is none. */
function firstToken(text: string): string | null {
  const bytes = jsonSyntaxBytes(text);
  const start = skipJsonSpace(bytes, 0);
  const end = endOfJsonToken(bytes, start);
  return end < 0 ? null : text.slice(start, end);
}

test('each kind of token is found after whitespace', () => {
  const tokens = ['{', '}', '[', ']', ',', ':', 'true', 'false', 'null', '0', '-12.50E+3', '""', String.raw`"a\"\\\u00eF"`];
  for (const token of tokens) assert.equal(firstToken(` \t\r\n${token},`), token);
});

test('a number ends before the first character that would make it invalid', () => {
  assert.deepEqual(['01', '1.', '1.e2', '1e', '1.5e+', '-0x'].map(firstToken), ['0', '1', '1', '1', '1.5', '-0']);
});

test('malformed strings, numbers and literals are not tokens', () => {
  const malformed = ['', '"a', '"a\\"', '"a\nb"', '"\\x"', '"\\u12g4"', '-', '+1', '.5', 'tru', 'None', '\u00a01'];
  for (const text of malformed) assert.equal(firstToken(text), null, text);
});

test('a structural character is not a scalar', () => {
  assert.equal(endOfJsonScalar(jsonSyntaxBytes('['), 0), -1);
});

test('a non-ASCII character keeps its position, and is not mistaken for the ASCII character in its low byte', () => {
  assert.equal(firstToken('"😀\u0122\u015c\ud800" 1'), '"😀\u0122\u015c\ud800"');
  for (const long of ['a'.repeat(1_000), 'é'.repeat(1_000)]) assert.equal(firstToken(`"${long}" 1`), `"${long}"`);
  assert.equal(firstToken('\u0131'), null);
});
