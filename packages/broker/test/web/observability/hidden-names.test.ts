/** Tests who sees names in /metrics, and how they are removed for other callers. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import type { Socket } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { ConfigView } from '@jackdaw/metadata';
import type { SecurityProtocol } from '../../../src/runtime/config/endpoints.ts';
import { pageFor } from '../../../src/web/observability/hidden-names.ts';
import { nameAccess } from '../../../src/web/observability/name-access.ts';

const kept = ['# HELP a {topic="x"}', 'a 1', 'a{} 1', 'a{broker="1",api="Fetch"} 2', 'a{detail="é \\",topic=\\"}"} 3'];
const hidden = ['a{topic="t"} 1', 'a{broker="1",group="} \\" {"} 2', 'a{api="\\\\",user="u"} 3', 'a{new_label="x"} 4', 'a{'];

test('series with a label that is not known to be public are hidden, wherever the page is split', async () => {
  const page = Buffer.from([...hidden, ...kept, ...hidden].join('\n'));
  for (let at = 0; at <= page.length; at++) {
    const shown = await text(pageFor(Readable.from([page.subarray(0, at), page.subarray(at)]), 'log in'));
    assert.deepEqual(shown.split('\n').slice(2), ['# Names are hidden: log in', 'jackdaw_metrics_names_hidden 1', ...kept, '']);
  }
});

const password = 'a-long-metrics-password';

function seesNames(protocols: SecurityProtocol[], addresses: readonly string[], headers: Record<string, string> = {}): boolean {
  const view = new ConfigView(new Map([['jackdaw.metrics.password', password]]));
  const listeners = protocols.map((protocol) => ({ name: protocol, host: '', port: 0, advertised: null, protocol }));
  const [remoteAddress, localAddress] = addresses;
  return nameAccess({ view, listeners })({ headers, socket: { remoteAddress, localAddress } as Socket }) === null;
}

test('a remote caller needs the metrics login to see names, unless Kafka clients need no login either', () => {
  const remote = ['192.0.2.1', '192.0.2.2'];
  const basic = (login: string): Record<string, string> => ({ authorization: `Basic ${btoa(login)}` });
  assert.equal(seesNames(['PLAINTEXT'], remote), true);
  assert.equal(seesNames(['PLAINTEXT', 'SASL_SSL'], remote), true);
  assert.equal(seesNames(['SASL_SSL'], remote), false);
  assert.equal(seesNames(['SASL_SSL'], remote, basic(`metrics:${password}`)), true);
  assert.equal(seesNames(['SASL_SSL'], remote, basic('metrics:wrong')), false);
  assert.equal(seesNames(['SASL_SSL'], remote, basic(`admin:${password}`)), false);
});

test('a local caller sees names, but one behind a local proxy or sidecar does not', () => {
  assert.equal(seesNames(['SASL_SSL'], ['::ffff:127.0.0.1', '::ffff:127.0.0.1']), true);
  assert.equal(seesNames(['SASL_SSL'], ['::1', '::1']), true);
  for (const headers of [{ 'x-forwarded-for': '192.0.2.1' }, { via: '1.1 proxy' }, { 'x-forwarded-proto': 'https' }])
    assert.equal(seesNames(['SASL_SSL'], ['127.0.0.1', '127.0.0.1'], headers), false);
  assert.equal(seesNames(['SASL_SSL'], ['127.0.0.6', '192.0.2.2']), false);
});

test('a controller-only node hides names once a broker requires a login', () => {
  const request = { headers: {}, socket: { remoteAddress: '192.0.2.1', localAddress: '192.0.2.2' } as Socket };
  const config = { view: new ConfigView(new Map()), listeners: [] };
  assert.equal(nameAccess(config, () => false)(request), null);
  assert.match(nameAccess(config, () => true)(request) ?? '', /set jackdaw\.metrics\.password/);
});
