/**
 * `jackdaw topic copy`: copies a topic's committed records, or those that match a filter, to a topic in the same or another
 * cluster. Running the same command again continues the copy.
 */
import { CopyError, copyTopic } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { filterOptions, selectionOptions } from '../../consume/filter-options.ts';
import { copyEvents, explainCopyError } from '../../copy/copy-output.ts';
import { SchemaMapping } from '../../copy/schema-mapping.ts';
import { SliceFilter } from '../../copy/slice-filter.ts';
import { targetOptions, withTargetContext } from '../../copy/target-context.ts';
import { exitCodes } from '../../failure.ts';
import { parseConfigs } from '../../input/config-values.ts';
import { flag, repeated } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { registryOption } from '../../schema/registry-client.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('source', { type: 'string', demandOption: true, describe: 'The topic to read' })
      .positional('target', { type: 'string', demandOption: true, describe: 'The topic to write; it is created if necessary' })
      .options(filterOptions)
      .options(selectionOptions)
      .option('partition', { ...repeated('Copy only this partition'), alias: 'p' })
      .option('config', { ...repeated("Config of the new target, key=value; overrides the source's"), alias: 'c' })
      .option('append', flag('Start a new copy although the target has records'))
      .option('schema-registry', registryOption)
      .option('any-schema', flag("Also decode and map schemas that are not registered under the source's subjects"))
      .options(targetOptions),
  run: async (args, context) => {
    const { out } = context;
    const configs = parseConfigs(args.config ?? [], '--config');
    const partitions = args.partition?.flatMap((list) => list.split(',')).map((text) => parseInteger(text, '--partition'));
    const filter = await SliceFilter.of(args, context);
    return withTargetContext(args, context, async (targetContext) => {
      const source = { context, topic: args.source, cluster: await context.connect({ withCodecs: true }) };
      const target = { context: targetContext, topic: args.target, cluster: await targetContext.connect() };
      const schemas = SchemaMapping.of(args, source, target);
      const report = await copyTopic({
        source,
        target,
        partitions: partitions ?? null,
        filter,
        findSchema: schemas?.find ?? null,
        configs,
        isAppending: args.append,
        signal: context.signal,
        events: copyEvents(out, args.target),
      }).catch((error: unknown) => {
        throw error instanceof CopyError ? explainCopyError(error, args.target) : error;
      });
      const { name: group, records, isComplete } = report;
      filter?.reportTotals();
      await out.sheet({
        data: { source: args.source, target: args.target, records, isComplete, group },
        name: args.target,
        lines: () => [`copied ${records} record(s) from ${args.source} to ${args.target}`],
      });
      if (isComplete) return report.hasGaps || filter?.isIncomplete === true ? exitCodes.partial : exitCodes.done;
      out.warn('the copy is not complete; run the same command again to continue it');
      return exitCodes.interrupted;
    });
  },
});
