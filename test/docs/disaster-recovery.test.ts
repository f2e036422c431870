/**
 * Follows docs/disaster-recovery.md with three broker processes. Two are killed: one loses its disk, and one returns later with
 * its old metadata. Each command runs in its node's directory, so that it finds that node's server.properties.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePorts } from '@jackdaw/testing';
import { waitFor } from '../faults/wait.ts';
import { blocksOf, commandsOf, pages, root } from './manual.ts';

interface Finished {
  readonly code: number | null;
  readonly output: string;
  readonly stdout: string;
}

const timeoutMs = 120_000;
const page = pages.find(({ path }) => path === 'docs/disaster-recovery.md') ?? assert.fail('the page is missing');
const documented = blocksOf(page)
  .flatMap(commandsOf)
  .map(({ text }) => text);

class Machines {
  /** The documented commands that have been run. */
  readonly followed = new Set<string>();
  readonly #directory = mkdtempSync(join(tmpdir(), 'jackdaw-disaster-'));
  readonly #children = new Set<ChildProcess>();
  readonly #brokers = new Map<number, ChildProcess>();
  readonly #bootstrap: string;

  constructor(ports: readonly number[]) {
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
      mkdirSync(join(this.#directory, String(id)));
      writeFileSync(join(this.#directory, String(id), 'server.properties'), `${lines.join('\n')}\n`);
    }
  }

  /** Runs a command on a machine. `extra` holds the arguments that the page does not show, such as `--yes`. */
  async run(
    id: number,
    command: string,
    { extra = [], input = '' }: { extra?: string[]; input?: string } = {},
  ): Promise<Finished> {
    if (documented.includes(command)) this.followed.add(command);
    const args = [`${root}packages/cli/bin/jackdaw.js`, ...command.split(' ').slice(1), ...extra];
    const env = { ...process.env, NO_COLOR: '1', JACKDAW_BOOTSTRAP_SERVER: this.#bootstrap };
    const child = spawn(process.execPath, args, { cwd: join(this.#directory, String(id)), env });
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

  wipe(id: number): void {
    rmSync(join(this.#directory, String(id), 'data'), { recursive: true });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#children].map(killProcess));
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function killProcess(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

function expectExit({ code, output }: Finished, expectedCode: number, expected: RegExp): void {
  assert.equal(code, expectedCode, output);
  assert.match(output, expected);
}

test('the commands of the page recover a cluster that has lost two of its three voters', async (t) => {
  const machines = new Machines(await freePorts(6));
  t.after(() => machines.close());
  const recover = 'jackdaw server recover-quorum -c server.properties';
  const rejoin = 'jackdaw server rejoin -c server.properties';
  const yes = { extra: ['--yes'] };

  for (const id of [1, 2, 3]) void machines.start(id);
  await machines.until('jackdaw cluster ping', /3 running/);
  await machines.until('jackdaw topic create orders --partitions 1 --replication-factor 3');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'one\ntwo\n' }), 0, /^/);
  await machines.kill(2, 3);
  expectExit(await machines.run(1, recover, yes), 1, /DIRECTORY_IN_USE[^]*stop this node first/);
  await machines.kill(1);

  expectExit(await machines.run(1, `${recover} --dry-run`), 0, /Voters:? +1, 2, 3[^]*What may be lost[^]*nothing was changed/);
  expectExit(await machines.run(1, recover), 2, /add --yes to confirm/);
  expectExit(await machines.run(1, recover, yes), 0, /the quorum is recovered/);
  void machines.start(1);
  await machines.until('jackdaw quorum status', /Leader:? +1/);

  // The former majority returns. Both stop, and stay stopped even when the recovered node is out of reach.
  const returning = (): Promise<Finished[]> => Promise.all([machines.start(2), machines.start(3)]);
  for (const finished of await returning()) expectExit(finished, 1, /QUORUM_RECOVERED[^]*server rejoin/);
  await machines.kill(1);
  for (const finished of await returning()) expectExit(finished, 1, /QUORUM_RECOVERED/);

  expectExit(await machines.run(2, rejoin, yes), 0, /node 2 can start/);
  machines.wipe(3);
  for (const id of [1, 2, 3]) void machines.start(id);
  await machines.until('jackdaw cluster ping', /3 running/);
  await machines.until('jackdaw quorum add 2');
  await machines.until('jackdaw quorum add 3', /the voters are 1, 2, 3/);
  await machines.until('jackdaw cluster health --exit-code');
  await machines.until('jackdaw topic config set orders unclean.leader.election.enable=true');
  await machines.until('jackdaw topic config unset orders unclean.leader.election.enable');
  expectExit(await machines.run(1, 'jackdaw produce orders', { input: 'three\n' }), 0, /^/);
  assert.equal(await machines.until('jackdaw consume orders --from-beginning -n 3'), 'one\ntwo\nthree\n');
  assert.deepEqual(machines.followed, new Set(documented));
});
