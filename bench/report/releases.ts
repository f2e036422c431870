/** The releases whose results may be published. */
import { readFileSync } from 'node:fs';

export function readProjectFile(path: string): string {
  return readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
}

/** The release that this checkout is, or is going to be. */
export const currentRelease: string = (JSON.parse(readProjectFile('package.json')) as { version: string }).version;

/** Returns the releases before the previous one. Their results no longer describe the product. */
export function outdatedReleases(): string[] {
  const newestFirst = [...readProjectFile('CHANGELOG.md').matchAll(/^## (\d\S+)/gm)].map(([, release = '']) => release);
  return newestFirst.slice(newestFirst.indexOf(currentRelease) + 2);
}
