/** Writes the results of the failover measurement as a page of the manual. */
import { libraries, type Library } from './libraries.ts';
import { recoveryTimeoutMs, type Observation } from './measurement.ts';
import { sumOf, type Run, type Tally } from './results.ts';

const columns: readonly (readonly [title: string, events: readonly Observation['event'][]])[] = [
  ['coordinator killed', ['kill-coordinator']],
  ['another leader killed', ['kill-leader']],
  ['controller killed', ['kill-controller']],
  ['coordinator stopped', ['stop-coordinator']],
  ['another leader or the controller stopped', ['stop-leader', 'stop-controller']],
  ['broker returns', ['return']],
  ['coordinator silent', ['silence-coordinator']],
];

/** An application may pause this much longer than its library's own longest wait. */
const allowanceMs = 2_000;

const introduction = `# Failover results for each client

These tables show what happens to an application when a broker fails. [Clients](../start/clients.md) says what to do
about the failures. \`npm run clients:failover\` measures them and writes this page.

Each library runs a producer that sends five records a second to six partitions, and three consumer groups: one with a single
member, one with two members, and one on a topic that is idle during the fault. They use the library's default settings, and no
error handling beyond what its README shows. They run on the same machine as the three brokers.

A time is the longest from a send to the record's first delivery, among the groups that recovered. The other entries are:

- **crashed**: the process ended, or kafkajs reported a crash and restarted its consumer.
- **stalled**: some partition delivered none of the records that followed the fault, within ${recoveryTimeoutMs / 1_000} s.
- **stopped committing**: records arrived, but the group had not committed them by then.
- **skipped**: records that are in the log and were never delivered.
- **lost**: records whose send succeeded, but that are not in the log. Several libraries default to \`acks=1\` or \`acks=0\`.
- **failed**: sends that returned an error.

A result in bold has one of these, or a pause of more than ${allowanceMs / 1_000} s beyond the library's longest default
heartbeat interval or fetch wait. A broker that is killed or stopped stays down until every group has recovered or the time is up.
It then returns, and takes its leaderships back. A silent broker is suspended with its connections open. The coordinator may also
be the controller.
`;

export function pageOf(runs: readonly Run[]): string {
  if (runs.length === 0) return `${introduction}\nNo run has been recorded yet.\n`;
  // Jackdaw's newest release comes first, and Kafka last.
  const systems = [...new Set(runs.map(({ system }) => system))].toSorted(
    (a, b) => a.localeCompare(b, 'en', { numeric: true }) * (a.split(' ')[0] === b.split(' ')[0] ? -1 : 1),
  );
  const sections = systems.map((system) => {
    const ofSystem = runs.filter((run) => run.system === system);
    const machines = [...new Set(ofSystem.map(({ machine }) => machine))].join(' and ');
    const count = ofSystem.length === 1 ? 'one run' : `${ofSystem.length} runs`;
    return `## ${system}\n\nFrom ${count} on ${machines}, ${describeLoad(ofSystem)}.\n\n${tableOf(ofSystem)}\n`;
  });
  return [introduction, ...sections].join('\n');
}

function describeLoad(runs: readonly Run[]): string {
  const load = `with up to ${Math.max(...runs.map(({ atOnce }) => atOnce))} libraries at once`;
  const idle = runs.flatMap(({ idlePercent }) => idlePercent ?? []);
  return idle.length < runs.length ? load : `${load}, which left ${Math.min(...idle)} % of the CPU time idle`;
}

export function tableOf(runs: readonly Run[]): string {
  const rows = libraries.flatMap((library) => {
    const measured = runs.map(({ tallies }) => tallies[library.name]).filter((byEvent) => byEvent !== undefined);
    if (measured.length === 0) return [];
    const totals = columns.map(([, events]) =>
      sumOf(measured.flatMap((byEvent) => events.flatMap((event) => byEvent[event] ?? []))),
    );
    const title = [...new Set(runs.flatMap(({ titles }) => titles[library.name] ?? []))].join(' and ');
    return [[title, ...totals.map((total) => cellOf(total, library)), String(sumOf(totals).repeated)]];
  });
  const header = ['library', ...columns.map(([title]) => title), 'records repeated in all'];
  const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [lineOf(header), `|${'---|'.repeat(header.length)}`, ...rows.map(lineOf)].join('\n');
}

function cellOf(tally: Tally, { longestWaitMs }: Library): string {
  const { groups, pauseMs } = tally;
  if (groups === 0) return 'not measured';
  const counts = [
    [tally.crashed, `of ${groups} crashed`],
    [tally.stalled, `of ${groups} stalled`],
    [tally.uncommitted, `of ${groups} stopped committing`],
    [tally.skipped, 'skipped'],
    [tally.lost, 'lost'],
    [tally.failedSends, 'failed'],
  ] as const;
  const problems = counts.filter(([count]) => count > 0).map(([count, text]) => `${count} ${text}`);
  const text = [...(pauseMs === null ? [] : [`${(pauseMs / 1_000).toFixed(1)} s`]), ...problems].join('; ');
  return problems.length > 0 || (pauseMs ?? 0) > longestWaitMs + allowanceMs ? `**${text}**` : text;
}
