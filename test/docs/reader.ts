/**
 * Simulates a reader who follows one page of the manual. Sets up what the page expects (a clone, a cluster and some files) and
 * runs its commands.
 *
 * Ports and addresses are specific to this run. `replacements` lists every difference from the page's text.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '@jackdaw/harness';
import { endless } from './command-tables.ts';
import { blocksOf, pages, root, type Command } from './manual.ts';
import { Terminal, type Finished } from './terminal.ts';

/**
 * Repository entries that are not linked into the fake clone: a real cluster may be using ./data, and the clone is not a
 * worktree.
 */
const ownNames: ReadonlySet<string> = new Set(['.git', 'data']);
/** The Kafka, gRPC, admin and registry ports of three brokers, plus ports for brokers that the page starts itself. */
const portCount = 18;

interface ClusterNeeds {
  readonly hasUsers: boolean;
  readonly isTiered: boolean;
  readonly isAudited: boolean;
}

export class Reader {
  readonly #terminal: Terminal;
  readonly #port: number;

  private constructor(port: number) {
    this.#port = port;
    const directory = mkdtempSync(join(tmpdir(), 'jackdaw-manual-'));
    // Fake a clone with symlinks. New entries such as ./data stay private to this reader.
    for (const name of readdirSync(root)) if (!ownNames.has(name)) symlinkSync(root + name, join(directory, name));
    this.#terminal = new Terminal(directory, {
      JACKDAW_BOOTSTRAP_SERVER: `127.0.0.1:${port},127.0.0.1:${port + 1},127.0.0.1:${port + 2}`,
      JACKDAW_DEV_DIR: join(directory, 'cluster'),
    });
    for (const [name, text] of files(port)) writeFileSync(join(directory, name), text);
  }

  static async create(): Promise<Reader> {
    return new Reader(await consecutivePorts(portCount));
  }

  /** Starts the cluster and creates the topic that the page expects. */
  async startCluster({ hasUsers, isTiered, isAudited }: ClusterNeeds): Promise<void> {
    const options = (isTiered ? ' --tiered' : '') + (isAudited ? ' --set jackdaw.audit.topic.enable=true' : '');
    await this.type((hasUsers ? 'jackdaw dev up --detach' : withoutUsers) + options);
    await this.type('jackdaw topic create orders --partitions 3 --replication-factor 3');
    await this.type('seq 20 | jackdaw produce orders');
    // The brokers create the audit topic in the background.
    if (isAudited)
      await until('the audit topic', async () => (await this.#terminal.run('jackdaw audit')).code === 0, { timeoutMs: 60_000 });
  }

  /** Runs a command, and throws unless it succeeds and prints what the page shows. */
  async follow({ text, shown }: Command): Promise<void> {
    const kind = endless.find(({ command }) => command.test(text));
    if (kind === undefined) {
      if (shown === null) await this.type(text);
      else expectShown(text, shown, await this.#terminal.run(this.#applyReplacements(text)));
      return;
    }
    const running = await this.#terminal.watch(this.#applyReplacements(text), kind.prints);
    if (kind.stays !== true) expectDone(text, await this.#terminal.interrupt(running));
  }

  async type(text: string): Promise<void> {
    if (text.includes(segment)) this.#provideSegment();
    expectDone(text, await this.#terminal.run(this.#applyReplacements(text)));
  }

  async close(): Promise<void> {
    await this.#terminal.close();
    const { directory } = this.#terminal;
    if (existsSync(join(directory, 'cluster/dev.json'))) await this.#terminal.run('jackdaw dev down');
    rmSync(directory, { recursive: true, force: true });
  }

  #applyReplacements(text: string): string {
    return replacements(this.#port).reduce((changed, [theirs, ours]) => changed.replaceAll(theirs, ours), text);
  }

  /** Links a segment of the `orders` topic into the working directory. Every broker has a replica, so any one will do. */
  #provideSegment(): void {
    const { directory } = this.#terminal;
    if (!existsSync(join(directory, segment))) {
      symlinkSync(join(directory, 'cluster/broker-1/orders-0', segment), join(directory, segment));
    }
  }
}

const segment = '00000000000000000000.log';
/** A placeholder command that starts a cluster without an authorizer. */
const withoutUsers = 'jackdaw dev up, without users';

function replacements(port: number): readonly (readonly [string, string])[] {
  const ports = `--port ${port} --grpc-port ${port + 3} --admin-port ${port + 6} --registry-port ${port + 15}`;
  // Enable the authorizer so that ACLs can be created, and make unauthenticated clients super users.
  const authorizer = '--set authorizer.class.name=StandardAuthorizer --set super.users=User:ANONYMOUS';
  // The joining broker runs next to this reader's cluster, with separate ports and a separate data directory.
  const joining =
    `jackdaw server start --join localhost:${port + 3},localhost:${port + 4} --data-dir ./joined ` +
    `--set admin.port=-1 --listeners PLAINTEXT://localhost:${port + 13},CONTROLLER://localhost:${port + 14}`;
  return [
    ['jackdaw server start --join host-1:9192,host-2:9192', joining],
    ['npm start', `npm start -- ${ports}`],
    [withoutUsers, `jackdaw dev up ${ports} --detach`],
    ['jackdaw dev up --detach', `jackdaw dev up --detach ${ports} ${authorizer}`],
    ['localhost:9644', `localhost:${port + 6}`],
    ['localhost:8081', `localhost:${port + 15}`],
    ['jackdaw-1:9092', `localhost:${port}`],
    ['npm run sim --', 'node packages/sim/dist/src/main.js'],
  ];
}

/** Returns the files that commands refer to. The broker configs are the manual's, with local addresses. */
function files(port: number): readonly (readonly [string, string])[] {
  const shown = shownFile('docs/operate/install.md', 'server.properties');
  const joining = shownFile('docs/operate/scaling.md', 'broker-4.properties');
  const voter = `1@localhost:${port + 9}`;
  const configuration = (id: number): string =>
    shown
      .replace('node.id=1', `node.id=${id}\nadmin.port=-1`)
      .replace('1@host-1:9192,2@host-2:9192,3@host-3:9192', voter)
      .replace('PLAINTEXT://:9092,CONTROLLER://:9192', `PLAINTEXT://:${port + 10 + id},CONTROLLER://:${port + 8 + id}`)
      .replace('host-1:9092', `localhost:${port + 10 + id}`)
      .replace('/var/lib/jackdaw/data', `./broker-${id}`);
  return [
    ['server.properties', configuration(1)],
    ['broker-1.properties', configuration(1)],
    ['broker-2.properties', configuration(2)],
    [
      'broker-4.properties',
      joining.replace('host-4:9092', `localhost:${port + 13}`).replace('host-4:9192', `localhost:${port + 14}`),
    ],
    ['admin.txt', 'a password of a test\n'],
    ['alice.txt', 'a password of a test\n'],
    ['order.avsc', '{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}\n'],
    ['data.txt', 'id-9 => {"amount":200}\n'],
  ];
}

/** Returns the page's code block whose first line is a comment with the file's name. */
function shownFile(page: string, name: string): string {
  const blocks = pages.filter(({ path }) => path === page).flatMap(blocksOf);
  const block = blocks.find(({ text }) => text.startsWith(`# ${name}\n`));
  if (block === undefined) throw new Error(`${page} does not show ${name}`);
  return block.text;
}

function expectDone(text: string, { code, output }: Finished): void {
  if (code !== 0 && code !== 130) throw new Error(`${text}: exit code ${code}, and it printed\n${output}`);
}

/** Checks that the words of the documented output appear in the actual output, in order. Numbers and ids may differ. */
export function expectShown(text: string, shown: string, { output }: Finished): void {
  let position = 0;
  for (const [word] of shown.matchAll(/[A-Za-z_]{3,}/g)) {
    const found = output.indexOf(word, position);
    if (found < 0) throw new Error(`${text}: the page shows "${word}", and it printed\n${output}`);
    position = found + word.length;
  }
}

/** Finds `count` consecutive free ports below the ephemeral range, and returns the first. */
async function consecutivePorts(count: number): Promise<number> {
  for (let tries = 0; tries < 100; tries++) {
    const first = 20_000 + count * Math.floor((Math.random() * 6_000) / count);
    const found = await Promise.all(Array.from({ length: count }, (_, i) => isFree(first + i)));
    if (!found.includes(false)) return first;
  }
  throw new Error(`no ${count} free ports in a row`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, () => server.close(() => resolve(true)));
  });
}
