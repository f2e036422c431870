/**
 * Reads the files in scenarios/. Each line is a step, and an indented line continues the previous one.
 *
 *   run ARGS                   runs `jackdaw`
 *   all ARGS [; ARGS …]        runs the commands once in each output format, which `{f}` stands for; a part may be another step
 *   admin|api METHOD PATH BODY sends a request to the admin port, or to the port of the registry and the gateway
 *   spawn ARGS, stop           starts `jackdaw` in the background; stops all of them
 *   broker [CONFIG…]           runs broker.txt, which starts a broker with a topic and a group
 *   file NAME WORD…            writes a file with one word on each line
 *   queue                      makes the calls of queue-calls.ts
 *
 * These prefixes may come first:
 *
 *   !                          the step is meant to fail
 *   ~                          its values depend on timing, so only their types are compared
 *   until /PATTERN/            repeats it until its output matches, and compares only its status
 *
 * `{p0}` to `{p14}` are consecutive free ports: Kafka's from `{p0}`, the admin port `{p6}` and the API port `{p9}`. `{dir}` is
 * the working directory. Any other `{name}` is the latest value of that JSON field.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { expectDefined } from '@jackdaw/base';
import { queueCalls } from './queue-calls.ts';
import { commands, outputFormats, root } from './this-build.ts';

export interface Step {
  readonly kind: string;
  readonly text: string;
  readonly isFailure: boolean;
  readonly isTimingDependent: boolean;
  readonly awaited: RegExp | null;
}

export interface Result {
  readonly step: string;
  /** The exit code or the HTTP status. */
  readonly status: number;
  readonly output: string;
  readonly errors: string;
  readonly isAsExpected: boolean;
  readonly isTimingDependent: boolean;
}

const directory = `${root}test/compatibility/scenarios/`;

export const scenarios: ReadonlyMap<string, readonly Step[]> = new Map([
  ...readdirSync(directory).map((file) => [file.replace('.txt', ''), parse(readFileSync(directory + file, 'utf8'))] as const),
  ['flags', commands.flatMap((command) => parseLine(`run ${command} --help`))],
]);

function parse(text: string): Step[] {
  const lines = text.replaceAll(/\r?\n +/g, ' ').split(/\r?\n/);
  return lines.filter((line) => line !== '' && !line.startsWith('#')).flatMap(parseLine);
}

function parseLine(line: string): Step[] {
  const match = /^(?:([!~]) )?(?:until \/(.*?)\/ )?(\w+) ?(.*)$/.exec(line) ?? undefined;
  const [, sign, pattern, kind = '', text = ''] = expectDefined(match, `invalid step: ${line}`);
  const awaited = pattern === undefined ? null : new RegExp(pattern, 's');
  const step = { kind, text, isFailure: sign === '!', isTimingDependent: sign === '~', awaited };
  if (kind === 'broker') return parse(readFileSync(`${directory}../broker.txt`, 'utf8').replace('{configs}', text));
  if (kind === 'queue') return Array.from(queueCalls.keys(), (call) => ({ ...step, text: call }));
  if (kind !== 'all') return [step];
  return outputFormats.flatMap((format) =>
    text
      .replaceAll('{f}', format)
      .split(' ; ')
      .flatMap((part) =>
        /^(until|file|run) /.test(part) ? parseLine(part) : { ...step, kind: 'run', text: `${part} -o ${format}` },
      ),
  );
}
