/** Runs a PostgreSQL server in a temporary directory. It requires a password on its TCP port. */
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { makeDirectory } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { install } from '../clients/matrix/run-program.ts';
import { timeoutMs, until, type Workspace } from './workspace.ts';

const postgresVersion = '18.6';
/** PostgreSQL does not run as root. */
const asUser = process.getuid?.() === 0 ? 'setpriv --reuid=65534 --regid=65534 --clear-groups' : '';

export interface Postgres {
  readonly port: number;
  readonly version: string;
  /** Runs statements as the superuser, each in its own transaction. */
  sql(database: string, statements: string): Promise<void>;
  restart(): Promise<void>;
}

/** Returns the directory with the programs of Debian's PostgreSQL server, if that is installed. */
export function findSystemPostgres(): string | undefined {
  const parent = '/usr/lib/postgresql';
  const directories = existsSync(parent) ? readdirSync(parent).map((version) => join(parent, version, 'bin')) : [];
  return directories.findLast((bin) => existsSync(join(bin, 'postgres')));
}

/** Without `systemBin`, the server comes from conda-forge. */
export async function startPostgres(workspace: Workspace, systemBin?: string): Promise<Postgres> {
  // The user `nobody` may be unable to read root's cache, so the server is installed here. micromamba caches the downloads.
  const home = makeDirectory('postgres');
  const [prefix, state] = [join(home, 'installed'), join(home, 'state')];
  const spec = `postgresql=${postgresVersion}`;
  if (systemBin === undefined)
    await install('PostgreSQL', ['micromamba', 'create', '-y', '-q', '-p', prefix, '-c', 'conda-forge', spec]);
  chmodSync(home, 0o755);
  mkdirSync(state, 0o700);
  if (asUser !== '') await workspace.run(`chown 65534 ${state}`);

  const [port = 0] = await freePorts(1);
  const [bin, data] = [systemBin ?? join(prefix, 'bin'), join(state, 'data')];
  const connection = `-h ${state} -p ${port} -U postgres`;
  await workspace.run(`${asUser} ${bin}/initdb -D ${data} -U postgres --auth-host=scram-sha-256 --no-sync --no-locale -E UTF8`);
  const start = async () => {
    // SIGQUIT makes the server end its child processes and free its shared memory at once.
    const started = workspace.serve(`${asUser} ${bin}/postgres -D ${data} -h 127.0.0.1 -p ${port} -k ${state}`, 'SIGQUIT');
    await until('PostgreSQL is ready', () => {
      started.expectAlive();
      return workspace.run(`${bin}/pg_isready ${connection}`);
    });
    return started;
  };
  let server = await start();
  return {
    port,
    version: (await workspace.run(`${bin}/postgres --version`)).trim(),
    async sql(database, statements) {
      const file = workspace.save('statements.sql', statements);
      await workspace.run(`${bin}/psql ${connection} -v ON_ERROR_STOP=1 -f ${file} ${database}`);
    },
    async restart() {
      await server.stop('SIGINT', timeoutMs);
      server = await start();
    },
  };
}
