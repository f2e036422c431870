/** A running broker's directory is replaced by a copy. A symbolic link stands in for a mount, which would need root (B20). */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { brokerCommand, makeDirectory, retryUntil, TestProcess, until } from '@jackdaw/harness';
import { Cluster, createTopics } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';

function contentOf(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => statSync(join(directory, name)).isFile())
    .map(
      (name) =>
        `${name} ${createHash('sha256')
          .update(readFileSync(join(directory, name)))
          .digest('hex')}`,
    )
    .sort();
}

for (const replaced of ['log.dirs', 'metadata.log.dir']) {
  test(`a broker stops when its ${replaced} leads to another directory, and writes nothing there`, async (context) => {
    const root = makeDirectory('replaced');
    const [link, locked, copy] = [join(root, 'link'), join(root, 'locked'), join(root, 'copy')];
    mkdirSync(locked);
    symlinkSync(locked, link, 'junction');
    const [port, controllerPort] = await freePorts(2);
    const settings = Object.entries({
      'node.id': '1',
      listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      'admin.port': '-1',
      'schema.registry.port': '-1',
      'log.dirs': join(root, 'logs'),
      [replaced]: link,
    }).map(([key, value]) => `${key}=${value}`);
    const broker = new TestProcess(brokerCommand({ settings }));
    context.after(() => broker.stop('SIGKILL'));
    const cluster = await retryUntil('the broker serves', () => Cluster.connect({ bootstrapServers: `127.0.0.1:${port}` }));
    context.after(() => cluster.close());
    await createTopics(cluster, [{ name: 'before' }]);
    // Pause the broker, so that no temporary file disappears during the copy.
    broker.child.kill('SIGSTOP');
    cpSync(locked, copy, { recursive: true });
    const before = contentOf(copy);
    rmSync(link);
    symlinkSync(copy, link, 'junction');
    broker.child.kill('SIGCONT');
    void createTopics(cluster, [{ name: 'after' }]).catch(() => undefined);
    await until('the broker has stopped', () => !broker.isRunning);
    assert.match(broker.output, /link is no longer the directory that this broker locked/);
    assert.deepEqual(contentOf(copy), before);
  });
}
