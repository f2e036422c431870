/** Incompatibility messages stay short, however long the names on the way to the difference are. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jsonSchemaFormat } from '../../src/json-schema/json-schema-format.ts';

function cycleOf(length: number, type: string): ReturnType<typeof jsonSchemaFormat.parse> {
  const definitions = Array.from({ length }, (_, i) => {
    const next = { ['k'.repeat(70_000)]: { $ref: `#/definitions/d${(i + 1) % length}` } };
    return [`d${i}`, { properties: { ...next, ...(i === length - 1 && { leaf: { type } }) } }] as const;
  });
  const text = JSON.stringify({ $ref: '#/definitions/d0', definitions: Object.fromEntries(definitions) });
  return jsonSchemaFormat.parse(text, new Map());
}

test('a path through two cycles of long names keeps only its innermost steps', () => {
  const problems = cycleOf(12, 'integer').problemsReading(cycleOf(11, 'string'));
  assert.ok(problems.some((problem) => /^#\/…\/.*\/properties\/leaf has a different type/.test(problem)));
  assert.ok(problems.every(({ length }) => length < 1_200));
});
