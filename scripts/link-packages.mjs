// Adds any missing workspace links to node_modules, as `npm install` would, so that builds and tests still work after pulling a
// commit that adds a package.
import { existsSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const packages = fileURLToPath(new URL('../packages', import.meta.url));
const links = fileURLToPath(new URL('../node_modules/@jackdaw', import.meta.url));

export function linkPackages() {
  if (!existsSync(links)) return;
  for (const name of readdirSync(packages)) {
    const link = join(links, name);
    if (existsSync(link) || !existsSync(join(packages, name, 'package.json'))) continue;
    const target = process.platform === 'win32' ? join(packages, name) : join('..', '..', 'packages', name);
    symlinkSync(target, link, 'junction');
  }
}
