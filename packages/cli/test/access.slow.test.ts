/**
 * Tests the `jackdaw acl`, `jackdaw user` and `jackdaw quota` commands against a broker with an authorizer.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { startCluster, type TestCluster } from '@jackdaw/testing';
import type { Finished } from './jackdaw-process.ts';
import { jackdaw } from './warm-jackdaw.ts';

let cluster: TestCluster;
const directory = mkdtempSync(join(tmpdir(), 'jackdaw-access-'));

before(async () => {
  const config = { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS;User:root' };
  cluster = await startCluster({ brokers: 1, config });
});

after(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true, force: true });
});

function run(command: string, input?: string): Promise<Finished> {
  const args = [...command.split(' '), '-b', cluster.bootstrapServers];
  return jackdaw(args, input === undefined ? {} : { input });
}

/** Runs the commands in order and checks each one's exit code and output. Later steps depend on earlier ones. */
async function expectOutputs(steps: readonly (readonly [words: string, code: number, output: RegExp])[]): Promise<void> {
  for (const [command, code, output] of steps) {
    const { stdout, stderr, code: given } = await run(command);
    assert.match(stdout + stderr, output, command);
    assert.equal(given, code, command);
  }
}

test('ACLs can be created, listed, tested and removed', async () => {
  await expectOutputs([
    ['acl list', 0, /^no ACLs: only super\.users have access/],
    ['acl allow alice produce --topic orders-*', 0, /User:alice write topic orders-\* +allowed\n/],
    [
      'acl deny * all --topic orders-secret --host 192.0.2.0/24',
      0,
      /User:\* all topic orders-secret from 192\.0\.2\.0\/24 +denied/,
    ],
    [
      'acl list --topic orders-secret -o name',
      0,
      /^User:\* deny all topic orders-secret\n(User:alice allow \w+ topic orders-\*\n){3}$/,
    ],
    ['acl test alice write --topic orders-secret', 0, /allowed +allow write topic orders-\* for User:alice from \*/],
    ['acl test alice write --topic orders-secret --host 192.0.2.9', 1, /refused +deny all topic orders-secret for User:\*/],
    ['acl test bob read --topic orders-1', 1, /refused +no ACL allows it/],
    ['acl test root alter --cluster', 0, /allowed +in super\.users/],
    ['acl remove alice write --topic orders-* -y', 0, /User:alice +allow +write/],
    [
      'acl list alice -o kafka',
      0,
      /^Current ACLs for resource `ResourcePattern\(resourceType=TOPIC, name=orders-, patternType=PREFIXED\)`: \n/,
    ],
    ['acl remove alice', 2, /2 ACL\(s\) .* requires confirmation/],
    ['acl remove alice -y', 0, /2 ACL\(s\) at .* will be deleted/],
    ['acl remove alice', 0, /no matching ACLs/],
  ]);
});

test('a literal name with an asterisk is not listed like a prefix', async () => {
  await expectOutputs([
    ['acl allow odd read --group g* --resource-pattern-type literal', 0, /group g\* \(literal\) +allowed/],
    ['acl allow odd read --group g*', 0, /group g\* +allowed/],
    ['acl remove odd -y -o name', 0, /^User:odd allow read group g\* \(literal\)$/m],
  ]);
});

test('a principal that looks like a list is rejected, but a name that contains commas can be denied', async () => {
  await expectOutputs([
    ['acl deny al,bob write --topic lists', 1, /counts as one name.*\nhint: .*--for-later/],
    ['acl deny User:CN=al;User:CN=bob write --topic lists', 1, /counts as one name/],
    ['acl deny CN=al,O=Example write --topic lists --host 0.0.0.0/0', 0, /denied/],
    ['acl deny Doe,Jane write --topic lists --for-later', 0, /denied/],
    ['user create Doe,John --password secret-enough', 0, /Doe,John/],
    ['acl deny Doe,John write --topic lists', 0, /denied/],
    ['acl remove --topic lists -y', 0, /Doe,Jane/],
    ['user delete Doe,John -y', 0, /Doe,John/],
  ]);
});

test('a user who deletes several users, including itself, deletes all of them', async (context) => {
  const secured = await startCluster({ secure: true, config: { 'super.users': 'User:admin;User:root' } });
  context.after(() => secured.stop());
  const { ca, username, password } = secured.login ?? assert.fail();
  assert.equal(username, 'admin');
  const caFile = join(directory, 'ca.pem');
  writeFileSync(caFile, ca);
  const runAs = (user: string, command: string) => {
    const login = ['security.protocol=SASL_SSL', `ssl.ca.location=${caFile}`, 'sasl.mechanism=SCRAM-SHA-512'];
    login.push(`sasl.username=${user}`, `sasl.password=${password}`);
    const args = [...command.split(' '), '-b', secured.bootstrapServers, ...login.flatMap((one) => ['-X', one])];
    return jackdaw(args, { input: password });
  };
  for (const name of ['root', 'al']) await runAs('admin', `user create ${name} --password-file -`);
  const { code, stderr } = await runAs('admin', 'user delete admin al -y');
  assert.equal(code, 0, stderr);
  assert.equal((await runAs('root', 'user list -o name')).stdout, 'root\n');
});

test('without an authorizer, a DENY is stored only with --for-later, and an ALLOW always', async (context) => {
  const open = await startCluster({ brokers: 1 });
  context.after(() => open.stop());
  const acl = (words: string): Promise<Finished> => jackdaw(['acl', ...words.split(' '), '-b', open.bootstrapServers]);
  const denied = await acl('deny rita read --topic now');
  assert.equal(denied.code, 1);
  assert.match(denied.stderr, /no effect until authorizer\.class\.name.*\nhint: .*--for-later/);
  for (const words of ['deny rita read --topic later --for-later', 'allow rita read --topic open'])
    assert.match((await acl(words)).stderr, /warning: ACLs are not enforced/);
  assert.equal((await acl('list -o name')).stdout, 'User:rita deny read topic later\nUser:rita allow read topic open\n');
});

test('invalid ACL, user and quota arguments are rejected with a hint', async () => {
  await expectOutputs([
    ['acl allow alice read', 2, /no resource specified\nhint: specify --topic/],
    ['acl allow alice raed --topic t', 2, /operation "raed" does not apply to a topic\nhint: did you mean read\?/],
    ['acl allow alice write --group g', 2, /operation "write" does not apply to a group\nhint: /],
    ['acl allow alice read --topic t --resource-pattern-type x', 2, /"x" is neither literal nor prefixed/],
    ['acl remove', 2, /no ACLs specified: name a user or a resource/],
    ['acl test alice read --topic *', 2, /only a specific topic can be tested, not a pattern/],
    ['acl allow alice read --topic t --host nowhere', 2, /"nowhere" is not an IP address/],
    ['acl deny user:rita read --topic t', 2, /"user:rita" matches no user\nhint: write User:rita/],
    ['acl deny team-* read --topic t', 2, /principals have no wildcards/],
    ['acl deny rita read --topic blue-* --resource-pattern-type literal', 2, /not a wildcard\nhint: use the prefix "blue-"/],
    ['acl deny rita read --topic * --resource-pattern-type prefixed', 2, /the literal name \* for all resources/],
    ['acl deny rita read --group *-eu', 2, /not a wildcard/],
    ['acl deny rita read --topic a,b', 2, /an ACL for each topic/],
    ['acl deny rita read --topic orders|payments', 2, /no topic can match.*'orders\|payments' contains/],
    ['acl deny rita read --topic "pay*', 2, /no topic can match/],
    ['acl deny User:User:rita read --topic t', 2, /hint: write User:rita/],
    ['acl deny rita read --group a,b', 2, /an ACL for each group/],
    ['acl deny rita read --topic t --host 0.0.0.0', 2, /no client has the address 0\.0\.0\.0\nhint: use the host \*/],
    ['acl deny rita read --topic t --host ::', 2, /no client has the address ::/],
    ['user create User:alice --password x', 2, /omit the User: prefix: alice/],
    ['quota set produce=1', 2, /whose quota\?/],
    ['quota set prodce=1 --user a', 2, /did you mean produce\?/],
    ['quota set produce=10x --user a', 2, /"10x" is not a number of bytes/],
    ['quota set connections=1 --user a', 2, /the connections quota does not apply to users/],
    ['quota set produce=1 --user a --user-defaults', 2, /--user-defaults cannot be combined with a name/],
    ['quota remove --user nobody', 1, /no matching quota/],
  ]);
});

test('passwords are read from a file, standard input or, with a warning, the command line', async () => {
  const file = join(directory, 'password');
  writeFileSync(file, 'first\n');
  await expectOutputs([
    [`user create alice --password-file ${file}`, 0, /alice +created/],
    [`user create alice --password-file ${file}`, 1, /user "alice" already exists/],
    ['user create bob --password seen --mechanism scram-sha-256', 0, /warning: --password is visible to other users/],
    ['user create carl', 2, /cannot prompt for the password without a terminal/],
    ['user list', 0, /alice +SCRAM-SHA-256, SCRAM-SHA-512\nbob +SCRAM-SHA-256\n/],
    ['acl allow alice read --topic t', 0, /allowed/],
  ]);
  const changed = await run('user password alice --password-file - --mechanism SCRAM-SHA-512', 'second');
  assert.match(changed.stderr, /the old password is still valid for SCRAM-SHA-256/);
  assert.match((await run('user password alice --password-file -', 'a\nb\n')).stderr, /more than one line/);
  assert.match(
    (await run('user password bob --password-file -', 'a \r\n\r\n')).stderr,
    /spaces around the password are part of it/,
  );
  assert.match((await run('user password alice --password-file -', '')).stderr, /the password is empty/);
  await expectOutputs([
    ['user delete alice', 2, /credentials of alice .* requires confirmation/],
    ['user delete alice -y', 0, /1 ACL\(s\) still refer to User:alice/],
    ['user delete alice', 1, /user "alice" does not exist/],
  ]);
});

test('the hint of user delete quotes the name for the shell', { skip: process.platform === 'win32' }, async () => {
  await run('user create a;b --password-file -', 'secret');
  await expectOutputs([
    ['acl allow User:a;b read --topic t', 0, /allowed/],
    ['user delete a;b -y', 0, /acl remove 'User:a;b'/],
  ]);
  await run('acl remove User:a;b --yes');
});

test('quotas can be set, listed in table and Kafka formats, and removed', async () => {
  await expectOutputs([
    ['quota set produce=10MB consume=20MiB/s --user alice', 0, /user alice +9\.5 MiB\/s +20 MiB\/s/],
    ['quota set request=50% --user alice --client-id app', 0, /user alice, client app .*50%/],
    ['quota set connections=20 --ip-defaults', 0, /every address .*20\/s/],
    ['quota list -o kafka', 0, /user-principal 'alice' are producer_byte_rate=1\.0E7, consumer_byte_rate=2\.097152E7\n/],
    ['quota remove produce --user alice', 0, /user alice +- +20 MiB\/s/],
    ['quota remove --user alice', 0, /no quotas remain/],
    ['quota list --user alice', 0, /^WHOSE.*\nuser alice, client app .*\n$/],
  ]);
});

test('a group ACL can be tested, and needs --for-later until the groups claim is configured', async () => {
  const warning = /Group: ACLs have no effect until jackdaw\.sasl\.oauthbearer\.groups\.claim\.name is set/;
  await expectOutputs([
    ['acl allow Group:/sales read --topic leads', 1, warning],
    ['acl allow Group:/sales read --topic leads --for-later', 0, warning],
    ['acl deny Group:/contractors read --topic leads --for-later', 0, warning],
    ['acl test ann read --topic leads --member-of /sales', 0, /allow read topic leads for Group:\/sales/],
    ['acl test ann read --topic leads --member-of /sales --member-of /contractors', 1, /deny .* for Group:\/contractors/],
  ]);
  assert.match(cluster.logs(), warning);
});
