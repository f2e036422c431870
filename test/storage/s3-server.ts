/** A real S3 server on loopback that can be killed and started again on its data. It shares its installation with run.sh. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { MissingProgramError } from '../peer/missing-program.ts';

export const s3Servers = {
  minio: { packageName: 'minio-server', executable: 'minio' },
  seaweedfs: { packageName: 'seaweedfs', executable: 'weed' },
} as const;
export type S3ServerName = keyof typeof s3Servers;

const installations = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'jackdaw');
const [user, password, bucket] = ['test-key', 'test-secret', 'jackdaw-test'];
/** Each has an HTTP port and a gRPC port. */
const seaweedComponents = ['s3', 'master', 'volume', 'filer'];

export class S3Server {
  readonly #name: S3ServerName;
  readonly #directory: string;
  /** The first is that of the S3 API. */
  readonly #ports: readonly number[];
  #child: ChildProcess | null = null;

  private constructor(name: S3ServerName, directory: string, ports: readonly number[]) {
    this.#name = name;
    this.#directory = directory;
    this.#ports = ports;
  }

  /** Installs the server if necessary, but does not start it. Rejects with MissingProgramError. */
  static async install(name: S3ServerName, parent: string): Promise<S3Server> {
    const { packageName } = s3Servers[name];
    const install = ['create', '-y', '-q', '-p', join(installations, packageName), '-c', 'conda-forge', packageName];
    if (!existsSync(programOf(name)) && spawnSync('micromamba', install).status !== 0) {
      throw new MissingProgramError(`${packageName} cannot be installed`, 'install micromamba');
    }
    mkdirSync(join(parent, name, 'data'), { recursive: true });
    return new S3Server(name, join(parent, name), await freePorts(2 * seaweedComponents.length));
  }

  /** The broker configs for this server. */
  get settings(): string[] {
    return [
      `jackdaw.store.url=s3://${bucket}/kafka`,
      `jackdaw.store.endpoint=http://127.0.0.1:${this.#ports[0]}`,
      `jackdaw.store.access.key.id=${user}`,
      `jackdaw.store.secret.access.key=${password}`,
    ];
  }

  async start(): Promise<void> {
    const { args, env } = this.#name === 'minio' ? this.#minioCommand() : this.#seaweedCommand();
    this.#child = spawn(programOf(this.#name), args, { cwd: this.#directory, env, stdio: 'ignore' });
    // Both servers accept connections before they can store an object.
    const canStore = async (): Promise<boolean> => (await this.#put(bucket)) && this.#put(`${bucket}/ready`, '--data', 'ready');
    await until(`${this.#name} stores an object`, canStore, { timeoutMs: 120_000, intervalMs: 300 });
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    this.#child = null;
  }

  #minioCommand(): { args: string[]; env: Record<string, string> } {
    const quiet = { MINIO_UPDATE: 'off', MINIO_CALLHOME_ENABLE: 'off', MINIO_BROWSER: 'off' };
    return {
      args: ['server', '--quiet', '--address', `127.0.0.1:${this.#ports[0]}`, 'data'],
      env: { HOME: this.#directory, MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: password, ...quiet },
    };
  }

  #seaweedCommand(): { args: string[]; env: Record<string, string> } {
    const identity = { name: 'test', actions: ['Admin'], credentials: [{ accessKey: user, secretKey: password }] };
    writeFileSync(join(this.#directory, 'identities.json'), JSON.stringify({ identities: [identity] }));
    const options = [
      '-dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.peers=none -master.telemetry=false',
      '-master.volumeSizeLimitMB=1024 -volume.max=64 -filer.localSocket=filer.sock',
      '-s3 -s3.config=identities.json -s3.localSocket=s3.sock -s3.port.iceberg=0',
      ...seaweedComponents.map((name, i) => `-${name}.port=${this.#ports[2 * i]} -${name}.port.grpc=${this.#ports[2 * i + 1]}`),
    ];
    return { args: ['server', ...options.join(' ').split(' ')], env: {} };
  }

  /** Resolves to whether the bucket or object exists afterwards. */
  async #put(path: string, ...more: string[]): Promise<boolean> {
    const options = ['--silent', '--output', '/dev/null', '--write-out', '%{http_code}', '--max-time', '10', '--noproxy', '*'];
    const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${user}:${password}`];
    const request = ['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD', '--request', 'PUT', ...more];
    const curl = spawn('curl', [...options, ...signed, ...request, `http://127.0.0.1:${this.#ports[0]}/${path}`]);
    const status = (await curl.stdout.toArray()).join('');
    return status === '200' || status === '409';
  }
}

function programOf(name: S3ServerName): string {
  const { packageName, executable } = s3Servers[name];
  return join(installations, packageName, 'bin', executable);
}
