/** Tests how the container's health check derives the admin address from the broker's arguments. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { adminAddress, type AdminAddress } from '../../../src/runtime/config/admin-address.ts';

const files: Readonly<Record<string, string>> = {
  '/b.properties': 'node.id=1\nadmin.port = 9700\n',
  '/b.yaml': 'admin:\n  port: 9701\n  host: 10.0.0.5\n  security.protocol: SSL\n',
  '/env.properties': 'admin.port=${env:PORT}\n',
  '/off.properties': 'admin.port=-1\n',
};

function addressOf(args: string, env: Record<string, string> = {}): AdminAddress | null {
  return adminAddress(args.split(' '), { env, readFile: (path) => files[path] ?? assert.fail(path) });
}

test('the admin port is read from files, variables and flags with the same precedence as in the broker', () => {
  assert.deepEqual(addressOf(''), { host: '127.0.0.1', port: 9644, isSecure: false });
  for (const args of ['-c /b.properties', '--config /b.properties', '--config=/b.properties', '--node-id 3 -c=/b.properties']) {
    assert.equal(addressOf(args)?.port, 9700, args);
  }
  assert.equal(addressOf('-c /b.properties', { KAFKA_ADMIN_PORT: '9702' })?.port, 9702);
  assert.equal(addressOf('-c /b.properties', { KAFKA_ADMIN_PORT: '9702', JACKDAW_ADMIN_PORT: '9703' })?.port, 9703);
  assert.equal(addressOf('--set admin.port=9704 -c /b.properties', { JACKDAW_ADMIN_PORT: '9703' })?.port, 9704);
  assert.equal(addressOf('--override=admin.port=9705')?.port, 9705);
  assert.equal(addressOf('-c /env.properties', { PORT: '9706' })?.port, 9706);
  assert.equal(addressOf('-c /off.properties'), null);
});

test('a specific admin host is used as is, and a wildcard host becomes loopback', () => {
  assert.deepEqual(addressOf('-c /b.yaml'), { host: '10.0.0.5', port: 9701, isSecure: true });
  assert.equal(addressOf('-c /b.yaml', { JACKDAW_ADMIN_HOST: '0.0.0.0' })?.host, '127.0.0.1');
});
