/** rsyslog delivers every message as JSON, also after a broker is killed and after the whole cluster was down. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { unpackDebian } from './programs.ts';
import type { Section } from './section.ts';
import { timeoutMs, until, type Workspace } from './workspace.ts';

interface Entry {
  readonly time: string;
  readonly host: string;
  readonly message: string;
}

const messagesPerRound = 200;

export async function followRsyslog(section: Section, workspace: Workspace): Promise<string> {
  const { brokers } = workspace;
  const configuration = workspace.save('jackdaw.conf', section.block('text'));
  await workspace.run(section.command('create logs'));
  await startRsyslog(workspace, configuration);
  await workspace.run(section.command('logger'));

  const consume = section.command('jackdaw consume');
  const messages = ['order 17 was paid'];
  const expectMessages = (): Promise<boolean> =>
    until(`${messages.length} messages`, async () => {
      const entries = (await workspace.consume(consume)).filter((line) => line !== '').map((line) => JSON.parse(line) as Entry);
      assert.ok(entries.every(({ time, host }) => Date.parse(time) > 0 && host !== ''));
      assert.deepEqual(new Set(entries.map(({ message }) => message.trim())), new Set(messages));
      return true;
    });
  const log = async (): Promise<void> => {
    const added = Array.from({ length: messagesPerRound }, (_, i) => `order "${messages.length + i}" was sent`);
    for (const message of added) messages.push(message);
    await workspace.run(`logger --tag shop --file ${workspace.save('messages.txt', `${added.join('\n')}\n`)}`);
  };
  await expectMessages();
  await workspace.killLeader('logs');
  await log();
  await expectMessages();
  await brokers.kill(...brokers.nodeIds);
  await log();
  for (const nodeId of brokers.nodeIds) brokers.start(nodeId);
  await expectMessages();
  return `${messages.length} messages arrived`;
}

/** Starts a private rsyslog that includes the file, and directs `logger` to its socket instead of the system's. */
async function startRsyslog(workspace: Workspace, included: string): Promise<void> {
  const unpacked = await unpackDebian(['rsyslog', 'rsyslog-kafka', 'librdkafka1', 'libestr0', 'libfastjson4']);
  const architecture = readdirSync(join(unpacked, 'usr/lib')).find((name) => name.includes('-linux-'));
  const libraries = join(unpacked, 'usr/lib', architecture ?? assert.fail('the packages have no libraries'));
  const socket = join(workspace.directory, 'log.sock');
  const lines = [
    'module(load="imuxsock" SysSock.Use="off")',
    `input(type="imuxsock" Socket="${socket}")`,
    `include(file="${included}")`,
  ];
  const main = workspace.save('rsyslog.conf', `${lines.join('\n')}\n`);
  const program = ['env', `LD_LIBRARY_PATH=${libraries}`, join(unpacked, 'usr/sbin/rsyslogd'), '-M', join(libraries, 'rsyslog')];
  workspace.provide('rsyslogd', program);
  workspace.provide('logger', ['/usr/bin/logger', '--socket', socket, '--socket-errors=on']);
  await workspace.run(`rsyslogd -N1 -f ${main}`);
  await workspace.serve(`rsyslogd -n -iNONE -f ${main}`).whenReady(() => existsSync(socket), { timeoutMs });
}
