/**
 * The shared implementation of `config get|set|unset NAME …` for topics, groups and brokers.
 */
import { alterConfigs, describeConfigs, type Cluster, type ConfigChange } from '@jackdaw/client';
import type { Context } from './command.ts';
import { UsageError, type ExitCode } from './failure.ts';
import { parseConfigs, readableValue } from './input/config-values.ts';
import { confirmConfigChange } from './input/confirm-configs.ts';
import { nearestName } from './input/suggest.ts';
import { printOutcomes } from './outcomes.ts';
import { kafkaAlteredLine, kafkaConfigLines } from './output/kafka-configs.ts';

const actions = ['get', 'set', 'unset'] as const;

export interface ConfigTarget {
  readonly type: 'topic' | 'group' | 'broker';
  /** The resource's name. For a broker, an empty name means the defaults of all brokers. */
  readonly name: string;
  /** Rejects if the resource does not exist. */
  readonly expect: (cluster: Cluster) => Promise<unknown>;
}

export interface ConfigArguments {
  readonly action: string;
  /** Config keys, or key=value pairs for `set`. */
  readonly entries: readonly string[];
  readonly withDefaults: boolean;
}

export async function runConfigCommand(
  context: Context,
  resource: ConfigTarget,
  args: ConfigArguments,
): Promise<ExitCode | void> {
  const { entries, withDefaults } = args;
  const action = actions.find((candidate) => candidate === args.action);
  if (action === undefined) {
    const nearest = nearestName(args.action, actions);
    throw new UsageError(
      `unknown action "${args.action}"`,
      nearest === undefined ? 'one of get, set, unset' : `did you mean ${nearest}?`,
    );
  }
  if (action === 'get') return getConfigs(context, resource, { keys: entries, withDefaults });
  if (entries.length === 0)
    throw new UsageError(`no config specified: ${action} requires ${action === 'set' ? 'key=value' : 'keys'}`);
  const changes: ConfigChange[] =
    action === 'set'
      ? [...parseConfigs(entries, 'set')].map(([key, value]) => ({ key, operation: 'set', value }))
      : entries.map((key) => ({ key, operation: 'delete', value: null }));
  const { type, name } = resource;
  const cluster = await context.connect();
  await resource.expect(cluster);
  await confirmConfigChange(context, cluster, { type, name }, changes);
  const outcome = await alterConfigs(cluster, { type, name }, changes);
  return printOutcomes(context.out, [name === '' ? { ...outcome, name: 'default' } : outcome], {
    done: 'altered',
    kafkaDone: () => kafkaAlteredLine(type, name),
    kafkaFailed: (_name, message) => `Error while executing config command with args : ${message}`,
  });
}

async function getConfigs(
  context: Context,
  { type, name, expect }: ConfigTarget,
  show: { keys: readonly string[]; withDefaults: boolean },
): Promise<ExitCode | void> {
  const keys = show.keys.length > 0 ? { keys: show.keys } : {};
  const cluster = await context.connect();
  await expect(cluster);
  const [described] = await describeConfigs(cluster, [{ type, name }], {
    withSynonyms: true,
    ...keys,
  });
  if (described?.error !== undefined) throw described.error;
  const entries = (described?.entries ?? []).filter((entry) => show.withDefaults || show.keys.length > 0 || !entry.isDefault);
  await context.out.listing({
    rows: entries,
    columns: [
      { header: 'KEY', value: (entry) => entry.name },
      { header: 'VALUE', value: (entry) => (entry.isSensitive ? '(secret)' : entry.value) },
      { header: 'SOURCE', value: (entry) => entry.source },
      { header: 'READABLE', value: (entry) => readableValue(entry.name, entry.value) },
      { header: 'READ ONLY', value: (entry) => entry.isReadOnly, wide: true },
      {
        header: 'SYNONYMS',
        value: (entry) => entry.synonyms.map((one) => `${one.source}:${one.name}=${one.value ?? 'null'}`).join(' '),
        wide: true,
      },
    ],
    name: (entry) => entry.name,
    kafka: () => kafkaConfigLines({ type, name }, entries, show.withDefaults),
    whenEmpty:
      name === '' ? 'no cluster-wide defaults are set' : `this ${type} has no config overrides; use --all to show the defaults`,
  });
}
