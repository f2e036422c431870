/** Runs a scenario on one build, with its own directory and ports. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { errorMessageOf } from '@jackdaw/base';
import { makeDirectory, TestProcess, until } from '@jackdaw/harness';
import { callQueue } from './queue-calls.ts';
import type { Result, Step } from './scenario.ts';
import { load } from './this-build.ts';

type Outcome = Pick<Result, 'status' | 'output' | 'errors'>;
/** The headers of the user that broker.txt creates. The admin API needs the cookie of a session. */
type Login = Record<'authorization' | 'cookie', string>;
type RunCommand = (args: string[], options: object) => Promise<{ code: number | null; stdout: string; stderr: string }>;
type ClaimPorts = (count: number) => Promise<{ ports: number[]; release: () => Promise<void> }>;
type KafkaFiles = Record<'writeSnapshot' | 'user' | 'credentialOf', (...args: unknown[]) => string>;

const { jackdaw } = await load<{ jackdaw: RunCommand }>('cli', 'test/warm-jackdaw');
const { writeSnapshot, user, credentialOf } = await load<KafkaFiles>('cli', 'test/users/metadata-files');
const { claimPorts } = await load<{ claimPorts: ClaimPorts }>('testing', 'src/free-ports');
const done: Outcome = { status: 0, output: '', errors: '' };
const timeoutMs = 60_000;

export async function runScenario(build: string, steps: readonly Step[]): Promise<Result[]> {
  const { ports, release } = await claimPorts(15);
  const runner = new StepRunner(build, ports);
  const results: Result[] = [];
  for (const step of steps) results.push(await runner.run(step));
  await release();
  return results;
}

class StepRunner {
  readonly #build: string;
  readonly #program: string;
  readonly #ports: readonly number[];
  readonly #cwd = makeDirectory('compatibility');
  readonly #variables: Map<string, string>;
  readonly #login: Login = { authorization: `Basic ${btoa('boss:secret-password')}`, cookie: '' };
  readonly #processes: TestProcess[] = [];
  /** The earlier steps that failed unexpectedly. One of them is the likely cause if a later step times out. */
  readonly #failures: string[] = [];

  constructor(build: string, ports: readonly number[]) {
    this.#build = build;
    this.#program = join(build, 'packages/cli/bin/jackdaw.js');
    this.#ports = ports;
    this.#variables = new Map(ports.map((port, i) => [`p${i}`, String(port)]));
    this.#variables.set('dir', this.#cwd);
    this.#variables.set('kafkaSnapshot', writeSnapshot(this.#cwd, 9, [user('imported', credentialOf('secret'))]));
    // The brokers of `dev up --detach` would outlive an interrupted run.
    const devDirectory = join(this.#cwd, 'dev');
    process.prependOnceListener('exit', () => {
      if (existsSync(devDirectory)) spawnSync(process.execPath, [this.#program, 'dev', 'down', '--data-dir', devDirectory]);
    });
  }

  async run({ kind, text, isFailure, isTimingDependent, awaited }: Step): Promise<Result> {
    const expanded = text.replaceAll(/\{(\w+)\}/g, (_match, name: string) => this.#variables.get(name) ?? 'unknown');
    let outcome = done;
    const attempt = async (): Promise<boolean> => {
      outcome = await this.#execute(kind, expanded).catch((error: unknown) => ({
        ...done,
        status: 1,
        errors: errorMessageOf(error),
      }));
      return isSuccess(outcome) && awaited?.test(outcome.output) !== false;
    };
    const lastSeen = (): string =>
      JSON.stringify([outcome, ...this.#failures, ...this.#processes.map(({ output }) => output.slice(-500))]);
    await (awaited === null ? attempt() : until(`${this.#build}: ${text}`, attempt, { timeoutMs, intervalMs: 250, lastSeen }));
    for (const [, name = '', value = ''] of outcome.output.matchAll(/"(\w+)":"([^"]+)"/g)) this.#variables.set(name, value);
    const isAsExpected = isSuccess(outcome) !== isFailure && !outcome.errors.includes('unknown command');
    if (!isAsExpected) this.#failures.push(`${text}: ${(outcome.errors || outcome.output).slice(0, 300)}`);
    const output = awaited === null ? this.#portable(outcome.output) : '';
    return { ...outcome, step: `${kind} ${text}`, output, isAsExpected, isTimingDependent };
  }

  async #execute(kind: string, text: string): Promise<Outcome> {
    const words = text.split(' ');
    const [first = '', ...rest] = words;
    const [cwd, program, bootstrap] = [this.#cwd, this.#program, `127.0.0.1:${this.#ports[0]}`];
    switch (kind) {
      case 'run': {
        const env = { HOME: cwd, JACKDAW_BOOTSTRAP_SERVER: bootstrap, ...(first === 'scripts' && { JACKDAW_HOME: cwd }) };
        const { code, stdout, stderr } = await jackdaw(words, { program, cwd, env });
        return { status: code ?? -1, output: stdout, errors: stderr };
      }
      case 'admin':
      case 'api':
        return await send(
          first,
          `http://127.0.0.1:${this.#ports[kind === 'admin' ? 6 : 9]}${rest[0]}`,
          rest.slice(1).join(' '),
          this.#login,
        );
      case 'queue':
        return { ...done, output: JSON.stringify((await callQueue(this.#build, bootstrap, text)) ?? {}) };
      case 'file':
        writeFileSync(join(cwd, first), `${rest.join('\n')}\n`);
        return done;
      case 'spawn':
        this.#processes.push(new TestProcess({ file: process.execPath, args: [program, ...words], env: process.env }, { cwd }));
        return done;
      case 'stop': {
        const ends = await Promise.all(this.#processes.splice(0).map((one) => one.stop('SIGTERM', timeoutMs)));
        return { ...done, output: JSON.stringify(ends.map(({ code }) => code)) };
      }
      default:
        throw new Error(`unknown kind of step: ${kind}`);
    }
  }

  /** Replaces this run's paths and ports with fixed ones. */
  #portable(output: string): string {
    return output
      .replaceAll(this.#cwd, '/work')
      .replaceAll(this.#build.replace(/\/$/, ''), '/build')
      .replaceAll(/\b\d{5}\b/g, (digits) =>
        this.#ports.includes(Number(digits)) ? `${9000 + this.#ports.indexOf(Number(digits))}` : digits,
      );
  }
}

function isSuccess({ status }: Outcome): boolean {
  return status === 0 || (status >= 200 && status < 300);
}

/** Uses `node:http`, because the REST Proxy API has a GET with a body. An event stream yields the data of its first event. */
async function send(method: string, url: string, body: string, login: Login): Promise<Outcome> {
  const isV2 = /^\/(topics|consumers)\//.test(new URL(url).pathname);
  const type = isV2 ? 'application/vnd.kafka.json.v2+json' : 'application/json';
  const accept = url.includes('/records') ? type : '*/*';
  const headers = { ...login, accept, 'content-type': type, 'content-length': Buffer.byteLength(body), 'x-jackdaw-console': '1' };
  const sent = request(url, { method, headers, agent: false, signal: AbortSignal.timeout(timeoutMs) }).end(body);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const status = response.statusCode ?? -1;
  login.cookie = response.headers['set-cookie']?.[0]?.split(';')[0] ?? login.cookie;
  let output = '';
  for await (const chunk of response.setEncoding('utf8')) {
    output += String(chunk);
    const event = /^data: (.*)\n/m.exec(output)?.[1];
    if (event !== undefined) return { status, output: event, errors: '' };
  }
  return { status, output, errors: '' };
}
