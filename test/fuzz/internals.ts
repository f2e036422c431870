/**
 * Loads modules that a package does not export but that parse untrusted input, so that they can be fuzzed.
 *
 * This directory is outside all packages and cannot import their sources. The compiled file is therefore imported by path, and
 * the caller supplies its type: `await internal<typeof FrameReader>('broker/core/net/frame-reader')`.
 */

/** This file is compiled to dist/test/fuzz, three levels below the repository root. */
const packages = new URL('../../../packages/', import.meta.url);

/** Imports the compiled form of `packages/<package>/src/<path>.ts`, given as `<package>/<path>`. */
export async function internal<Module>(modulePath: string): Promise<Module> {
  const slash = modulePath.indexOf('/');
  const url = new URL(`${modulePath.slice(0, slash)}/dist/src/${modulePath.slice(slash + 1)}.js`, packages);
  return (await import(url.href)) as Module;
}
