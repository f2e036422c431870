/** Tests where the node of the installed sample config listens, and where it keeps its data. */
import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { loadConfig } from '@jackdaw/broker';
import { configFiles, editedConfigWarnings, sampleNode } from '../../src/scripts/installed-files.ts';

function expectSamples(home: string, env: Readonly<Record<string, string>>, host: string, logDir: string): void {
  for (const file of ['config/server.properties', 'config/kraft/server.properties']) {
    const loaded = loadConfig({ file, readFile: () => configFiles(sampleNode(home, env)).get(file) ?? '', env: {}, sets: [] });
    assert.ok(loaded.ok);
    const { listeners, controllerListener, logDirs } = loaded.config;
    assert.deepEqual([listeners[0]?.host, controllerListener.host, ...logDirs], [host, host, resolve(logDir)]);
  }
}

test('the sample listens on loopback, and keeps its data in the installation', () => {
  expectSamples(resolve('/opt/my kafka'), {}, 'localhost', '/opt/my kafka/data');
});

test("an installation in a temporary directory keeps its data in the user's data directory", () => {
  expectSamples(join(tmpdir(), 'kafka'), { XDG_DATA_HOME: resolve('/share') }, 'localhost', '/share/jackdaw/kraft-combined-logs');
});

test('advertising another host without listening for it causes a warning with the remedy', () => {
  const readFile = (): string => configFiles(sampleNode('/opt/kafka', {})).get('config/server.properties') ?? '';
  const sets = ['advertised.listeners=PLAINTEXT://kafka.example:9092,CONTROLLER://localhost:9093'];
  const loaded = loadConfig({ file: 'server.properties', readFile, env: {}, sets });
  assert.ok(loaded.ok);
  assert.match(editedConfigWarnings(loaded.config).join(), /put PLAINTEXT:\/\/:9092 in listeners/);
});

test("the image's sample is reachable through a published port", () => {
  expectSamples('/opt/kafka', { JACKDAW_IMAGE: 'true' }, '', '/tmp/kraft-combined-logs');
});
