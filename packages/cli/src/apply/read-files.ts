/** Reads the files of `jackdaw apply`, and makes every check that needs no cluster. */
import { readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { isScalar, Lexer, LineCounter, parseAllDocuments } from 'yaml';
import { errorMessageOf } from '@jackdaw/base';
import { quotaEntityText } from '@jackdaw/client';
import { unifyCollisionChars } from '@jackdaw/metadata';
import { UsageError } from '../failure.ts';
import { validText } from '../input/valid-text.ts';
import { fileShape } from './file-format.ts';
import { locationText, problemOf, type Location, type Problem } from './problems.ts';
import type { Located, ValueOf } from './shapes.ts';
import { topicsOfQueue } from './topic-owners.ts';

export interface InputFile {
  readonly name: string;
  readonly text: string;
}

type Document = ValueOf<typeof fileShape>;

/** The resources of all files. A section is null if no file has it. */
export type Declarations = {
  readonly [Section in Exclude<keyof Document, keyof Located>]-?: NonNullable<Document[Section]> | null;
};

/** Each path is a file, a directory, or `-` for standard input. */
export async function readFiles(paths: readonly string[], stdin: NodeJS.ReadStream): Promise<InputFile[]> {
  const files = new Map<string, InputFile>();
  const add = (id: string, name: string, bytes: Uint8Array) =>
    files.set(id, { name, text: validText(bytes, name, withoutComments) });
  for (const path of new Set(paths)) {
    if (path === '-') {
      if (stdin.isTTY) throw new UsageError('-f - reads standard input, which is a terminal', 'pipe a file to it, or name one');
      add(path, '<stdin>', await buffer(stdin));
      continue;
    }
    try {
      const isDirectory = statSync(path).isDirectory();
      const names = isDirectory ? findYamlFiles(path) : [path];
      if (names.length === 0) throw new UsageError(`the directory ${path} has no .yaml or .yml file`);
      for (const name of names) add(statSync(name).isFile() ? realpathSync(name) : name, name, readFileSync(name));
    } catch (error) {
      throw error instanceof UsageError ? error : new UsageError(`${path} cannot be read: ${errorMessageOf(error)}`);
    }
  }
  return [...files.values()];
}

/** Skips hidden entries, such as `.github` and the `..data` of a Kubernetes volume, and follows symbolic links. */
function findYamlFiles(directory: string): string[] {
  return readdirSync(directory)
    .filter((name) => !name.startsWith('.'))
    .sort()
    .map((name) => join(directory, name))
    .flatMap((path) => (statSync(path).isDirectory() ? findYamlFiles(path) : /\.ya?ml$/i.test(path) ? [path] : []));
}

function withoutComments(text: string): string {
  if (!/[^\t\n\r -~]/.test(text)) return text;
  return Array.from(new Lexer().lex(text), (token) => (token.startsWith('#') ? '' : token)).join('');
}

/** With `isPruning`, every file must declare something, because the resources of a truncated file would be deleted. */
export function parseFiles(files: readonly InputFile[], isPruning: boolean): { declared: Declarations; problems: Problem[] } {
  const problems: Problem[] = [];
  const documents: Document[] = [];
  const empty: Location[] = [];
  for (const file of files) {
    const problemCount = problems.length;
    const found = parseFile(file, problems).filter(({ keys }) => keys.size > 0);
    if (found.length === 0 && problems.length === problemCount) empty.push({ file: file.name, line: 1 });
    documents.push(...found);
  }
  if (isPruning || empty.length === files.length) {
    const error = new UsageError('the file is empty', 'add a section such as "topics:", or write "topics: []" to declare none');
    for (const at of empty) problems.push(problemOf(at, error));
  }
  const merge = <T>(sectionOf: (document: Document) => T[] | undefined): T[] | null =>
    documents.some((one) => sectionOf(one) !== undefined) ? documents.flatMap((one) => sectionOf(one) ?? []) : null;
  const declared = {
    topics: merge(({ topics }) => topics),
    queues: merge(({ queues }) => queues),
    acls: merge(({ acls }) => acls),
    quotas: merge(({ quotas }) => quotas),
    subjects: merge(({ subjects }) => subjects),
  };
  return { declared, problems: [...problems, ...findDuplicates(declared)] };
}

function parseFile({ name, text }: InputFile, problems: Problem[]): Document[] {
  const lineCounter = new LineCounter();
  const locate = (offset: number): Location => ({ file: name, line: lineCounter.linePos(offset).line });
  // The library's pretty errors and its check for duplicate keys are slow on a large file.
  const options = { schema: 'failsafe', lineCounter, uniqueKeys: false, prettyErrors: false } as const;
  // YAML treats a lone CR as a line break, but the parser does not.
  const source = text.replaceAll(/\r\n?/g, '\n');
  return parseAllDocuments(source, options).flatMap(({ contents, errors, warnings, range }) => {
    // Later errors tend to follow from the first.
    const [error] = [...errors, ...warnings];
    if (error !== undefined) {
      const hint = source[error.pos[0]] === '*' ? 'put a * in quotes' : undefined;
      problems.push(problemOf(locate(error.pos[0]), new UsageError(`invalid YAML: ${error.message}`, hint)));
      return [];
    }
    if (contents === null || (isScalar(contents) && contents.value === '')) return [];
    return fileShape.read(contents, { source: { locate, problems }, key: 'the file', at: locate(range[0]) }) ?? [];
  });
}

/** ACLs may overlap, because two items cannot contradict each other. */
function findDuplicates({ topics, queues, quotas, subjects }: Declarations): Problem[] {
  const problems: Problem[] = [];
  const owners = new Map<string, { readonly label: string; readonly at: Location }>();
  const claim = (ids: readonly string[], label: string, at: Location): void => {
    const owner = ids.map((id) => owners.get(id)).find((one) => one !== undefined);
    for (const id of ids) if (!owners.has(id)) owners.set(id, { label, at });
    if (owner === undefined) return;
    const error =
      owner.label === label
        ? new UsageError(`${label} is also declared at ${locationText(owner.at)}`, 'remove one of them')
        : new UsageError(
            `${label} collides with ${owner.label} at ${locationText(owner.at)}`,
            'a queue includes its topics, and "." and "_" count as the same in topic names',
          );
    problems.push(problemOf(at, error));
  };
  const topicId = (name: string): string => `topic ${unifyCollisionChars(name)}`;
  for (const { name, at } of queues ?? []) claim(topicsOfQueue(name).map(topicId), `queue ${name}`, at);
  for (const { name, at } of topics ?? []) claim([topicId(name)], `topic ${name}`, at);
  for (const { entity, at } of quotas ?? []) claim([JSON.stringify(entity)], `the quota of ${quotaEntityText(entity)}`, at);
  for (const { name, at } of subjects ?? []) claim([`subject ${name}`], `subject ${name}`, at);
  return problems;
}
