// Measures the wall and CPU time of each test file. `npm test` preloads this module into its processes, and keeps the latest
// figures of each file in tmp/test-times.tsv.
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { root } from './project-files.mjs';

/** The environment variable that names the file to which test processes append their rows. */
export const rowsVariable = 'TEST_TIMES_FILE';
const heading = 'CPU s\twall s\tfile';
const ticksPerSecond = 100;

const program = process.argv[1] ?? '';
if (isMainThread && program.endsWith('.test.js')) {
  process.once('exit', () => record(relative(root, program), { cpu: 0, wall: 0 }));
}

/** Returns the seconds that this process has used so far. On Linux, the CPU time includes the children that it has reaped. */
export function usage() {
  const { user, system } = process.cpuUsage();
  const stat = process.platform === 'linux' ? readFileSync('/proc/self/stat', 'utf8') : '';
  // cutime and cstime are fields 16 and 17. Field 2, the name, may contain spaces.
  const [childUser = 0, childSystem = 0] = stat.split(') ').at(-1)?.split(' ').slice(13, 15).map(Number) ?? [];
  return { cpu: (user + system) / 1e6 + (childUser + childSystem) / ticksPerSecond, wall: process.uptime() };
}

/**
 * @param {string} file
 * @param {ReturnType<typeof usage>} start
 */
export function record(file, start) {
  const rows = process.env[rowsVariable];
  const { cpu, wall } = usage();
  if (rows === undefined || !existsSync(rows)) return;
  appendFileSync(rows, `${(cpu - start.cpu).toFixed(1)}\t${(wall - start.wall).toFixed(1)}\t${file}\n`);
}

/**
 * Merges the rows of a run into the table, with the most expensive file first.
 * @param {string} rows
 */
export function updateTable(rows) {
  const table = `${root}tmp/test-times.tsv`;
  const lines = [table, rows].filter((path) => existsSync(path)).flatMap((path) => readFileSync(path, 'utf8').split('\n'));
  const latest = new Map(lines.filter((line) => /^\d/.test(line)).map((line) => [line.split('\t')[2], line]));
  const sorted = [...latest.values()].toSorted((a, b) => Number.parseFloat(b) - Number.parseFloat(a));
  mkdirSync(`${root}tmp`, { recursive: true });
  writeFileSync(table, [heading, ...sorted, ''].join('\n'));
}
