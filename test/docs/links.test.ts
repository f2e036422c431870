/** Checks the manual's links: every target file and heading exists, and every page is reachable. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
import { textFiles } from '../tidy/source-tree.ts';
import { pages, root, type Page } from './manual.ts';

interface Link {
  readonly from: string;
  /** The target's path, relative to the repository root. */
  readonly path: string;
  readonly heading: string;
}

function linksOf({ path: from, text }: Page): Link[] {
  const prose = text.replaceAll(/^( *)```[\s\S]*?^\1```$/gm, '');
  return [...prose.matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, target = '']) => {
    if (/^[a-z]+:/.test(target)) return [];
    const [file = '', heading = ''] = target.split('#');
    return [{ from, path: file === '' ? from : posix.join(posix.dirname(from), file), heading }];
  });
}

/** Returns the anchor that GitHub generates from a heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

function isBroken({ path, heading }: Link): boolean {
  const page = pages.find((one) => one.path === path);
  if (heading === '' || page === undefined) return !existsSync(root + path);
  return ![...page.text.matchAll(/^#+ (.*)$/gm)].some(([, title = '']) => anchorOf(title) === heading);
}

const links = pages.flatMap(linksOf);

test('every link points to an existing file and heading', () => {
  assert.deepEqual(
    links.filter(isBroken).map(({ from, path, heading }) => `${from} → ${path}#${heading}`),
    [],
  );
});

test('every page of the manual is in its index, and all other pages are linked', () => {
  const linked = new Set(links.filter(({ from, path }) => from !== path).map(({ path }) => path));
  const inIndex = new Set(links.filter(({ from }) => from === 'docs/README.md').map(({ path }) => path));
  const missing = pages.filter(({ path }) => {
    const isTopic = /^docs\/(start|build|operate|reference)\//.test(path);
    return path !== 'README.md' && !(isTopic ? inIndex : linked).has(path);
  });
  assert.deepEqual(
    missing.map(({ path }) => path),
    [],
  );
});

test('every page and heading that a message, a comment or the chart names exists', () => {
  const shipped = textFiles.filter(({ path }) => /^(packages\/[^/]+\/(src|pages)|deploy)\//.test(path));
  const mentions = shipped.flatMap(({ path: from, text: source }) => {
    // A long message is split into several string literals, or over the lines of a comment.
    const text = source.replaceAll(/['`] \+\s+['`]|\\(?=")|\n *(?:\*|\/\/)/g, '');
    const found = text.matchAll(/(?:"([A-Z][\w ]+)" in )?\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g);
    return [...found].map(([, title, path = '', anchor = '']) => ({ from, path, heading: anchorOf(title ?? anchor) }));
  });
  assert.ok(mentions.length > 50);
  assert.deepEqual(mentions.filter(isBroken), []);
});

test('every source path in the manual exists', () => {
  const references = pages
    .filter(({ path }) => path !== 'CHANGELOG.md')
    .flatMap(({ path, text }) => {
      const named = text.matchAll(/`((?:packages|test|bench|deploy|scripts|protos)\/[\w./-]+\.\w+)`/g);
      return [...named].map(([, place = '']) => ({ path, place }));
    });
  assert.ok(references.length > 20);
  assert.deepEqual(
    references.filter(({ place }) => !existsSync(root + place)).map(({ path, place }) => `${path}: ${place}`),
    [],
  );
});
