/**
 * An emulator of Azure Blob Storage or Google Cloud Storage on loopback, which can be killed and started again on its data.
 *
 * Neither emulator is durable: Azurite saves its index every five seconds, and fake-gcs-server writes an object in two steps.
 * Clients therefore connect through a relay. `kill` cuts their connections at once, as a crash would, but lets the emulator
 * finish its writes before the process ends.
 */
import { spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { TestProcess, type LaunchCommand } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { cached } from '../clients/matrix/cache.ts';
import { install } from '../clients/matrix/run-program.ts';

export const emulatorNames = ['azurite', 'fake-gcs-server'] as const;
export type EmulatorName = (typeof emulatorNames)[number];

/** Makes Azurite serve HTTPS and accept access tokens. */
export type EmulatorTls = Readonly<Record<'caFile' | 'certificateFile' | 'keyFile', string>>;

const versions = { azurite: '3.38.0', 'fake-gcs-server': 'v1.56.1' };
const [account, key, bucket] = ['testaccount', Buffer.from('a key for tests').toString('base64'), 'jackdaw-test'];

export class Emulator {
  /** The addresses from which clients have connected. */
  readonly clientAddresses = new Set<string | undefined>();
  readonly #name: EmulatorName;
  readonly #installation: string;
  readonly #directory: string;
  readonly #ports: { readonly relay: number; readonly own: number };
  readonly #tls: EmulatorTls | undefined;
  readonly #relay: Server = createServer({ noDelay: true }, (socket) => this.#forward(socket));
  readonly #sockets = new Set<Socket>();
  #process: TestProcess | null = null;

  private constructor(name: EmulatorName, installation: string, directory: string, ports: readonly number[], tls?: EmulatorTls) {
    this.#name = name;
    this.#installation = installation;
    this.#directory = directory;
    this.#ports = { relay: ports[0] ?? 0, own: ports[1] ?? 0 };
    this.#tls = tls;
  }

  /** Installs the emulator if necessary, but does not start it. Rejects with MissingProgramError. */
  static async install(name: EmulatorName, parent: string, tls?: EmulatorTls): Promise<Emulator> {
    const installation = await cached(`stores/${name}-${versions[name]}`, (directory) =>
      name === 'azurite'
        ? install(name, ['npm', 'install', '--prefix', directory, '--ignore-scripts', '--no-audit', `azurite@${versions[name]}`])
        : install(name, [
            'env',
            `GOBIN=${directory}`,
            'CGO_ENABLED=0',
            'go',
            'install',
            `github.com/fsouza/${name}@${versions[name]}`,
          ]),
    );
    mkdirSync(join(parent, name), { recursive: true });
    return new Emulator(name, installation, join(parent, name), await freePorts(2), tls);
  }

  get url(): string {
    return `${this.#name === 'azurite' ? 'az' : 'gs'}://${bucket}/kafka`;
  }

  get endpoint(): string {
    return this.#endpointAt(this.#ports.relay);
  }

  /** The broker configs for this emulator. */
  get settings(): string[] {
    const credentials =
      this.#name === 'azurite'
        ? [`jackdaw.store.azure.account.name=${account}`, `jackdaw.store.azure.account.key=${key}`]
        : ['jackdaw.store.gcs.credentials.default=false'];
    return [`jackdaw.store.url=${this.url}`, `jackdaw.store.endpoint=${this.endpoint}`, ...credentials];
  }

  /** The variables for packages/store/test/real-servers/emulators.ts. */
  get variables(): Record<string, string> {
    const azure = { STORE_ACCOUNT: account, STORE_ACCOUNT_KEY: key, STORE_SAS_TOKEN: accountSas() };
    return { STORE_URL: this.url, STORE_ENDPOINT: this.endpoint, ...(this.#name === 'azurite' && azure) };
  }

  async start(): Promise<void> {
    this.#process = new TestProcess(this.#command(), { name: this.#name, cwd: this.#directory });
    await this.#process.whenReady(() => this.#createBucket(), { timeoutMs: 120_000, intervalMs: 300 });
    await once(this.#relay.listen(this.#ports.relay, '127.0.0.1'), 'listening');
  }

  async kill(): Promise<void> {
    this.#relay.close();
    for (const socket of this.#sockets) socket.resetAndDestroy();
    // fake-gcs-server exits at once on any signal, but this request waits for the lock that its writes hold.
    if (this.#name === 'fake-gcs-server') await this.#createBucket();
    await this.#process?.stop('SIGTERM', 60_000);
    this.#process = null;
  }

  #endpointAt(port: number): string {
    return `${this.#tls === undefined ? 'http' : 'https'}://127.0.0.1:${port}${this.#name === 'azurite' ? `/${account}` : ''}`;
  }

  #command(): LaunchCommand {
    const port = String(this.#ports.own);
    if (this.#name === 'fake-gcs-server') {
      const args = ['-scheme', 'http', '-host', '127.0.0.1', '-port', port, '-filesystem-root', 'data', '-log-level', 'error'];
      return { file: join(this.#installation, this.#name), args, env: {} };
    }
    const program = join(this.#installation, 'node_modules/azurite/dist/src/blob/main.js');
    const tls =
      this.#tls === undefined ? [] : ['--cert', this.#tls.certificateFile, '--key', this.#tls.keyFile, '--oauth', 'basic'];
    const args = [
      program,
      '--disableTelemetry',
      '--silent',
      '--blobHost',
      '127.0.0.1',
      '--blobPort',
      port,
      '--location',
      '.',
      ...tls,
    ];
    return { file: process.execPath, args, env: { AZURITE_ACCOUNTS: `${account}:${key}` } };
  }

  #forward(client: Socket): void {
    const upstream = connect({ host: '127.0.0.1', port: this.#ports.own, noDelay: true });
    this.clientAddresses.add(client.remoteAddress);
    this.#sockets.add(client);
    client.on('error', () => undefined);
    upstream.on('error', () => client.destroy());
    client.on('close', () => {
      this.#sockets.delete(client);
      upstream.destroy();
    });
    client.pipe(upstream).pipe(client);
  }

  /** Resolves to whether the bucket exists afterwards. */
  async #createBucket(): Promise<boolean> {
    const endpoint = this.#endpointAt(this.#ports.own);
    const request =
      this.#name === 'azurite'
        ? ['--request', 'PUT', '--header', 'content-length: 0', `${endpoint}/${bucket}?restype=container&${accountSas()}`]
        : ['--header', 'content-type: application/json', '--data', JSON.stringify({ name: bucket }), `${endpoint}/storage/v1/b`];
    const options = ['--silent', '--output', '/dev/null', '--write-out', '%{http_code}', '--max-time', '10', '--noproxy', '*'];
    const curl = spawn('curl', [...options, ...(this.#tls === undefined ? [] : ['--cacert', this.#tls.caFile]), ...request]);
    return ['200', '201', '409'].includes((await curl.stdout.toArray()).join(''));
  }
}

/** Returns a shared access signature that allows everything in the account. */
function accountSas(): string {
  const [sp, ss, srt, se, sv] = ['rwdlc', 'b', 'sco', '2100-01-01T00:00:00Z', '2019-12-12'];
  const signed = [account, sp, ss, srt, '', se, '', '', sv, ''].join('\n');
  const sig = createHmac('sha256', Buffer.from(key, 'base64')).update(signed).digest('base64');
  return new URLSearchParams({ sv, ss, srt, sp, se, sig }).toString();
}
