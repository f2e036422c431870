/** Tests that the SBOM lists what is shipped, and nothing that is used only for development. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { root } from '../docs/manual.ts';

interface Sbom {
  readonly components: readonly { readonly 'bom-ref': string; readonly name: string }[];
  readonly dependencies: readonly { readonly dependsOn: readonly string[] }[];
}

test('the SBOM lists Node.js, every package in the bundles and the runtime dependencies, but no development tool', () => {
  const sbom = JSON.parse(execFileSync(process.execPath, [`${root}scripts/sbom.mjs`], { encoding: 'utf8' })) as Sbom;
  const refs = new Set(sbom.components.map((component) => component['bom-ref']));
  const names = new Set(sbom.components.map(({ name }) => name));
  assert.ok(refs.has(`node@${process.versions.node}`));

  // esbuild starts each module of the bundle with a comment that has its path.
  const bundle = readFileSync(`${root}packages/cli/dist/jackdaw.cjs`, 'latin1');
  const bundled = Array.from(bundle.matchAll(/^\/\/ \S*node_modules\/((?:@[\w.-]+\/)?[\w.-]+)\/\S+$/gm), ([, name = '']) => name);
  assert.ok(bundled.includes('ajv'));
  const expected = [...bundled, 'preact', '@node-rs/crc32', '@node-rs/crc32-linux-x64-gnu'];
  assert.deepEqual(
    expected.filter((name) => !names.has(name)),
    [],
  );
  assert.deepEqual(
    ['typescript', 'esbuild', 'kafkajs'].filter((name) => names.has(name)),
    [],
  );
  assert.deepEqual(
    sbom.dependencies.flatMap(({ dependsOn }) => dependsOn).filter((ref) => !refs.has(ref)),
    [],
  );
});
