/**
 * Checks that SCRAM users imported from Kafka's metadata files can authenticate to Jackdaw with the same passwords.
 */
import { cpSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { apis, Cluster, deleteUser, listUsers, scramMechanismNames, setPassword, type ScramMechanismName } from '@jackdaw/client';
import { startTool } from './kafka-tool.ts';
import { runCommand, until, type Stage } from './stage.ts';

const metadata = '__cluster_metadata-0';

/** Creates the users early, so that they are in a metadata snapshot. Kafka's own tool hashes alice's password. */
export async function makeUsers(stage: Stage): Promise<void> {
  const user = ['--entity-type', 'users', '--entity-name', 'alice', '--add-config', 'SCRAM-SHA-512=[password=hers]'];
  const args = ['--bootstrap-server', stage.kafkaAddress, '--alter', ...user];
  // Retry, because the tool times out after a minute, which may be too short on a busy machine.
  await until('the user alice', () =>
    startTool(stage, { className: 'org.apache.kafka.tools.ConfigCommand', args }).ended.then(() => true),
  );
  for (const name of ['bob', 'gone']) {
    await setPassword(stage.from, name, { password: 'former', mechanisms: scramMechanismNames, iterations: 4_096 });
  }
}

/** Imports the users with the manual's `commands`, and returns any problems. */
export async function moveUsers(stage: Stage, commands: readonly string[]): Promise<string[]> {
  const { from, kafka, directory } = stage;
  const original = join(kafka.logDirs[0] ?? '', metadata);
  const snapshots = (): string[] => readdirSync(original).filter((name) => name.endsWith('.checkpoint'));
  const newestSnapshot = (): string => join(original, snapshots().sort().at(-1) ?? '');
  await until('a snapshot with users', async () => readFileSync(newestSnapshot()).includes('gone'));
  const problems: string[] = [];
  const names = await runCommand(stage, `jackdaw user import ${newestSnapshot()} --dry-run -o name`);
  if (names !== 'alice\nbob\ngone\n') problems.push(`the users of the snapshot are: ${names}`);

  // These changes are only in the log after the snapshot.
  await setPassword(from, 'bob', { password: 'his', mechanisms: scramMechanismNames, iterations: 8_192 });
  for (const user of await listUsers(from, ['gone'])) await deleteUser(from, user);
  await until('the changes at node 1', async () => {
    const { results } = await from.callNode(1, apis.describeUserScramCredentials, { users: null });
    return results.length === 2;
  });
  cpSync(original, join(directory, metadata), { recursive: true, filter: (path) => !/\.(part|tmp|\w*index)$/.test(path) });
  for (const command of commands) await runCommand(stage, command);
  const logins = [
    ['alice', 'hers', 'SCRAM-SHA-512', true],
    ['bob', 'his', 'SCRAM-SHA-256', true],
    ['bob', 'his', 'SCRAM-SHA-512', true],
    ['bob', 'former', 'SCRAM-SHA-512', false],
    ['gone', 'former', 'SCRAM-SHA-256', false],
  ] as const;
  await until('the users at broker 1', async () => {
    const { results } = await stage.to.callNode(1, apis.describeUserScramCredentials, { users: null });
    return results.length >= 2;
  });
  for (const [username, password, mechanism, isRight] of logins) {
    const isIn = await canLogIn(stage, { username, password, mechanism });
    const text = `${username} with the password "${password}" and ${mechanism} ${isIn ? 'logs in' : 'is rejected'}`;
    console.log(text);
    if (isIn !== isRight) problems.push(text);
  }
  return problems;
}

async function canLogIn(
  { loginAddress }: Stage,
  sasl: { readonly username: string; readonly password: string; readonly mechanism: ScramMechanismName },
): Promise<boolean> {
  try {
    await (await Cluster.connect({ bootstrapServers: loginAddress, sasl })).close();
    return true;
  } catch (error) {
    if (error instanceof Error && error.message.includes('Authentication failed')) return false;
    throw error;
  }
}
