/**
 * Every documented command must survive being pasted into an interactive zsh, the default shell of macOS. That shell passes a
 * `#` comment on as arguments, and rejects a command with a glob that matches no file.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { textFiles } from '../tidy/source-tree.ts';
import { blocksOf, commandsOf, type Block, type Page } from './manual.ts';

/** Matches the start of a command outside a shell block. */
const program = /^(?:\w+=\S+ )*(?:(?:bin\/)?jackdaw|npm|npx|node|curl|docker|docker-compose|helm|kubectl|kafka-[\w-]+\.sh) /;

/** Returns what zsh would misread in a command, or null if it is safe to paste. */
function hazardOf(command: string): 'comment' | 'glob' | null {
  const unquoted = command.replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|\$[?*#]/g, '_');
  if (/(?:^|\s)#/.test(unquoted)) return 'comment';
  return /[*?]|\[\S/.test(unquoted) ? 'glob' : null;
}

function commandsIn(block: Block): string[] {
  if (/^(?:bash|shell|zsh)$/.test(block.language)) return commandsIn({ ...block, language: 'sh' });
  if (block.language !== 'text' && block.language !== '') return commandsOf(block).map(({ text }) => text);
  // A plain block holds commands that the tests cannot run, or something else, such as a file or a program's output.
  const lines = block.text.split('\n').map((line) => line.trim());
  return lines.some((line) => program.test(line)) ? lines.filter((line) => program.test(line) || line.startsWith('#')) : [];
}

/** Returns the commands in a page's prose and tables. Brackets there mark the optional parts of a usage line. */
function inlineCommandsOf({ text }: Page): string[] {
  const spans = text.replaceAll(/^( *)```[\s\S]*?^\1```$/gm, '').matchAll(/`([^`]+)`/g);
  return [...spans].map(([, span = '']) => span.replaceAll(' [', ' ')).filter((span) => program.test(span));
}

test('comments and unquoted globs are recognized, and quoted ones are not', () => {
  assert.equal(hazardOf('npm pack   # in the clone'), 'comment');
  assert.equal(hazardOf('# in the clone'), 'comment');
  for (const glob of ['--topic orders-*', 'http://localhost/topics?limit=1', '--set brokers[0]=a', "'a' * 'b'"]) {
    assert.equal(hazardOf(`jackdaw ${glob}`), 'glob', glob);
  }
  assert.equal(hazardOf(String.raw`jackdaw '*' "a # b?" \* page.md#heading $?`), null);
});

test('no command in a Markdown file has a comment or an unquoted glob', () => {
  const markdown = textFiles.filter(({ path }) => path.endsWith('.md'));
  const commands = markdown.flatMap((page) =>
    [...blocksOf(page).flatMap(commandsIn), ...inlineCommandsOf(page)].map((text) => ({ page: page.path, text })),
  );
  for (const page of ['README.md', 'CONTRIBUTING.md', 'examples/README.md', 'docs/reference/commands.md']) {
    assert.ok(
      commands.some((command) => command.page === page),
      `found no command in ${page}`,
    );
  }
  assert.deepEqual(
    commands.filter(({ text }) => hazardOf(text) !== null),
    [],
  );
});

test('the examples in --help have no comment or unquoted glob', async () => {
  type Help = { readonly examples: ReadonlyMap<string, unknown>; examplesText(path: string): string };
  const help = (await import(new URL('../../../packages/cli/dist/src/examples.js', import.meta.url).href)) as Help;
  const lines = [...help.examples.keys()].flatMap((path) => help.examplesText(path).split('\n')).map((line) => line.trim());
  const pasted = lines.filter((line) => program.test(line) || line.startsWith('#'));
  assert.ok(pasted.length > 100);
  assert.deepEqual(
    pasted.filter((line) => hazardOf(line) !== null),
    [],
  );
});
