// Lists the project's files for the test runner. It does not use git, so that it also works in a source archive.
import { readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

/** The directories that .gitignore excludes. `data` and `tmp` are excluded at the top level only. */
const ignored = /^(\.git|data|tmp)$|(^|\/)(node_modules|dist|dist-test|__pycache__)$/;

/**
 * @param {string} prefix Empty, or a directory followed by a slash.
 * @returns {string[]} Paths relative to the root, with forward slashes, sorted.
 */
export function projectFiles(prefix = '') {
  return readdirSync(root + prefix, { withFileTypes: true })
    .flatMap((entry) => {
      const path = prefix + entry.name;
      if (!entry.isDirectory()) return [path];
      return ignored.test(path) ? [] : projectFiles(`${path}/`);
    })
    .toSorted();
}
