/** Checks the manual's links: every target file and heading exists, and every page is reachable. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { test } from 'node:test';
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

/** Returns the anchors that GitHub generates from the page's headings. */
function anchorsOf({ text }: Page): string[] {
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

const links = pages.flatMap(linksOf);

test('every link points to an existing file and heading', () => {
  const broken = links.filter(({ path, heading }) => {
    const page = pages.find((one) => one.path === path);
    return !existsSync(root + path) || (heading !== '' && page !== undefined && !anchorsOf(page).includes(heading));
  });
  assert.deepEqual(
    broken.map(({ from, path, heading }) => `${from} → ${path}#${heading}`),
    [],
  );
});

test('every page in docs/ is in the README table, and all other pages are linked', () => {
  const linked = new Set(links.filter(({ from, path }) => from !== path).map(({ path }) => path));
  const inTable = new Set(links.filter(({ from }) => from === 'README.md').map(({ path }) => path));
  const missing = pages.filter(({ path }) => {
    const isTopic = /^docs\/[^/]+\.md$/.test(path) && path !== 'docs/internals/style.md';
    return path !== 'README.md' && !(isTopic ? inTable : linked).has(path);
  });
  assert.deepEqual(
    missing.map(({ path }) => path),
    [],
  );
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
