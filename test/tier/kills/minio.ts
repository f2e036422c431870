/**
 * A MinIO server on loopback that can be killed and started again on its data. It shares its installation with
 * test/storage/run.sh.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MissingProgramError } from '../../peer/missing-program.ts';

const installation = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'jackdaw', 'minio-server');
const program = join(installation, 'bin', 'minio');
const [user, password, bucket] = ['test-key', 'test-secret', 'jackdaw-test'];

export class Minio {
  readonly #directory: string;
  readonly #port: number;
  #child: ChildProcess | null = null;

  constructor(directory: string, port: number) {
    this.#directory = directory;
    this.#port = port;
    const install = ['create', '-y', '-q', '-p', installation, '-c', 'conda-forge', 'minio-server'];
    if (existsSync(program) || spawnSync('micromamba', install).status === 0) return;
    throw new MissingProgramError('MinIO cannot be installed', 'install micromamba');
  }

  /** The broker configs for this server. */
  get settings(): string[] {
    return [
      `jackdaw.store.url=s3://${bucket}/tier`,
      `jackdaw.store.endpoint=http://127.0.0.1:${this.#port}`,
      `jackdaw.store.access.key.id=${user}`,
      `jackdaw.store.secret.access.key=${password}`,
    ];
  }

  async start(): Promise<void> {
    const env = { HOME: this.#directory, MINIO_ROOT_USER: user, MINIO_ROOT_PASSWORD: password };
    const quiet = { MINIO_UPDATE: 'off', MINIO_CALLHOME_ENABLE: 'off', MINIO_BROWSER: 'off' };
    const args = ['server', '--quiet', '--address', `127.0.0.1:${this.#port}`, join(this.#directory, 'minio')];
    this.#child = spawn(program, args, { env: { ...env, ...quiet }, stdio: 'ignore' });
    const deadline = performance.now() + 120_000;
    while (!(await this.#createBucket())) {
      if (performance.now() > deadline) throw new Error('MinIO did not start');
      await sleep(300);
    }
  }

  async kill(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit');
    this.#child = null;
  }

  /** Resolves to whether the bucket exists. */
  async #createBucket(): Promise<boolean> {
    const options = ['--silent', '--output', '/dev/null', '--write-out', '%{http_code}', '--max-time', '10', '--noproxy', '*'];
    const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${user}:${password}`];
    const request = ['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD', '--request', 'PUT'];
    const curl = spawn('curl', [...options, ...signed, ...request, `http://127.0.0.1:${this.#port}/${bucket}`]);
    const status = (await curl.stdout.toArray()).join('');
    return status === '200' || status === '409';
  }
}
