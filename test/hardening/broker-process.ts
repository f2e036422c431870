/**
 * Runs `jackdaw server start` as a child process, so that tests can inspect its exit code and output.
 *
 * All processes are killed when the test program exits.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { apiVersionsRequest, apiVersionsResponse } from '@jackdaw/protocol';
import { RawConnection } from './raw-connection.ts';

const program = fileURLToPath(new URL('../../../packages/cli/bin/jackdaw.js', import.meta.url));
const startTimeoutMs = 60_000;
const stopTimeoutMs = 30_000;
/** Caps the retained output, so that a broker that floods its log cannot exhaust this process's memory. */
const maxOutputBytes = 32 * 1024 * 1024;

export interface ProcessOptions {
  readonly port: number;
  readonly controllerPort: number;
  readonly dataDir: string;
  readonly nodeId?: number;
  /** Settings as "key=value", which override the defaults. */
  readonly settings?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** A file descriptor to write the log to, instead of {@link BrokerProcess.output}. */
  readonly logFile?: number;
  /** Flags for the Node runtime. */
  readonly nodeFlags?: readonly string[];
  /** Allocations beyond this size fail (`ulimit -d`). */
  readonly maxMemoryBytes?: number;
  /** The limit on open files (`ulimit -n`). */
  readonly maxDescriptors?: number | undefined;
}

export interface Ended {
  readonly code: number | null;
  readonly signal: string | null;
  readonly output: string;
}

const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export class BrokerProcess {
  readonly options: ProcessOptions;
  readonly #child: ChildProcess;
  readonly #whenEnded: Promise<Ended>;
  #output = '';
  #isEnded = false;

  /** Starts the process without waiting for it. Use {@link whenServing} or {@link whenEnded} to learn the result. */
  constructor(options: ProcessOptions) {
    this.options = options;
    const { port, controllerPort, dataDir, nodeId = 1, settings = [] } = options;
    const sets = [
      `node.id=${nodeId}`,
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      `controller.quorum.voters=${nodeId}@127.0.0.1:${controllerPort}`,
      `log.dirs=${dataDir}`,
      'admin.port=-1',
      'controller.quorum.election.timeout.ms=200',
      'broker.heartbeat.interval.ms=300',
      'broker.session.timeout.ms=3000',
      ...settings,
    ];
    const args = [...(options.nodeFlags ?? []), program, 'server', 'start', ...sets.flatMap((one) => ['--set', one])];
    const [command = '', ...commandArgs] = [
      ...memoryCap(options.maxMemoryBytes),
      ...descriptorCap(options.maxDescriptors),
      process.execPath,
      ...args,
    ];
    const child = spawn(command, commandArgs, {
      env: { ...cleanEnvironment(), ...options.env },
      stdio: ['ignore', options.logFile ?? 'pipe', 'pipe'],
    });
    this.#child = child;
    running.add(child);
    child.stdout?.on('data', (chunk: Buffer) => this.#onOutput(chunk));
    child.stderr?.on('data', (chunk: Buffer) => this.#onOutput(chunk));
    this.#whenEnded = once(child, 'close').then(([code, signal]: unknown[]) => {
      running.delete(child);
      this.#isEnded = true;
      return {
        code: typeof code === 'number' ? code : null,
        signal: typeof signal === 'string' ? signal : null,
        output: this.#output,
      };
    });
  }

  static async start(options: ProcessOptions): Promise<BrokerProcess> {
    const broker = new BrokerProcess(options);
    await broker.whenServing();
    return broker;
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  get port(): number {
    return this.options.port;
  }

  get isRunning(): boolean {
    return !this.#isEnded;
  }

  get output(): string {
    return this.#output;
  }

  /** The CPU time of all threads, or 0 without /proc. */
  get cpuMs(): number {
    const path = `/proc/${this.pid}/stat`;
    return existsSync(path) ? cpuMsIn(readFileSync(path, 'latin1')) : 0;
  }

  /** The resident set size in bytes, or 0 if the process has exited. */
  get residentBytes(): number {
    try {
      const line = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${this.pid}/status`, 'utf8'));
      return Number(line?.[1] ?? 0) * 1024;
    } catch {
      return 0;
    }
  }

  async whenServing(): Promise<void> {
    const deadline = performance.now() + startTimeoutMs;
    while (!this.#output.includes('clients are served')) {
      if (this.#isEnded) throw new Error(`the broker ended instead of serving:\n${this.#output}`);
      if (performance.now() > deadline) throw new Error(`the broker did not serve in time:\n${this.#output}`);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  /** Like {@link whenServing}, for a broker whose log line is not visible. Waits until a request succeeds. */
  async whenAccepting(): Promise<void> {
    const deadline = performance.now() + startTimeoutMs;
    for (;;) {
      if (this.#isEnded) throw new Error(`the broker ended instead of serving:\n${this.#output}`);
      if (performance.now() > deadline) throw new Error(`the broker did not serve in time:\n${this.#output}`);
      if (await isResponding(this.port)) return;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  /** Waits for the process to exit, and kills it on timeout. */
  async whenEnded(timeoutMs = startTimeoutMs): Promise<Ended> {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        this.#child.kill('SIGKILL');
        reject(new Error(`the broker did not end within ${timeoutMs} ms:\n${this.#output}`));
      }, timeoutMs);
    });
    return Promise.race([this.#whenEnded, late]).finally(() => clearTimeout(timer));
  }

  /** Sends SIGTERM and waits for the process to exit. */
  async stop(): Promise<Ended> {
    this.#child.kill('SIGTERM');
    return this.whenEnded(stopTimeoutMs);
  }

  async kill(): Promise<Ended> {
    this.#child.kill('SIGKILL');
    return this.whenEnded(stopTimeoutMs);
  }

  #onOutput(chunk: Buffer): void {
    if (this.#output.length < maxOutputBytes) this.#output += chunk.toString();
  }
}

/** A command prefix that caps memory. The shell replaces itself with the broker, so the pid stays the same. */
function memoryCap(maxBytes: number | undefined): string[] {
  return maxBytes === undefined ? [] : ['sh', '-c', `ulimit -c 0 && ulimit -d ${maxBytes / 1024} && exec "$@"`, 'sh'];
}

function descriptorCap(limit: number | undefined): string[] {
  return limit === undefined ? [] : ['sh', '-c', `ulimit -n ${limit} && exec "$@"`, 'sh'];
}

/** Whether the broker responds to a request on this port. While starting, it closes new connections. */
async function isResponding(port: number): Promise<boolean> {
  let connection: RawConnection | null = null;
  try {
    connection = await RawConnection.open(port);
    const body = { clientSoftwareName: 'hardening', clientSoftwareVersion: '1' };
    await connection.request({ request: apiVersionsRequest, response: apiVersionsResponse, version: 3, body });
    return true;
  } catch {
    return false;
  } finally {
    connection?.close();
  }
}

/** Returns this process's environment without the variables that configure a broker, Node or the test runner. */
function cleanEnvironment(): Record<string, string> {
  const entries = Object.entries(process.env).filter(([name]) => !/^(JACKDAW|KAFKA|NODE_TEST|NODE_OPTIONS)/.test(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, value ?? '']));
}

/** The user and system time of a process and of its children that have ended. */
export function cpuMsIn(stat: string): number {
  const ticks = stat.split(') ')[1]?.split(' ').slice(11, 15) ?? [];
  return ticks.reduce((sum, field) => sum + Number(field), 0) * 10;
}
