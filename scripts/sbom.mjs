// Prints the CycloneDX SBOM of the Debian package and the container image: the bundled npm packages, the runtime dependencies,
// and the Node.js that runs this script. Requires a built tree.
//
// `npm sbom --omit dev` is not enough, because it also omits shipped packages that a development tool happens to depend on. So
// npm describes the whole lockfile, and this script selects from that.
import { execSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packagesIn } from './licenses.mjs';

/**
 * @typedef {{ 'bom-ref': string, name: string } & Record<string, unknown>} Component
 * @typedef {{ ref: string, dependsOn: string[] }} Dependency
 * @typedef {{ metadata: { component: Component }, components: Component[], dependencies: Dependency[] }} Sbom
 */

const root = fileURLToPath(new URL('..', import.meta.url));
/** @type {{ name: string, dependencies: Record<string, string> }} */
const manifest = JSON.parse(readFileSync(`${root}package.json`, 'utf8'));
/** @type {Sbom} */
const sbom = JSON.parse(
  execSync('npm sbom --sbom-format cyclonedx --sbom-type application --package-lock-only --include dev', {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: 2 ** 26,
  }),
);
const dependsOn = new Map(sbom.dependencies.map((dependency) => [dependency.ref, dependency.dependsOn]));
const components = new Map(sbom.components.map((component) => [component['bom-ref'], component]));

const bundled = packagesIn(readFileSync(`${root}packages/cli/dist/licenses.txt`, 'utf8'));
// The root manifest pins exact versions. Iterating over a set also visits the entries that are added on the way.
const installed = new Set(Object.entries(manifest.dependencies).map(([name, version]) => `${name}@${version}`));
for (const ref of installed) for (const dependency of dependsOn.get(ref) ?? []) installed.add(dependency);
const shipped = new Set([...bundled, ...installed].toSorted());

/** @param {string} ref */
function shippedComponent(ref) {
  const component = components.get(ref);
  if (component === undefined) throw new Error(`${ref} is shipped, but is not in package-lock.json; run npm ci`);
  return component;
}

const nodeVersion = process.versions.node;
const node = {
  'bom-ref': `node@${nodeVersion}`,
  type: 'application',
  name: 'node',
  version: nodeVersion,
  purl: `pkg:generic/node@${nodeVersion}`,
  cpe: `cpe:2.3:a:nodejs:node.js:${nodeVersion}:*:*:*:*:*:*:*`,
  licenses: [{ license: { id: 'MIT' } }],
  externalReferences: [{ type: 'website', url: 'https://nodejs.org' }],
  properties: Object.entries(process.versions).map(([name, value]) => ({ name: `node:versions:${name}`, value })),
};

// npm names the root component after its directory.
sbom.metadata.component.name = manifest.name;
sbom.components = [node, ...Array.from(shipped, shippedComponent)];
sbom.dependencies = [
  { ref: sbom.metadata.component['bom-ref'], dependsOn: [node['bom-ref'], ...shipped] },
  { ref: node['bom-ref'], dependsOn: [] },
  ...Array.from(shipped, (ref) => ({ ref, dependsOn: (dependsOn.get(ref) ?? []).filter((one) => shipped.has(one)) })),
];
process.stdout.write(`${JSON.stringify(sbom, null, 2)}\n`);
