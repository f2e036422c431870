/**
 * `kafka-server-stop`: signals the nodes that `kafka-server-start` of the same installation has started, and in the container
 * image any node. Like Kafka's script, it does not wait for them to exit.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { resolve } from 'node:path';
import { readTextFile } from '@jackdaw/client/security';
import { isWindows } from '../dev/process-identity.ts';
import { exitCodes, UsageError, type ExitCode } from '../failure.ts';
import { parseProperties } from '../input/properties.ts';
import type { Output } from '../output/output.ts';
import type { KafkaScript } from './script.ts';
import { stopWindowsNodes } from './windows-nodes.ts';

interface RunningProcess {
  readonly pid: number;
  readonly args: readonly string[];
  readonly directory: string;
}

export const script: KafkaScript = {
  usage: '[--node-id=ID | --process-role=ROLES]',
  options: {
    'node-id': { takes: 'value', describe: 'Stop only the node with this node.id' },
    'process-role': { takes: 'value', describe: 'Stop only the nodes with these process.roles' },
  },
  run: async (args, { env, out }) => {
    if (isWindows) {
      if (args.names.length > 0)
        throw new UsageError(`--${args.names[0]} is not supported on Windows`, "press Ctrl-C in that node's window");
      return stopWindowsNodes(env['JACKDAW_HOME'] ?? process.cwd()) ? exitCodes.done : reportNoNodes(out);
    }
    const marker = ` server start ${env['JACKDAW_IMAGE'] ? '' : `--kafka-home ${env['JACKDAW_HOME'] ?? ''} --config `}`;
    const nodes = listProcesses().filter((one) => {
      const commandLine = `${one.args.join(' ')} `;
      return commandLine.includes(`jackdaw.js${marker}`) || commandLine.includes(`/jackdaw${marker}`);
    });
    if (nodes.length === 0) return reportNoNodes(out);
    const [id, roles] = [args.value('node-id'), args.value('process-role')];
    if (id !== undefined && roles !== undefined)
      out.line('When both node-id and process-role are provided, the value for node-id will take precedence');
    const [key, requested] = id === undefined ? ['process.roles', roles] : ['node.id', id];
    const chosen = nodes.filter((node) => requested === undefined || configOf(node, key) === requested);
    if (chosen.length === 0) out.warn(`no running node has ${key}=${requested} in its config file or its overrides`);
    for (const { pid } of chosen) process.kill(pid, `SIG${(env['SIGNAL'] ?? 'TERM').replace(/^SIG/, '')}`);
    return exitCodes.done;
  },
};

function reportNoNodes(out: Output): ExitCode {
  out.line('No kafka server to stop');
  return exitCodes.failed;
}

function configOf({ args, directory }: RunningProcess, key: string): string | undefined {
  const override = args.findLast((arg) => arg.startsWith(`${key}=`));
  if (override !== undefined) return override.slice(key.length + 1);
  const file = args.includes('--config') ? resolve(directory, args[args.indexOf('--config') + 1] ?? '') : '';
  return existsSync(file) ? parseProperties(readTextFile(file)).get(key)?.trim() : undefined;
}

/** Omits the child processes of `--brokers`, which their supervisor stops. */
function listProcesses(): RunningProcess[] {
  const all = existsSync('/proc/self/cmdline') ? readdirSync('/proc').flatMap(readProcess) : listWithPs();
  return all.filter(({ args }) => /(^|\/)node[^/]*$/.test(args[0] ?? '') && !args.some((arg) => arg.startsWith('--supervised')));
}

function readProcess(name: string): RunningProcess[] {
  try {
    const args = readFileSync(`/proc/${Number(name)}/cmdline`, 'utf8').split('\0');
    return [{ pid: Number(name), args, directory: readlinkSync(`/proc/${name}/cwd`) }];
  } catch {
    // It is not a process, has exited, or belongs to another user.
    return [];
  }
}

/** `ps` does not show a working directory, so a relative config path is resolved against the current one, as in Kafka. */
function listWithPs(): RunningProcess[] {
  const lines = execFileSync('ps', ['-axww', '-o', 'pid=,args='], { encoding: 'utf8', maxBuffer: Infinity }).split('\n');
  return lines.map((line) => {
    const [pid, ...args] = line.trim().split(' ');
    return { pid: Number(pid), args, directory: process.cwd() };
  });
}
