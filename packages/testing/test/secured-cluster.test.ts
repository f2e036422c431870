/** Tests the `secure` option: authentication, quotas and their metrics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterQuotas, Cluster } from '@jackdaw/client';
import { startCluster } from '../src/index.ts';

test('a secure cluster requires authentication and throttles a user by its quota', async (context) => {
  const cluster = await startCluster({ secure: true, topics: ['orders'], config: { 'admin.port': 0 } });
  context.after(() => cluster.stop());
  const { bootstrapServers, login } = cluster;
  assert.ok(login !== null);
  assert.equal(login.properties['security.protocol'], 'SASL_SSL');
  const sasl = { ...login, password: 'a-guess' };
  await assert.rejects(Cluster.connect({ bootstrapServers, tls: { ca: login.ca }, sasl }), /Authentication failed/);

  const user = login.username;
  const outcome = await alterQuotas(await cluster.client(), { user }, { producer_byte_rate: 20_000 });
  assert.equal(outcome.error, undefined);
  const page = async (): Promise<string> =>
    (await fetch(`http://127.0.0.1:${cluster.brokers[0]?.broker?.adminPort}/metrics`)).text();
  const valueOf = (text: string, name: string): number =>
    Number(
      text
        .split('\n')
        .find((line) => line.startsWith(`${name} `))
        ?.slice(name.length + 1) ?? Number.NaN,
    );
  await cluster.waitFor('a pause', async () => {
    await cluster.produce('orders', ['x'.repeat(100_000)]);
    return valueOf(await page(), 'kafka_network_requestmetrics_throttletimems{request="Produce",quantile="0.999"}') > 0;
  });
  const metrics = await page();
  const logins = 'kafka_server_socket_server_metrics';
  assert.ok(valueOf(metrics, `${logins}_failed_authentication_total{listener="SASL_SSL"}`) >= 1);
  assert.ok(valueOf(metrics, `${logins}_successful_authentication_total{listener="SASL_SSL"}`) >= 1);
});
