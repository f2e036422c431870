/**
 * Scans .proto source for what protobufjs does not report: the syntax, which imports are public or weak, and the order of
 * nested types. That order matters because records identify their message type by index, and map entry types occupy indexes
 * too.
 */
import protobuf from 'protobufjs';
import { InvalidSchemaError } from '../invalid-schema-error.ts';

export interface SourceOrder {
  readonly syntax?: string | undefined;
  readonly edition?: string | undefined;
  readonly dependency: readonly string[];
  readonly publicDependency: readonly number[];
  readonly weakDependency: readonly number[];
  /** For each message name, the names of its nested messages, groups and map entry types in source order. */
  readonly nested: ReadonlyMap<string, readonly string[]>;
}

export function readSourceOrder(text: string): SourceOrder {
  const { statements, nested } = scan(text);
  const parts = Map.groupBy(nested, ([around]) => around);
  const valueOf = (name: string): string | undefined => statements.find(([first]) => first === name)?.at(-1);
  const imports = statements.filter(([first, second]) => first === 'import' && second !== 'option');
  const indexesOf = (kind: string): readonly number[] =>
    [...imports.keys()].filter((i) => imports[i]?.length === 3 && imports[i][1] === kind);
  const syntax = valueOf('syntax');
  const edition = valueOf('edition');
  return {
    syntax: edition !== undefined ? 'editions' : syntax === 'proto2' ? undefined : syntax,
    edition: edition === undefined ? undefined : `EDITION_${edition}`,
    dependency: imports.map((statement) => statement.at(-1) ?? ''),
    publicDependency: indexesOf('public'),
    weakDependency: indexesOf('weak'),
    nested: new Map([...parts].map(([around, list]) => [around, list.map(([, name]) => name)])),
  };
}

interface Scan {
  /** The tokens of each top-level statement. A string literal is one token, without its quotes. */
  readonly statements: readonly (readonly string[])[];
  /** Pairs of a message's name and the name of a declaration nested in it. */
  readonly nested: readonly (readonly [string, string])[];
}

function scan(text: string): Scan {
  const tokens = protobuf.tokenize(text, false);
  const statements: string[][] = [];
  const nested: [string, string][] = [];
  // For each open block, the name of the message that it defines or belongs to.
  const open = [''];
  let words: string[] = [];
  let brackets = 0;
  for (let token = tokens.next(); token !== null; token = tokens.next()) {
    if (token === '"' || token === "'") {
      words.push(tokens.next() ?? '');
      tokens.next();
      continue;
    }
    brackets += token === '[' ? 1 : token === ']' ? -1 : 0;
    if (brackets > 0 || !['{', '}', ';'].includes(token)) {
      words.push(token);
      continue;
    }
    const message = open.at(-1);
    if (message === undefined) throw new InvalidSchemaError('the schema has an unmatched }');
    const name = nestedName(words);
    if (name !== undefined) nested.push([message, name]);
    if (token === ';' && open.length === 1) statements.push(words);
    if (token === '{') open.push(name === undefined ? message : `${message}.${name}`);
    if (token === '}') open.pop();
    words = [];
  }
  return { statements, nested };
}

/** Returns the name that protoc gives to a map field's entry message. */
export function entryName(name: string): string {
  return `${name.replace(/(?:^|_)_*(.?)/g, (_, letter: string) => letter.toUpperCase())}Entry`;
}

/** Returns the name of the message, group or map entry type that a statement declares, if any. */
function nestedName(words: readonly string[]): string | undefined {
  if (words[0] === 'message') return words[1];
  if ((words[0] === 'export' || words[0] === 'local') && words[1] === 'message') return words[2];
  if (words[0] === 'map' && words[1] === '<') return entryName(words[words.indexOf('>') + 1] ?? '');
  const group = words.indexOf('group');
  return group >= 0 && group <= 1 && words[group + 2] === '=' ? words[group + 1] : undefined;
}
