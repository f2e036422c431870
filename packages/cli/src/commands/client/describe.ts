/**
 * `jackdaw client describe CLIENT-ID`: shows each instance of a client, with the metrics of its last push.
 */
import { listClients, type ClientInstance, type ConnectedClient } from '@jackdaw/client';
import { addressOption, latencyText, principalOf, principalOption, reportGaps } from '../../client-listing.ts';
import { defineCommand } from '../../command.ts';
import { CommandError, exitCodes } from '../../failure.ts';
import { formatDuration } from '../../input/quantities.ts';
import type { Paint } from '../../output/style.ts';
import { renderFacts, renderTable } from '../../output/table.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('id', { type: 'string', demandOption: true, describe: 'Client id' })
      .option('principal', principalOption)
      .option('address', addressOption),
  run: async ({ id, principal, address }, context) => {
    const query = { clientId: id, user: principalOf(principal), address, includeSeries: true };
    const list = await listClients(await context.connect(), query);
    if (list.clients.length > 0) {
      await context.out.sheet({
        data: list.clients,
        name: id,
        lines: (paint) => list.clients.flatMap((client) => ['', ...clientLines(client, paint)]).slice(1),
      });
    }
    const exitCode = reportGaps(context.out, list);
    if (list.clients.length > 0 || exitCode !== exitCodes.done) return exitCode;
    throw new CommandError('RESOURCE_NOT_FOUND', `no client with the id "${id}" is connected`, {
      hint: 'see `jackdaw client list`',
    });
  },
});

function clientLines(client: ConnectedClient, paint: Paint): string[] {
  const facts = [
    ['Client id', client.clientId],
    ['User', client.user],
    ['Address', client.address],
    ['Software', client.software === null ? 'unknown' : `${client.software} ${client.version ?? ''}`],
    ['Connections', `${client.connections} (brokers: ${client.brokers.join(', ')})`],
    ['Requests', String(client.requests)],
    ['Telemetry', client.telemetry],
  ] as const;
  return [...renderFacts(facts, paint), ...client.instances.flatMap((instance) => ['', ...instanceLines(instance, paint)])];
}

function instanceLines(instance: ClientInstance, paint: Paint): string[] {
  const { pushAgeMs, pushError, series, omittedSeries } = instance;
  const lastPush = pushAgeMs === null ? 'none' : `${formatDuration(pushAgeMs)} ago, to broker ${instance.brokerId}`;
  const facts = [
    ['Instance', instance.instanceId],
    ['Telemetry', pushError === null ? instance.telemetry : `rejected with ${pushError}`],
    ['Last push', `${lastPush} (every ${formatDuration(instance.pushIntervalMs)})`],
    ['Latency', latencyText(instance.latencyAvgMs) ?? 'unknown'],
    ['Max latency', latencyText(instance.latencyMaxMs) ?? 'unknown'],
    ['Retries', String(instance.retries ?? 'unknown')],
    ['Errors', String(instance.errors ?? 'unknown')],
    ['Attributes', labelsText(instance.attributes) || 'none'],
  ] as const;
  const table = renderTable(
    series,
    [
      { header: 'METRIC', value: (row) => row.name },
      { header: 'LABELS', value: (row) => labelsText(row.labels) },
      { header: 'KIND', value: (row) => row.kind },
      { header: 'VALUE', align: 'right', value: (row) => (row.value === null ? null : Number(row.value.toFixed(3))) },
    ],
    { paint },
  );
  return [
    ...renderFacts(facts, paint),
    ...(series.length > 0 ? ['', ...table] : []),
    ...(omittedSeries > 0 ? [`${omittedSeries} more series exceed a limit; subscribe to fewer metrics, or use --address`] : []),
  ];
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
}
