/** Tests that the console URL printed by `dev up` can be opened in a browser. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { freePorts } from '@jackdaw/testing';
import { adminAddress } from '../../src/dev/console-address.ts';
import { parseProperties } from '../../src/input/properties.ts';

test('the console URL follows the admin and console settings', () => {
  const addressWith = (...sets: string[]) => {
    const broker = { id: 1, port: 1, grpcPort: 2, adminPort: 9644, dataDir: '', logFile: '', process: null };
    return adminAddress({ version: 1, clusterId: 'c', sets, brokers: [broker] });
  };
  const plain = 'http://127.0.0.1:9644/';
  assert.deepEqual(addressWith(), { admin: plain, console: plain });
  assert.deepEqual(addressWith('admin.host=0.0.0.0', 'jackdaw.console=off'), { admin: plain, console: null });
  assert.equal(addressWith('admin.host=::1', 'admin.security.protocol=SSL')?.console, 'https://[::1]:9644/');
  assert.equal(addressWith('jackdaw.console.url=https://kafka.example/b{id}/')?.console, 'https://kafka.example/b1/');
  assert.equal(addressWith('admin.port=-1'), null);
});

/** The Accept header that a browser sends. */
const headers = { accept: 'text/html' };

for (const isEncrypted of [false, true]) {
  test(`a secured cluster serves the console over ${isEncrypted ? 'HTTPS, when that is set' : 'HTTP'}`, async (context) => {
    const { address, ca } = await securedCluster(context, isEncrypted ? ['--set', 'admin.security.protocol=SSL'] : []);
    assert.match(address, isEncrypted ? /^https:/ : /^http:/);
    assert.match(isEncrypted ? await pageOver(address, ca) : await (await fetch(address, { headers })).text(), /<title>Jackdaw/);
  });
}

async function securedCluster(context: TestContext, more: string[]): Promise<{ address: string; ca: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-console-'));
  const [port, grpcPort, adminPort] = (await freePorts(3)).map(String) as [string, string, string];
  const ports = ['--port', port, '--grpc-port', grpcPort, '--admin-port', adminPort];
  const bin = fileURLToPath(new URL('../../../bin/jackdaw.js', import.meta.url));
  const child = spawn(process.execPath, [bin, 'dev', 'up', '-n', '1', '--secure', '--data-dir', directory, ...ports, ...more]);
  const ended = once(child, 'exit');
  context.after(async () => {
    child.kill('SIGINT');
    await ended;
    rmSync(directory, { recursive: true, force: true });
  });
  let output = '';
  while (!output.includes('Ctrl-C stops the cluster')) output += String((await once(child.stdout, 'data')) as [Buffer]);
  const client = parseProperties(readFileSync(join(directory, 'security/client.properties'), 'utf8'));
  return { address: /^console: (\S+)$/m.exec(output)?.[1] ?? '', ca: client.get('ssl.truststore.certificates') ?? '' };
}

function pageOver(address: string, ca: string): Promise<string> {
  return new Promise((resolve, reject) => {
    get(address, { ca, headers }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => (text += chunk.toString()));
      response.on('end', () => resolve(text));
    }).on('error', reject);
  });
}
