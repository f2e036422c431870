/** Loads the tables and test helpers of this build that its packages do not export. */
import { fileURLToPath } from 'node:url';

const rootUrl = new URL('../../../', import.meta.url);
export const root = fileURLToPath(rootUrl);

export async function load<Module>(packageName: string, path: string): Promise<Module> {
  return (await import(new URL(`packages/${packageName}/dist/${path}.js`, rootUrl).href)) as Module;
}

type Entries = readonly { readonly usage: string }[];
const manifest = await load<{ groups: { name: string; commands: Entries }[]; singles: Entries }>('cli', 'src/manifest');
const namesOf = (entries: Entries): string[] => entries.map(({ usage }) => usage.replace(/ .*/, ''));
const { scripts } = await load<{ scripts: Map<string, unknown> }>('cli', 'src/scripts/script-table');

/** Every command, such as `topic create` or `scripts run kafka-topics`. */
export const commands: readonly string[] = [
  ...manifest.groups.flatMap((group) => namesOf(group.commands).map((name) => `${group.name} ${name}`)),
  ...namesOf(manifest.singles),
  ...Array.from(scripts.keys(), (name) => `scripts run ${name}`),
];

export const { outputFormats } = await load<{ outputFormats: readonly string[] }>('cli', 'src/output/output');
