/**
 * Three machines on which a test follows a page. Each command runs in its node's directory, and finds that node's
 * server.properties.
 */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jackdawBin, makeDirectory, removeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { blocksOf, commandsOf, pages } from './manual.ts';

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
  readonly directory = makeDirectory('disaster');
  readonly #children = new Set<TestProcess>();
  readonly #brokers = new Map<number, TestProcess>();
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
    const args = [jackdawBin, ...given.slice(1), ...extra];
    const env = { ...process.env, NO_COLOR: '1', JACKDAW_BOOTSTRAP_SERVER: this.#bootstrap };
    const child = new TestProcess({ file: process.execPath, args, env }, { cwd: join(this.directory, String(id)), input });
    this.#children.add(child);
    if (command.includes(' server start ')) this.#brokers.set(id, child);
    const { code, output } = await child.ended;
    this.#children.delete(child);
    return { code, output, stdout: child.stdout };
  }

  /**
   * Repeats a command until it succeeds and prints the expected text, as an operator would while the cluster settles. Fails at
   * once, with the broker's output, if a broker has exited by itself.
   */
  until(command: string, expected = /^/): Promise<string> {
    const attempt = async (): Promise<string> => {
      for (const broker of this.#brokers.values()) broker.expectAlive();
      const { code, output, stdout } = await this.run(1, command);
      assert.ok(code === 0 && expected.test(output), output);
      return stdout;
    };
    return retryUntil(command, attempt, { timeoutMs });
  }

  /** Resolves when the broker exits. */
  start(id: number): Promise<Finished> {
    return this.run(id, 'jackdaw server start -c server.properties');
  }

  async kill(...ids: number[]): Promise<void> {
    await Promise.all(ids.map((id) => (this.#brokers.get(id) ?? assert.fail(`broker ${id} was not started`)).stop('SIGKILL')));
    for (const id of ids) this.#brokers.delete(id);
  }

  /** Adds lines to the configuration of all nodes. */
  configure(...lines: string[]): void {
    for (const id of [1, 2, 3]) appendFileSync(join(this.directory, String(id), 'server.properties'), `${lines.join('\n')}\n`);
  }

  wipe(id: number): void {
    rmSync(join(this.directory, String(id), 'data'), { recursive: true });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#children].map((child) => child.stop('SIGKILL')));
    removeDirectory(this.directory);
  }
}

export function expectExit({ code, output }: Finished, expectedCode: number, expected: RegExp): void {
  assert.equal(code, expectedCode, output);
  assert.match(output, expected);
}
