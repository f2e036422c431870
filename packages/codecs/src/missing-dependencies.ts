/**
 * Checks the native dependency, which is not part of the bundle. Without this check, an incomplete installation would show only
 * as a slow broker.
 */
import { installNodeRsCrc32c } from './native-crc32c.ts';

/** Returns a warning for each dependency that cannot be loaded, with the consequence and the remedy. */
export function missingDependencies(): string[] {
  if (installNodeRsCrc32c()) return [];
  return [
    `The package @node-rs/crc32 is missing or has no binary for ${process.platform}-${process.arch}, ` +
      'so checksums take about 15 times as long. Reinstall Jackdaw with its dependencies, including the optional ones.',
  ];
}
