/**
 * Tests the console's bundle: it is small and self-contained, and it uses every source file. The last check replaces the
 * unused-code checks that test/tidy runs on other packages.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const built = `${root}packages/console/dist/pages/`;
const kibibyte = 1024;
const largestBrotli = 69 * kibibyte;
const largestGzip = 80 * kibibyte;
const largestOnDemandGzip = 21 * kibibyte;

/** The files that the script imports only when it needs them. All others are loaded before the first page is shown. */
const onDemand = Array.from(readFileSync(`${built}app.js`, 'utf8').matchAll(/import\("\.\/([^"]+)"\)/g), ([, name]) => name);

function sizeOf(ending: string, isOnDemand = false): number {
  const files = readdirSync(built).filter(
    (name) => name.endsWith(ending) && onDemand.includes(name.slice(0, -ending.length)) === isOnDemand,
  );
  return files.reduce((sum, name) => sum + readFileSync(built + name).length, 0);
}

test('the files that every page needs are within their size limits', () => {
  assert.ok(sizeOf('.br') < largestBrotli, `${sizeOf('.br')} bytes with Brotli`);
  assert.ok(sizeOf('.gz') < largestGzip, `${sizeOf('.gz')} bytes with gzip`);
});

test('the chart library is the only file that is loaded on demand, and is within its size limit', () => {
  assert.equal(onDemand.length, 1);
  assert.ok(sizeOf('.gz', true) < largestOnDemandGzip, `${sizeOf('.gz', true)} bytes with gzip`);
});

test('compressed files decompress to the original contents', () => {
  for (const name of readdirSync(built).filter((file) => !/\.(br|gz)$/.test(file))) {
    const plain = readFileSync(built + name);
    assert.deepEqual(brotliDecompressSync(readFileSync(`${built}${name}.br`)), plain, name);
    assert.deepEqual(gunzipSync(readFileSync(`${built}${name}.gz`)), plain, name);
  }
});

test('every source file is part of the bundle', () => {
  const inputs = new Set(JSON.parse(readFileSync(`${root}packages/console/dist/pages-inputs.json`, 'utf8')) as string[]);
  const sources = readdirSync(`${root}packages/console/pages`, { recursive: true, encoding: 'utf8' })
    .map((name) => `packages/console/pages/${name.replaceAll('\\', '/')}`)
    .filter((name) => /\.(tsx?|css)$/.test(name));
  assert.ok(sources.length > 30);
  assert.deepEqual(
    sources.filter((name) => !inputs.has(name)),
    [],
  );
});

test('the pages have no external references and no inline scripts or styles', () => {
  const html = readFileSync(`${built}index.html`, 'utf8');
  assert.doesNotMatch(html, /https?:|style=|<style|<script(?![^>]*src=)| on\w+=/);
  assert.doesNotMatch(readFileSync(`${built}style.css`, 'utf8'), /https?:|@import/);
});
