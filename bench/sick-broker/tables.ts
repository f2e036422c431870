/** Formats the results of the sick-broker benchmark as Markdown. */
import type { SideName } from '../../test/faults/sides/side.ts';
import { kafkaVersion } from '../../test/peer/java.ts';
import type { Fault } from './faults.ts';
import type { ClientResult, Measurement } from './measure.ts';
import { slowWriteMs } from './pauses.ts';
import type { Result } from './runner.ts';

/** Each row's cells by side. The key is the row's leading cells. */
export type Rows = Map<string, Partial<Record<SideName, string>>>;

const sideTitles = { jackdaw: 'Jackdaw', kafka: `Kafka ${kafkaVersion}` };

export function formatTables(results: readonly Result<Fault, Measurement>[]): string {
  const [faultRows, clientRows]: [Rows, Rows] = [new Map(), new Map()];
  const tunings = new Set<string>();
  for (const { side, fault, measurement } of results) {
    const set = (rows: Rows, key: string, cell: string): void => void rows.set(key, { ...rows.get(key), [side]: cell });
    if (fault.clients !== 'tuned')
      set(faultRows, fault.title, measurement === null ? 'not measured' : formatRecovery(fault, measurement));
    if (measurement === null) continue;
    for (const client of measurement.clients) {
      const { name, settings } = client.driver;
      const pauses = formatPauses(client, measurement.watchedMs);
      set(clientRows, `${fault.title} | ${labelOf(client)}`, pauses.join(' / '));
      if (settings.length > 0) tunings.add(`- ${labelOf(client)}: \`${settings.join('`, `')}\``);
      else if (fault.name === 'silent' && name === 'librdkafka')
        set(faultRows, 'the same, for a default librdkafka producer', pauses[0] ?? '');
    }
  }
  const sides = [...new Set(results.map(({ side }) => side))];
  const totals = sides.map((side) => {
    const sum = (field: 'lost' | 'acknowledged'): number =>
      results.reduce((total, result) => total + (result.side === side ? (result.measurement?.[field] ?? 0) : 0), 0);
    return `${sideTitles[side]} lost ${sum('lost')} of ${sum('acknowledged')} acknowledged records.`;
  });
  return `The time until \`acks=all\` writes to every partition are normal again, for a client that follows leader changes at
once. A stall is a second or more of writes that take over ${slowWriteMs} ms.

${formatTable(['fault on one of three replicas'], sides, faultRows)}

The longest pause when producing / consuming in a group / committing transactions. The sick broker leads one of three partitions,
and hosts both coordinators. Clients send every 0.5 s. Errors are those that reach the application.

${formatTable(['fault', 'client'], sides, clientRows)}

${[...tunings].join('\n')}

${totals.join(' ')}
`;
}

/** The lines that are printed as soon as a fault has been measured. */
export function formatProgress(fault: Fault, measurement: Measurement): string {
  const { lost, acknowledged, clients, watchedMs } = measurement;
  const lines = clients.map((client) => {
    const hasFailed = client.pauses.some((pause) => pause === null || pause.errors > 0);
    return `  ${labelOf(client)}: ${formatPauses(client, watchedMs).join(' / ')}${hasFailed ? `; ${client.lastError}` : ''}`;
  });
  return [`${formatRecovery(fault, measurement)}; lost ${lost} of ${acknowledged}`, ...lines].join('\n');
}

function formatRecovery(fault: Fault, measurement: Measurement): string {
  const { slowMs } = measurement;
  return formatStalls(fault, measurement) + (slowMs > slowWriteMs ? `, counting writes over ${slowMs} ms` : '');
}

function formatStalls({ countsStalls }: Fault, { stalls, slowestWriteMs, watchedMs }: Measurement): string {
  const last = stalls.at(-1);
  if (last === undefined) return `no stall (slowest write ${(slowestWriteMs / 1_000).toFixed(2)} s)`;
  if (countsStalls === true)
    return `${count(stalls.length, 'stall')}: ${stalls.map(({ startMs, endMs }) => seconds(endMs - startMs)).join(', ')}`;
  return last.endMs > watchedMs - 1_000 ? `not within ${seconds(watchedMs)}` : seconds(last.endMs);
}

function formatPauses({ pauses }: ClientResult, watchedMs: number): string[] {
  return pauses.map((pause) => {
    if (pause === null) return 'not measured';
    const time = pause.ms === Infinity ? `still paused at ${seconds(watchedMs)}` : seconds(pause.ms);
    return pause.errors === 0 ? time : `${time} (${count(pause.errors, 'error')})`;
  });
}

export function formatTable(headings: readonly string[], sides: readonly SideName[], rows: Rows): string {
  const head = [...headings, ...sides.map((side) => sideTitles[side])];
  const body = [...rows].map(([key, cells]) => `| ${[key, ...sides.map((side) => cells[side] ?? 'not measured')].join(' | ')} |`);
  return [`| ${head.join(' | ')} |`, `|${'---|'.repeat(head.length)}`, ...body].join('\n');
}

function labelOf({ driver: { name, settings } }: ClientResult): string {
  return settings.length === 0 ? name : `${name}, tuned`;
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(ms < 10_000 ? 1 : 0)} s`;
}

export function count(n: number, noun: string): string {
  return `${n} ${noun}${n === 1 ? '' : 's'}`;
}
