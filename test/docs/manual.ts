/**
 * Parses the manual into pages, code blocks and commands for the documentation tests.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** The repository root. This file runs from dist/test/docs. */
export const root = fileURLToPath(new URL('../../../', import.meta.url));

export interface Page {
  /** The page's path, relative to the repository root. */
  readonly path: string;
  readonly text: string;
}

const besides = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  'examples/README.md',
  'bench/README.md',
  'test/README.md',
  'test/faults/README.md',
];
const inDocs = readdirSync(`${root}docs`, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.md'));

/** All pages that are reachable from the README. */
export const pages: readonly Page[] = [...besides, ...inDocs.map((name) => `docs/${name.replaceAll('\\', '/')}`)].map((path) => ({
  path,
  text: readFileSync(root + path, 'utf8'),
}));

export interface Block {
  readonly page: string;
  /** The line number of the block's first line of code. */
  readonly line: number;
  readonly language: string;
  /** The code, without the indentation of any enclosing list. */
  readonly text: string;
}

export interface Command {
  /** The command's location, such as `docs/reference/cli.md:12`. */
  readonly location: string;
  /** The command, with continuation lines joined. */
  readonly text: string;
  /** The output that the page shows for the command, or null if it shows none. */
  readonly shown: string | null;
}

export function blocksOf({ path, text }: Page): Block[] {
  return [...text.matchAll(/^( *)```(\w*)\n([\s\S]*?)^\1```$/gm)].map((match) => {
    const [, indent = '', language = '', code = ''] = match;
    const lines = code.split('\n').map((line) => (line.startsWith(indent) ? line.slice(indent.length) : line));
    return { page: path, line: text.slice(0, match.index).split('\n').length + 1, language, text: lines.join('\n') };
  });
}

/** Returns a block's commands: every line of an `sh` block, or the lines with a prompt in a `console` block. */
export function commandsOf(block: Block): Command[] {
  if (block.language === 'console') return commandsWithOutput(block);
  if (block.language !== 'sh') return [];
  const commands: Command[] = [];
  let open = '';
  for (const [index, line] of block.text.split('\n').entries()) {
    const text = open + line.trim();
    open = text.endsWith('\\') ? `${text.slice(0, -1).trimEnd()} ` : '';
    if (open === '' && text !== '') commands.push({ location: `${block.page}:${block.line + index}`, text, shown: null });
  }
  return commands;
}

function commandsWithOutput(block: Block): Command[] {
  const lines = block.text.split('\n');
  return lines.flatMap((line, index) => {
    if (!line.startsWith('$ ')) return [];
    const rest = lines.slice(index + 1);
    const end = rest.findIndex((next) => next.startsWith('$ '));
    const shown = rest.slice(0, end < 0 ? rest.length : end).join('\n');
    return [{ location: `${block.page}:${block.line + index}`, text: line.slice(2).trim(), shown }];
  });
}
