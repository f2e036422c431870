/**
 * `jackdaw client subscriptions`: lists the client metrics subscriptions.
 */
import { listMetricsSubscriptions, summaryMetricPrefixes } from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { formatDuration } from '../../input/quantities.ts';

export const command = defineCommand({
  build: (yargs) => yargs,
  run: async (_args, context) => {
    const isAbbreviated = (metrics: readonly string[]): boolean =>
      context.out.format === 'table' && metrics.join() === summaryMetricPrefixes.join();
    await context.out.listing({
      rows: await listMetricsSubscriptions(await context.connect()),
      columns: [
        { header: 'NAME', value: (row) => row.name },
        { header: 'INTERVAL', align: 'right', value: (row) => formatDuration(row.intervalMs) },
        { header: 'MATCH', value: (row) => row.match.join(',') || 'all clients' },
        {
          header: 'METRICS',
          value: ({ metrics }) => (isAbbreviated(metrics) ? 'latency, retries and errors' : metrics.join(',')),
        },
      ],
      name: (row) => row.name,
      whenEmpty: 'no subscriptions; create one with `jackdaw client subscribe`',
    });
  },
});
