/**
 * Compares Jackdaw's Avro implementation with Java's on generated pairs of schemas: their validity, serialized text and
 * compatibility. Exits with code 1 if there is a difference.
 *
 *     node packages/schemas/dist/test/avro/beside-java/main.js [PAIRS] [SEED]
 */
import { avroFormat, InvalidSchemaError, type ParsedSchema } from '../../../src/index.ts';
import { SchemaGenerator } from '../schema-generator.ts';
import { askJudge, avroVersion, missingJudge } from './judge.ts';

const skippedCode = 77;
const maxShown = 10;
const checks = ['text of the first', 'text of the second', 'first reads second', 'second reads first', 'text with a reference'];

/**
 * A known Java failure that is not counted as a difference. Java copies referenced types for each schema, which fails for a
 * recursive type that a default instantiates. It accepts the same text on its own.
 */
const javaFault = { question: 4, message: 'Schema fields not set yet' };

const [pairs = 20_000, seed = 1] = process.argv.slice(2).map(Number);
const missing = missingJudge();
if (missing === null) compare();
else {
  console.error(`SKIPPED: ${missing}`);
  process.exitCode = skippedCode;
}

function compare(): void {
  const generator = new SchemaGenerator(seed);
  const schemas = Array.from({ length: pairs }, () => generator.pair());
  const expected = askJudge(schemas.flat());
  const counts = { valid: 0, compatible: 0, incompatible: 0, faults: 0, differences: 0 };
  for (const [index, [first, second]] of schemas.entries()) {
    for (const [which, result] of resultsOf(first, second).entries()) {
      const java = expected[index * checks.length + which] ?? '';
      if (which < 2 && !java.startsWith('!')) counts.valid++;
      if (java === 'COMPATIBLE') counts.compatible++;
      if (java === 'INCOMPATIBLE') counts.incompatible++;
      if (isSame(result, java)) continue;
      const imports = new Map(which === javaFault.question ? [['first', first]] : []);
      if ((which === javaFault.question && java.endsWith(javaFault.message)) || hasShadowedName(java, result, imports)) {
        counts.faults++;
        continue;
      }
      if (++counts.differences > maxShown) continue;
      console.log(`${checks[which]}:\n  first   ${first}\n  second  ${second}\n  Java    ${java}\n  Jackdaw ${result}`);
    }
  }
  console.log(
    `${pairs} pairs of seed ${seed} beside Avro ${avroVersion}: ${counts.valid} of ${pairs * 2} texts are schemas; ` +
      `${counts.compatible} judgements say compatible, ${counts.incompatible} incompatible; ` +
      `${counts.differences} differences, and ${counts.faults} valid texts at which Java fails`,
  );
  if (counts.differences > 0) process.exitCode = 1;
}

/** Whether two results agree. Any two errors count as equal, because their wording differs. */
function isSame(result: string, java: string): boolean {
  return result === java || (result.startsWith('!') && java.startsWith('!'));
}

/**
 * Another known Java failure. It abbreviates a recursive record's name even if a type without a namespace has that name, so its
 * text reads back as another schema. Jackdaw's text must differ only in namespaces, and must read back unchanged.
 */
function hasShadowedName(java: string, result: string, imports: ReadonlyMap<string, string>): boolean {
  const unqualified = (text: string): string => text.replaceAll(/"(?:\w+\.)+(\w+)"/g, '"$1"');
  if (unqualified(java) !== unqualified(result)) return false;
  return textOf(parse(result, imports)) === result && textOf(parse(java, imports)) !== result;
}

function resultsOf(first: string, second: string): string[] {
  const a = parse(first);
  const b = parse(second);
  const reads = (reader: ParsedSchema | string, writer: ParsedSchema | string) => {
    if (typeof reader === 'string') return reader;
    if (typeof writer === 'string') return writer;
    return reader.problemsReading(writer).length === 0 ? 'COMPATIBLE' : 'INCOMPATIBLE';
  };
  return [textOf(a), textOf(b), reads(a, b), reads(b, a), textOf(parse(second, new Map([['first', first]])))];
}

function parse(text: string, imports: ReadonlyMap<string, string> = new Map()): ParsedSchema | string {
  try {
    return avroFormat.parse(text, imports);
  } catch (error) {
    if (error instanceof InvalidSchemaError) return `! ${error.message}`;
    throw error;
  }
}

function textOf(schema: ParsedSchema | string): string {
  return typeof schema === 'string' ? schema : schema.text;
}
