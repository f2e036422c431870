/** Installs the programs of the recipes into the cache, without installing any system package or service. */
import { createHash } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from '../clients/matrix/cache.ts';
import { findPython } from '../clients/matrix/clients/python.ts';
import { install } from '../clients/matrix/run-program.ts';

/** Unpacks the system's Debian packages into a directory, and returns it. The versions are those of the distribution. */
export function unpackDebian(packages: readonly [string, ...string[]]): Promise<string> {
  return cached(`debian/${cacheKey(packages)}`, async (directory) => {
    const download = (): Promise<unknown> => install(packages[0], ['apt-get', 'download', ...packages], directory);
    // A new machine has no package lists, or lists that name versions which the mirror has since dropped.
    await download().catch(() => install(packages[0], ['apt-get', 'update', '-qq']).then(download));
    for (const file of readdirSync(directory)) {
      await install(file, ['dpkg-deb', '--extract', file, '.'], directory);
      rmSync(join(directory, file));
    }
  });
}

/** Installs Python packages, and returns the shell words that run Python with them. pyiceberg has no wheels for Python 3.15. */
export async function installPython(packages: readonly [string, ...string[]]): Promise<string> {
  const { python, series } = await findPython(['3.14']);
  const installed = await cached(`python/${cacheKey([series, ...packages])}`, (directory) =>
    install(packages[0], [python, '-m', 'pip', 'install', '--quiet', '--target', directory, ...packages]),
  );
  return `PYTHONPATH='${installed}' '${python}'`;
}

/** Runs the page's commands that fill the directory `plugins`, and returns that directory. They run again when they change. */
export async function installPlugin(commands: readonly string[], files: Readonly<Record<string, string>> = {}): Promise<string> {
  const installed = await cached(`connect-plugins/${cacheKey([...commands, ...Object.values(files)])}`, async (directory) => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
    for (const command of commands) await install('the plugin', ['bash', '-c', command], directory);
  });
  return join(installed, 'plugins');
}

function cacheKey(texts: readonly string[]): string {
  return createHash('sha256').update(texts.join('\n')).digest('hex').slice(0, 10);
}
