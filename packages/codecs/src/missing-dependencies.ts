/**
 * Checks the two dependencies that are loaded lazily and are not part of the bundle. Without this check, an incomplete
 * installation would show only as rejected zstd batches and a slow broker.
 */
import { createRequire } from 'node:module';
import { installNodeRsCrc32c } from './native-crc32c.ts';

const remedy = 'Reinstall Jackdaw with its dependencies, including the optional ones.';

/** Returns a warning for each dependency that cannot be loaded, with the consequence and the remedy. */
export function missingDependencies(): string[] {
  const problems: string[] = [];
  if (!isInstalled('@bokuweb/zstd-wasm')) {
    problems.push(`The package @bokuweb/zstd-wasm is missing, so zstd-compressed records may be rejected. ${remedy}`);
  }
  if (!installNodeRsCrc32c()) {
    problems.push(
      `The package @node-rs/crc32 is missing or has no binary for ${process.platform}-${process.arch}, ` +
        `so checksums take about 15 times as long. ${remedy}`,
    );
  }
  return problems;
}

function isInstalled(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name);
    return true;
  } catch {
    return false;
  }
}
