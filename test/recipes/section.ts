/** Hands out the code blocks and commands of one section of the recipes page, in the page's order. */
import assert from 'node:assert/strict';
import { blocksOf, commandsOf, pages } from '../docs/manual.ts';

const path = 'docs/build/recipes.md';

/** A code block, or one command of an `sh` block. */
interface Item {
  readonly language: string;
  readonly text: string;
}

const parts = (pages.find((page) => page.path === path) ?? assert.fail(`${path} is missing`)).text.split(/^## /m).slice(1);
const textByHeading = new Map(parts.map((text) => [text.slice(0, text.indexOf('\n')), text]));

export const headings: readonly string[] = [...textByHeading.keys()];

export class Section {
  readonly #heading: string;
  readonly #items: Item[];

  constructor(heading: string) {
    const text = textByHeading.get(heading) ?? assert.fail(`${path} has no section "${heading}"`);
    this.#heading = heading;
    this.#items = blocksOf({ path, text }).flatMap((block): Item[] =>
      block.language === 'sh' ? commandsOf(block).map((command) => ({ language: 'sh', text: command.text })) : [block],
    );
  }

  /** Returns the next block, which must be in this language. */
  block(language: string): string {
    const item = this.#items.shift();
    assert.ok(item?.language === language, `"${this.#heading}": expected a block in ${language}, but found: ${item?.text}`);
    return item.text;
  }

  /** Returns the next command, which must contain this text. */
  command(expected: string): string {
    const text = this.block('sh');
    assert.ok(text.includes(expected), `"${this.#heading}": expected a command with "${expected}", but found: ${text}`);
    return text;
  }

  /** Fails if the section shows something that the test has not used. */
  expectEnd(): void {
    assert.deepEqual(this.#items, [], `"${this.#heading}" has blocks or commands that the test does not run`);
  }
}
