/** Tests mapping certificate subjects to principals, with the examples from KIP-371 and Kafka's documentation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { principalMapping } from '../../../src/core/security/principal-mapping.ts';

const rules = `RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L,
  RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/U, DEFAULT`;

test('the first matching rule wins', () => {
  const map = principalMapping(rules);
  assert.equal(map('CN=kafka-server1, OU=KafkaUsers'), 'KAFKA');
  assert.equal(map('CN=Duke,OU=ServiceUsers,O=Org,C=US'), 'Duke');
  assert.equal(map('CN=Duke,OU=SME,O=mycp,L=Fulton,ST=MD,C=US'), 'duke@sme');
  assert.equal(map('cn=duke,ou=jdk'), 'DUKE');
  assert.equal(map('OU=JavaSoft,O=Sun'), 'OU=JavaSoft,O=Sun');
});

test('missing capture groups and JavaScript-only $ patterns are kept literally', () => {
  assert.equal(principalMapping('RULE:^CN=(.*)$/$1@$4$&/')('CN=a'), 'a@$4$&');
  assert.equal(principalMapping(String.raw`RULE:^CN=(.*)$/$1\$1/`)('CN=a'), 'a$1');
});

test('a subject that matches no rule maps to null', () => {
  assert.equal(principalMapping('RULE:^CN=(.*),OU=x$/$1/')('CN=a'), null);
});

test('an invalid rule throws a RangeError', () => {
  for (const text of ['RULE:^CN=(.*)$', 'default', 'RULE:(/x/', 'DEFAULT, RULE:a/b']) {
    assert.throws(() => principalMapping(text), RangeError, text);
  }
  assert.equal(principalMapping('')('CN=a'), null);
});
