// Collects the licenses of the bundled third-party packages, which must be distributed with their code.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const separator = `\n${'-'.repeat(80)}\n\n`;

/**
 * Returns the license texts of the packages that contain the bundled files `inputs`, in alphabetical order. LevelDB and snappy
 * are included because they are linked into classic-level's binaries.
 * @param {string[]} inputs
 */
export function licensesOf(inputs, { hasProtoFiles = true } = {}) {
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
  const protoFiles = hasProtoFiles ? [readFileSync(new URL('../packages/schemas/NOTICE', import.meta.url), 'utf8')] : [];
  return ['This file holds code of the following packages.\n', ...texts.toSorted(), ...protoFiles].join(separator);
}

/**
 * Returns the packages in the output of {@link licensesOf}, as `name@version`.
 * @param {string} licenses
 */
export function packagesIn(licenses) {
  return licenses.split(separator).flatMap((section) => /^(\S+) (\d\S*)\n\n/.exec(section)?.slice(1).join('@') ?? []);
}
