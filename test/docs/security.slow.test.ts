/**
 * Follows docs/operate/security.md with the three brokers that `jackdaw security init` configures. They run on this machine,
 * which works because their certificates are also valid for localhost.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { retryUntil } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { blocksOf, commandsOf, pages } from './manual.ts';
import { expectShown } from './reader.ts';
import { Terminal } from './terminal.ts';

const ids = [1, 2, 3];
const password = 'a-password-of-a-test';

test('the commands of the page set up a secured cluster, and connect an application to it', async (t) => {
  const blocks = blocksOf(pages.find(({ path }) => path === 'docs/operate/security.md') ?? assert.fail('the page is missing'));
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-security-'));
  const terminal = new Terminal(directory, { XDG_CONFIG_HOME: join(directory, '.config') });
  t.after(async () => {
    await terminal.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const ports = await freePorts(6);
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8');
  const write = (name: string, text: string): void => writeFileSync(join(directory, name), withLocalAddresses(text, ports));
  const application = blocks.find(({ text }) => text.startsWith('# alice.properties\n')) ?? assert.fail('no alice.properties');
  write('alice.properties', application.text.replace('PASSWORD', password));
  for (const name of ['alice.txt', 'admin.txt']) write(name, `${password}\n`);

  async function startBrokers(command: string): Promise<void> {
    write('security/client.properties', read('security/client.properties'));
    for (const id of ids) {
      const config = read(`security/broker-${id}.properties`).replaceAll('://:', `://kafka${id}.example:`);
      write(`broker-${id}.properties`, `${config}admin.port=-1\noffsets.topic.num.partitions=2\n`);
    }
    await Promise.all(ids.map((id) => terminal.watch(command.replace('broker-1', `broker-${id}`), /clients are served/)));
    write('server.properties', read('broker-1.properties'));
  }

  // Each command gets a new shell, so exported variables are repeated before it.
  let exported = '';
  for (const { location, text, shown } of blocks.flatMap(commandsOf)) {
    if (text.startsWith('export ')) exported += `${text}; `;
    else if (text.startsWith('jackdaw server start ')) await startBrokers(text);
    else {
      // Broker 1 is running, so `format` gets a directory that has not been used.
      const command = exported + text + (text.startsWith('jackdaw server format ') ? ' --data-dir unused' : '');
      const attempt = async (): Promise<true> => {
        const finished = await terminal.run(command);
        assert.equal(finished.code, 0, `${location}: ${text} printed\n${finished.output}`);
        if (shown !== null) expectShown(text, shown, finished);
        return true;
      };
      await (text === 'jackdaw cluster health' ? retryUntil(text, attempt, { timeoutMs: 60_000 }) : attempt());
    }
    if (text.startsWith('jackdaw server reset-password ')) {
      const profile = '.config/jackdaw/admin.properties';
      write(profile, read(profile).replace(/password="[^"]+"/, `password="${password}"`));
    }
  }
});

function withLocalAddresses(text: string, ports: readonly number[]): string {
  return text.replaceAll(/kafka(\d)\.example:9([01])92/g, (_, id: string, isController: string) => {
    return `127.0.0.1:${ports[Number(id) - 1 + ids.length * Number(isController)]}`;
  });
}
