/**
 * `jackdaw client subscribe [NAME]`: creates or replaces a client metrics subscription. By default it requests the metrics that
 * `client list` shows, from all clients.
 */
import { alterConfigs, summaryMetricPrefixes } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { duration, namesFrom, repeated } from '../../input/options.ts';
import { formatDuration } from '../../input/quantities.ts';
import { printOutcomes } from '../../outcomes.ts';

const defaultIntervalMs = 30_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', default: 'jackdaw', describe: 'Name of the subscription' })
      .option('metrics', repeated("Prefixes of metric names, or '*' for all. Default: latency, retries and errors"))
      .option('interval', duration('interval', 'How often clients push their metrics. Default: 30s'))
      .option('match', repeated('Only clients that match selector=pattern, such as client_id=billing-.*')),
  run: async ({ name, metrics, interval = defaultIntervalMs, match = [] }, context) => {
    const prefixes = metrics === undefined ? summaryMetricPrefixes : namesFrom(metrics, undefined);
    const wildcard = prefixes.find((prefix) => prefix !== '*' && prefix.includes('*'));
    if (wildcard !== undefined) {
      throw new UsageError(
        `--metrics: "${wildcard}" would match no metric`,
        'give a prefix without *, such as org.apache.kafka.producer.',
      );
    }
    const configs = { metrics: prefixes.join(','), 'interval.ms': String(interval), match: match.join(',') };
    const changes = Object.entries(configs).map(([key, value]) => ({ key, value, operation: 'set' as const }));
    const outcome = await alterConfigs(await context.connect(), { type: 'client-metrics', name }, changes);
    const exitCode = await printOutcomes(context.out, [outcome], { done: 'subscribed' });
    if (outcome.error === undefined && prefixes.length > 0) {
      const restart = "restart those that connected before the cluster's first subscription";
      context.out.note(`clients will push metrics every ${formatDuration(interval)}; ${restart}`);
    }
    return exitCode;
  },
});
