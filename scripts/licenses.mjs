// The licenses of the packages whose code is in the one file of the command line: they ask to go wherever the code goes.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * `inputs`: paths of bundled files. Packages in alphabetical order, each with its license text where it has one. LevelDB and
 * snappy are in the binaries of classic-level.
 * @param {string[]} inputs
 */
export function licensesOf(inputs) {
  const directories = new Set(
    inputs.flatMap((path) => /^(?:.*[/\\])?node_modules[/\\](?:@[^/\\]+[/\\])?[^/\\]+/.exec(path)?.[0] ?? []),
  );
  const texts = [...directories].map((directory) => {
    const { name, version, license } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    const files = readdirSync(directory).filter((one) => /^licen[cs]e/i.test(one));
    const more = name === 'classic-level' ? ['deps/leveldb/leveldb-1.20/LICENSE', 'deps/snappy/snappy/COPYING'] : [];
    const texts = [...files.slice(0, 1), ...more].map((file) => readFileSync(join(directory, file), 'utf8').trim());
    return `${name} ${version}\n\n${texts.length === 0 ? `License: ${license}` : texts.join('\n\n')}\n`;
  });
  return ['This file holds code of the following packages.\n', ...texts.toSorted()].join(`\n${'-'.repeat(80)}\n\n`);
}
