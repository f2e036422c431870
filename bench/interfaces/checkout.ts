/**
 * Copies the files that a built checkout ships into a temporary directory. In a clone, every start of the `jackdaw` command
 * checks the sources for changes, which an installed package does not pay for.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory } from '@jackdaw/harness';
import { jackdawBaseline, programOf } from '../cluster/jackdaw.ts';

export interface Checkout {
  /** The heading of the checkout's columns. */
  readonly title: string;
  /** The directory of the copy. */
  readonly directory: string;
}

/** The title defaults to the checkout's version. */
export async function installCheckout(clone: string, title?: string): Promise<Checkout> {
  await jackdawBaseline(clone, []).install();
  // This rebuilds the bundles if the sources have changed.
  execFileSync(process.execPath, [programOf(clone), 'version'], { stdio: ['ignore', 'ignore', 'inherit'] });
  const { version, files } = JSON.parse(readFileSync(join(clone, 'package.json'), 'utf8')) as {
    version: string;
    files: string[];
  };
  const directory = makeDirectory('bench');
  for (const file of globSync(['package.json', ...files], { cwd: clone })) {
    cpSync(join(clone, file), join(directory, file), { recursive: true });
  }
  symlinkSync(join(clone, 'node_modules'), join(directory, 'node_modules'));
  return { title: title ?? version, directory };
}
