// Extracts the examples from docs/build/testing.md into one folder per section: examples.mjs DIRECTORY. An example is a code
// block that starts with its file name in a comment.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const [directory] = process.argv.slice(2);
if (directory === undefined) throw new Error('usage: examples.mjs DIRECTORY');
const guide = readFileSync(new URL('../../docs/build/testing.md', import.meta.url), 'utf8');
for (const section of guide.split(/^## /m).slice(1)) {
  const folder = section.slice(0, section.indexOf('\n')).replace(':', '-').toLowerCase();
  for (const [, code = '', file = ''] of section.matchAll(/^```[jt]s\n(\/\/ (\S+)\n.*?)^```$/gms)) {
    mkdirSync(join(directory, folder), { recursive: true });
    writeFileSync(join(directory, folder, file), code);
  }
}
