/**
 * Fails if a regular expression in the product can take more than linear time, such as `/\s*,/` on a long run of spaces. Clients
 * control most of the text that a broker matches, and a match blocks the event loop. `npm run lint` runs this.
 *
 * The analyser, scslre, finds quantifiers that can exchange a repeated character, or rescan it from each start position. It
 * misses attacks that repeat a longer string, such as `/<a.*>/` on `<a<a<a`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { analyse } from 'scslre';
import { isCallExpression, isNewExpression, isRegularExpressionLiteral } from 'typescript/ast';
import { API } from 'typescript/sync';

/** The files that may call `RegExp`, whose argument cannot be analysed, with the reason why that is safe. */
const constructedPatterns = new Map([
  ['base/src/duration.ts', 'the text has at most 100 characters'],
  ['base/src/timestamp.ts', 'the text has at most 150 characters'],
  ['broker/src/core/security/principal-mapping.ts', "the patterns are from the operator's config file"],
  ['broker/src/core/security/scram-exchange.ts', 'the patterns are anchored, and no field can contain its separator'],
  ['cli/src/input/quantities.ts', "the pattern is from the user's command line"],
  ['cli/src/input/record-reader.ts', "the pattern is from the user's command line"],
  ['cli/src/output/table.ts', 'the pattern has no quantifier'],
  ['cli/src/scripts/perf/generated-records.ts', "the pattern is from the user's command line"],
  ['client/src/record-search.ts', 'the pattern has no quantifier'],
  ['client/src/security/config-providers.ts', "the pattern is from the operator's config file"],
  ['client/src/security/jaas.ts', 'it copies a literal'],
  [
    'coordinator/src/consumer/subscription-pattern.ts',
    'every token that can be long ends at the end of the text if it is not closed',
  ],
  ['schemas/src/data/pattern-matcher.ts', 'the pattern matches one character'],
  ['schemas/src/data/pattern-syntax.ts', 'the text has at most 1,000 characters, and its own pattern is never run'],
  ['schemas/src/protobuf/literals.ts', 'every token that can be long ends at the end of the text if it is not closed'],
]);

const packages = fileURLToPath(new URL('../packages/', import.meta.url));

/** Returns the product's source files, relative to `packages`. The simulator reads only its own output. */
function productFiles() {
  const folders = readdirSync(packages).flatMap((name) => (name === 'sim' || name.startsWith('.') ? [] : [`${name}/src`]));
  return [...folders, 'console/pages'].flatMap((folder) =>
    readdirSync(packages + folder, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.tsx?$/.test(path))
      .map((path) => `${folder}/${path.replaceAll('\\', '/')}`),
  );
}

/** @param {string} literal */
function problemOf(literal) {
  const end = literal.lastIndexOf('/');
  const [report] = analyse({ source: literal.slice(1, end), flags: literal.slice(end + 1) }, { maxReports: 1 }).reports;
  if (report === undefined) return null;
  const remedy = report.type === 'Move' ? 'anchor it' : 'make its quantifiers match different characters';
  return `${literal} takes super-linear time on repeated ${JSON.stringify(report.character.pick)}; ${remedy}`;
}

const files = productFiles();
const api = new API();
const unusedExceptions = new Set(constructedPatterns.keys());
/** @type {string[]} */
const problems = [];
let literalCount = 0;
for (const path of files) {
  const tree = api.createSourceFile(path, readFileSync(packages + path, 'utf8')).sourceFile;
  /** @param {import('typescript/ast').Node} node */
  const visit = (node) => {
    let problem = null;
    if (isRegularExpressionLiteral(node)) {
      literalCount++;
      problem = problemOf(node.text);
    } else if ((isNewExpression(node) || isCallExpression(node)) && node.expression.getText(tree) === 'RegExp') {
      unusedExceptions.delete(path);
      if (!constructedPatterns.has(path)) problem = 'use a literal, or give a reason in scripts/check-regexps.mjs';
    }
    if (problem !== null) {
      problems.push(`packages/${path}:${tree.getLineAndCharacterOfPosition(node.getStart(tree)).line + 1}: ${problem}`);
    }
    node.forEachChild(visit);
  };
  visit(tree);
}
api.close();

for (const path of unusedExceptions) problems.push(`packages/${path} no longer calls RegExp; remove its exception`);
if (literalCount === 0) problems.push('no regular expression was found');
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
