/**
 * Compares the conversion and validation of data with independent implementations. Each comparison lists its known differences
 * with their reasons, and any other difference gives exit code 1.
 *
 *     node packages/schemas/dist/test/differential/main.js [SEED] [COMPARISON...]
 */
import { missingJudge } from '../avro/beside-java/judge.ts';
import { compareAvroLogicalTypes, compareFastavro } from './avro-logical.ts';
import { compareAvro } from './avro.ts';
import { compareGeneratedJsonSchemas } from './json-schema-generated.ts';
import { runJsonSchemaSuite } from './json-schema-suite.ts';
import { comparePatterns } from './patterns.ts';
import { compareProtobuf } from './protobuf.ts';
import { missingPython } from './python.ts';
import type { Tally } from './tally.ts';

const skippedCode = 77;

const comparisons: readonly (readonly [name: string, missing: () => string | null, run: (seed: number) => Tally])[] = [
  ['protobuf', missingPython, compareProtobuf],
  ['avro', missingJudge, compareAvro],
  ['avro-logical-types', missingJudge, compareAvroLogicalTypes],
  ['fastavro', missingPython, compareFastavro],
  ['json-schema-suite', missingPython, runJsonSchemaSuite],
  ['json-schema-generated', missingPython, compareGeneratedJsonSchemas],
  ['patterns', () => null, comparePatterns],
];

const [seed = '1', ...chosen] = process.argv.slice(2);
const names = comparisons.map(([name]) => name);
if (!/^\d+$/.test(seed) || chosen.some((name) => !names.includes(name))) {
  throw new Error(`expected a seed, followed by any of ${names.join(', ')}`);
}
for (const [name, missing, run] of comparisons) {
  if (chosen.length > 0 && !chosen.includes(name)) continue;
  const reason = missing();
  if (reason !== null) {
    console.error(`SKIPPED: ${name}: ${reason}`);
    process.exitCode ??= skippedCode;
  } else if (!run(Number(seed)).report()) process.exitCode = 1;
}
