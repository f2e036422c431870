/**
 * Three machines on which a test follows a page. Each command runs in its node's directory, and finds that node's
 * server.properties.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../faults/wait.ts';
import { blocksOf, commandsOf, pages, root } from './manual.ts';

export interface Finished {
  readonly code: number | null;
  readonly output: string;
  readonly stdout: string;
}

const timeoutMs = 120_000;

export class Machines {
  /** The commands of the page, and those of them that have been run. */
  readonly documented: ReadonlySet<string>;
  readonly followed = new Set<string>();
  /** Replaces example values in the commands with real ones. */
  readonly replacements = new Map<string, string>();
  readonly directory = mkdtempSync(join(tmpdir(), 'jackdaw-disaster-'));
  readonly #children = new Set<ChildProcess>();
  readonly #brokers = new Map<number, ChildProcess>();
  readonly #bootstrap: string;

  constructor(pagePath: string, ports: readonly number[]) {
    const page = pages.find(({ path }) => path === pagePath) ?? assert.fail(`${pagePath} is missing`);
    this.documented = new Set(
      blocksOf(page)
        .flatMap(commandsOf)
        .map(({ text }) => text),
    );
    const addresses = ports.map((port) => `127.0.0.1:${port}`);
    this.#bootstrap = addresses[0] ?? '';
    for (const id of [1, 2, 3]) {
      const lines = [
        `node.id=${id}`,
        'log.dirs=data',
        `listeners=PLAINTEXT://${addresses[id - 1]},CONTROLLER://${addresses[id + 2]}`,
        `controller.quorum.voters=1@${addresses[3]},2@${addresses[4]},3@${addresses[5]}`,
        'min.insync.replicas=2',
        'admin.port=-1',
      ];
      mkdirSync(join(this.directory, String(id)));
      writeFileSync(join(this.directory, String(id), 'server.properties'), `${lines.join('\n')}\n`);
    }
  }

  /** Runs a command on a machine. `extra` holds the arguments that the page does not show, such as `--yes`. */
  async run(
    id: number,
    command: string,
    { extra = [], input = '' }: { extra?: string[]; input?: string } = {},
  ): Promise<Finished> {
    if (this.documented.has(command)) this.followed.add(command);
    const given = command.split(' ').map((arg) => this.replacements.get(arg) ?? arg);
    const args = [`${root}packages/cli/bin/jackdaw.js`, ...given.slice(1), ...extra];
    const env = { ...process.env, NO_COLOR: '1', JACKDAW_BOOTSTRAP_SERVER: this.#bootstrap };
    const child = spawn(process.execPath, args, { cwd: join(this.directory, String(id)), env });
    this.#children.add(child);
    if (command.includes(' server start ')) this.#brokers.set(id, child);
    const printed = { output: '', stdout: '' };
    child.stdout.on('data', (text: Buffer) => (printed.stdout += text.toString()));
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (printed.output += text.toString()));
    child.stdin.end(input);
    await once(child, 'close');
    this.#children.delete(child);
    return { code: child.exitCode, ...printed };
  }

  /** Repeats a command until it succeeds and prints the expected text, as an operator would while the cluster settles. */
  until(command: string, expected = /^/): Promise<string> {
    const attempt = async (): Promise<string> => {
      const { code, output, stdout } = await this.run(1, command);
      assert.ok(code === 0 && expected.test(output), output);
      return stdout;
    };
    return waitFor(command, attempt, timeoutMs);
  }

  /** Resolves when the broker exits. */
  start(id: number): Promise<Finished> {
    return this.run(id, 'jackdaw server start -c server.properties');
  }

  async kill(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => killProcess(this.#brokers.get(id) ?? assert.fail(`broker ${id} was not started`))));
  }

  /** Adds lines to the configuration of all nodes. */
  configure(...lines: string[]): void {
    for (const id of [1, 2, 3]) appendFileSync(join(this.directory, String(id), 'server.properties'), `${lines.join('\n')}\n`);
  }

  wipe(id: number): void {
    rmSync(join(this.directory, String(id), 'data'), { recursive: true });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#children].map(killProcess));
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function killProcess(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

export function expectExit({ code, output }: Finished, expectedCode: number, expected: RegExp): void {
  assert.equal(code, expectedCode, output);
  assert.match(output, expected);
}
