/** The options, columns and warnings that `client list` and `client describe` share. */
import type { ClientList, ClientStatistics, ConnectedClient } from '@jackdaw/client';
import { exitCodes, type ExitCode } from './failure.ts';
import { text } from './input/options.ts';
import { brokersText } from './moves/obstacles.ts';
import type { Output } from './output/output.ts';
import type { Column } from './output/table.ts';

export const principalOption = text('principal', 'Only the clients of this user, such as alice or User:alice');
export const addressOption = text('address', 'Only the clients at this IP address');

export function principalOf(user: string | undefined): string | undefined {
  return user === undefined || user.startsWith('User:') ? user : `User:${user}`;
}

export const statisticsColumns: readonly Column<ClientStatistics>[] = [
  { header: 'LATENCY', align: 'right', value: (row) => latencyText(row.latencyAvgMs) },
  { header: 'MAX LATENCY', align: 'right', wide: true, value: (row) => latencyText(row.latencyMaxMs) },
  { header: 'RETRIES', align: 'right', value: (row) => row.retries, tone: (row) => ((row.retries ?? 0) > 0 ? 'warn' : 'plain') },
  { header: 'ERRORS', align: 'right', value: (row) => row.errors, tone: (row) => ((row.errors ?? 0) > 0 ? 'bad' : 'plain') },
];

export function latencyText(latencyMs: number | null): string | null {
  return latencyMs === null ? null : `${latencyMs.toFixed(latencyMs < 10 ? 1 : 0)} ms`;
}

const remedies = new Map<ConnectedClient['telemetry'], string>([
  ['not-offered', 'the client connected before the first subscription existed; restart it to get its metrics'],
  ['excluded', 'a subscription can crash librdkafka 2.5.0, so it gets none; upgrade the client'],
  ['over-limit', "the client's user has too many instances on one broker"],
  ['rejected', "a broker rejected the client's last push; `jackdaw client describe` shows the error"],
]);

/** Explains missing metrics, and warns about what the list omits. Returns the exit code. */
export function reportGaps(out: Output, list: ClientList): ExitCode {
  const { clients, unreachableBrokers, omittedConnections } = list;
  if (list.isOwnOnly) out.note("only your own user's clients are shown; the others need DESCRIBE on the cluster");
  if (out.isHumanReadable && clients.length > 0 && !list.hasSubscriptions) {
    out.note('clients send no metrics without a subscription; create one with `jackdaw client subscribe`');
  }
  for (const [state, remedy] of remedies) {
    if (out.isHumanReadable && clients.some(({ telemetry }) => telemetry === state)) out.note(`${state}: ${remedy}`);
  }
  const missing = 'the output omits the connections and the metrics there';
  const warnings = [
    ...(unreachableBrokers.length > 0 ? [`no response from ${brokersText(unreachableBrokers)}; ${missing}`] : []),
    ...(omittedConnections > 0 ? [`the output omits ${omittedConnections} connections; filter by user or address`] : []),
  ];
  for (const warning of warnings) out.warn(warning);
  return warnings.length > 0 ? exitCodes.partial : exitCodes.done;
}
