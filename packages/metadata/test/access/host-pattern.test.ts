/** Tests ACL host patterns: address notations and CIDR ranges. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientHost, hostPattern, invalidHostPattern, matchesHost, parseAddress } from '../../src/access/host-pattern.ts';

function matches(pattern: string, address: string): boolean {
  return matchesHost(hostPattern(pattern), clientHost(address));
}

test('different notations of an address match each other', () => {
  assert.ok(matches('::1', '0:0:0:0:0:0:0:1'));
  assert.ok(matches('0:0:0:0:0:0:0:1', '::1'));
  assert.ok(matches('2001:DB8::a', '2001:db8:0:0::a'));
  assert.ok(matches('10.0.0.1', '::ffff:10.0.0.1'));
  assert.ok(matches('fe80::1', 'fe80::1%eth0'));
  assert.ok(!matches('10.0.0.1', '10.0.0.2'));
  assert.ok(matches('*', '10.0.0.2'));
  assert.equal(clientHost('::ffff:10.0.0.1').text, '10.0.0.1');
  assert.equal(clientHost('::1').text, '0:0:0:0:0:0:0:1');
});

test('a CIDR range matches addresses with its prefix, within the same address family', () => {
  assert.ok(matches('10.0.0.0/8', '10.255.255.255'));
  assert.ok(!matches('10.0.0.0/8', '11.0.0.0'));
  assert.ok(matches('192.168.1.128/25', '192.168.1.200'));
  assert.ok(!matches('192.168.1.128/25', '192.168.1.127'));
  assert.ok(matches('10.0.0.7/32', '10.0.0.7'));
  assert.ok(matches('0.0.0.0/0', '1.2.3.4'));
  assert.ok(!matches('0.0.0.0/0', '::1'));
  assert.ok(matches('2001:db8::/33', '2001:db8:7fff::1'));
  assert.ok(!matches('2001:db8::/33', '2001:db8:8000::1'));
  assert.ok(!matches('::/0', '10.0.0.1'));
});

test('an invalid host pattern is rejected and matches nothing', () => {
  for (const pattern of ['10.0.0.0/33', '10.0.0/8', 'host/8', '::/129', '10.0.0.0/', '10.0.0.0/-1', '10.0.0.0/8/8', '']) {
    assert.notEqual(invalidHostPattern(pattern), null, pattern);
    assert.ok(!matches(pattern, '10.0.0.1'), pattern);
  }
  for (const pattern of ['*', '10.0.0.1', '::1', '10.0.0.0/8', '::/0', 'a-name']) assert.equal(invalidHostPattern(pattern), null);
  for (const text of ['256.0.0.1', '1.2.3', '1.2.3.4.5', ':::', '1:2', 'g::1', '1:2:3:4:5:6:7:8:9', '1::2::3']) {
    assert.equal(parseAddress(text), null, text);
  }
});
