/**
 * Loads modules that a package does not export, so that their hot paths can be benchmarked.
 *
 * The compiled file is imported by path, and the caller supplies its type: `await internal<typeof
 * FrameReaderModule>('broker/core/net/frame-reader')`.
 */

/** This file is compiled to dist/bench/micro, three levels below the repository root. */
const packages = new URL('../../../packages/', import.meta.url);

/** Imports the compiled form of `packages/<package>/src/<path>.ts`, given as `<package>/<path>`. */
export async function internal<Module>(modulePath: string): Promise<Module> {
  const slash = modulePath.indexOf('/');
  const url = new URL(`${modulePath.slice(0, slash)}/dist/src/${modulePath.slice(slash + 1)}.js`, packages);
  return (await import(url.href)) as Module;
}
