/**
 * `jackdaw cluster features [upgrade]`: lists the finalized feature levels, or raises them to complete a rolling upgrade.
 */
import { errorMessageOf } from '@jackdaw/base';
import { describeFeatures, updateFeatures, type Cluster, type FeatureDescription } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { flag, repeated } from '../../input/options.ts';
import { metadataVersionName } from '../../metadata-versions.ts';
import { describeMinIsrUpgrade, unsetMinIsrLevel } from '../../min-isr-upgrade.ts';
import { keepShareIsolation } from '../../share-isolation-upgrade.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('action', { type: 'string', describe: 'upgrade: raise the levels to the highest that all brokers support' })
      .option('feature', repeated('With upgrade: only this feature, as NAME or NAME=LEVEL'))
      .option('dry-run', flag('With upgrade: validate without applying')),
  run: async (args, context) => {
    if (args.action === undefined) return await list(context);
    if (args.action !== 'upgrade') throw new UsageError(`unknown action "${args.action}"`, 'the only action is upgrade');
    await upgrade(context, args.feature ?? [], args['dry-run']);
  },
});

async function list(context: Context): Promise<void> {
  const { epoch, features } = await describeFeatures(await context.connect({ acceptsOldCluster: true }));
  await context.out.listing({
    rows: features,
    columns: [
      { header: 'FEATURE', value: ({ name }) => name },
      { header: 'LEVEL', align: 'right', value: ({ level }) => level, tone: (row) => (isBehind(row) ? 'warn' : 'good') },
      { header: 'SUPPORTED', align: 'right', value: ({ minSupported, maxSupported }) => `${minSupported}-${maxSupported}` },
      { header: 'MEANS', value: meaning },
    ],
    name: ({ name }) => name,
    kafka: () => features.map((feature) => kafkaLine(feature, epoch)),
  });
  if (features.some(isBehind)) context.out.note('all brokers support higher levels: run `jackdaw cluster features upgrade`');
}

async function upgrade(context: Context, requested: readonly string[], isDryRun: boolean): Promise<void> {
  const cluster = await context.connect({ acceptsOldCluster: true });
  const { features } = await describeFeatures(cluster);
  const chosen =
    requested.length === 0 ? features.filter(isBehind).map(atNewest) : requested.map((text) => parseLevel(text, features));
  const old = [...new Set(features.flatMap(({ heldBackBy }) => heldBackBy))];
  if (chosen.length === 0 && old.length > 0) {
    const who = old.length === 1 ? `broker ${old[0]} runs` : `brokers ${old.join(', ')} run`;
    throw new CommandError('OLD_RELEASE', `${who} an older release, so no feature level can be raised yet`, {
      hint: 'upgrade every broker first; see `jackdaw broker list`',
    });
  }
  if (chosen.length === 0) return context.out.note('every feature is at the highest level that all brokers support');
  const effects = raisesTo(unsetMinIsrLevel, features, chosen) ? await prepareLevel8(cluster, isDryRun) : [];
  await updateFeatures(cluster, chosen, { validateOnly: isDryRun });
  const levels = chosen.map(({ name, level }) => `${name} ${level}`).join(', ');
  context.out.note(isDryRun ? `can be raised: ${levels}` : `raised: ${levels}`);
  for (const effect of effects) context.out.note(effect);
}

function raisesTo(
  level: number,
  features: readonly FeatureDescription[],
  chosen: readonly { name: string; level: number }[],
): boolean {
  const [before, after] = [features, chosen].map((levels) => levels.find(({ name }) => name === 'jackdaw.version')?.level ?? 0);
  return (before ?? 0) < level && (after ?? 0) >= level;
}

/** Returns the changes to configs that level 8 brings. A user who may raise levels need not be allowed to read configs. */
async function prepareLevel8(cluster: Cluster, isDryRun: boolean): Promise<string[]> {
  const effects = await describeMinIsrUpgrade(cluster).catch((error: unknown) => [
    `a cluster-wide min.insync.replicas=1 becomes unset; whether this cluster has one is unknown: ${errorMessageOf(error)}`,
  ]);
  const shareEffects = await keepShareIsolation(cluster, { validateOnly: isDryRun });
  return [...effects, ...shareEffects].map((effect) => `at level ${unsetMinIsrLevel}, ${effect}`);
}

function isBehind({ level, maxSupported }: FeatureDescription): boolean {
  return level < maxSupported;
}

function atNewest({ name, maxSupported }: FeatureDescription): { name: string; level: number } {
  return { name, level: maxSupported };
}

function parseLevel(text: string, features: readonly FeatureDescription[]): { name: string; level: number } {
  const [name = '', level] = text.split('=');
  const feature = features.find((one) => one.name === name);
  if (feature === undefined) {
    throw new UsageError(`unknown feature "${name}"`, `the features are ${features.map((one) => one.name).join(', ')}`);
  }
  if (level === undefined) return atNewest(feature);
  if (!/^\d{1,4}$/.test(level))
    throw new UsageError(
      `--feature: "${level}" is not a valid feature level`,
      `use a number, such as ${name}=${feature.maxSupported}`,
    );
  return { name, level: Number(level) };
}

function meaning({ name, level }: FeatureDescription): string {
  return name === 'metadata.version' ? `Kafka ${metadataVersionName(level)}` : '';
}

/** Formats a feature like `kafka-features describe`. */
function kafkaLine({ name, level, minSupported, maxSupported }: FeatureDescription, epoch: number): string {
  const text = (value: number): string => (name === 'metadata.version' ? metadataVersionName(value) : String(value));
  const columns: readonly (readonly [text: string, width: number])[] = [
    [`Feature: ${name}`, 51],
    [`SupportedMinVersion: ${text(minSupported)}`, 38],
    [`SupportedMaxVersion: ${text(maxSupported)}`, 38],
    [`FinalizedVersionLevel: ${text(level)}`, 40],
    [`Epoch: ${epoch}`, 0],
  ];
  return columns.map(([column, width]) => column.padEnd(width)).join('');
}
