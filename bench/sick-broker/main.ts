/**
 * Measures what one sick broker does to its clients, on Jackdaw and on Kafka with their default timeouts. It has two reports:
 *
 * - `stalls`: how long the broker holds up writes and applications.
 * - `lost-writes`: the acknowledged records that leader changes lose or duplicate although no broker dies.
 *
 *   node dist/bench/sick-broker/main.js [--report stalls|lost-writes] [--only silent,hung-disk] [--sides jackdaw] [--out FILE]
 *     [--clients java,librdkafka|none]    selects the client libraries of the stalls report
 *     [--checkout DIR]                    runs the Jackdaw brokers of another built checkout
 *
 * It prints each result at once, and keeps a Markdown page in FILE up to date. It needs root, `ip`, `iptables`, `tc` and a C
 * compiler, and for the clients a JDK, Python and Go. Exits with 1 if a fault lost more records than it may or could not be
 * measured, and with 77 if it cannot run on this machine.
 */
import { parseArgs } from 'node:util';
import { reportLostWrites } from './lost-writes/report.ts';
import { reportStalls } from './stalls-report.ts';

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { report: { ...text, default: 'stalls' }, only: text, sides: text, clients: text, checkout: text, out: text },
});
const report = new Map([
  ['stalls', reportStalls],
  ['lost-writes', reportLostWrites],
]).get(values.report);
if (report === undefined) {
  console.error(`--report has no "${values.report}"; choose stalls or lost-writes`);
  process.exit(2);
}
if (report === reportLostWrites && values.clients !== undefined) {
  console.error('--clients applies only to --report stalls');
  process.exit(2);
}
process.exit((await report(values)) ? 0 : 1);
