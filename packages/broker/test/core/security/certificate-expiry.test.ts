/** Tests which certificates count for the expiry warning and metric. */
import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { issueCertificate, type IssuedCertificate } from '@jackdaw/pki';
import { soonestExpiry } from '../../../src/core/security/tls-identity.ts';

const dayMs = 86_400_000;

function issue(commonName: string, lastDay: number, signer?: IssuedCertificate): IssuedCertificate {
  const usage = commonName === 'broker' ? 'both' : 'authority';
  return issueCertificate({ commonName, usage, notBefore: new Date(0), notAfter: new Date(lastDay * dayMs) }, signer);
}

const root = issue('root', 20);
const middle = issue('middle', 30, root);
const broker = issue('broker', 40, middle);
const parse = ({ certificate }: IssuedCertificate): X509Certificate => new X509Certificate(certificate);
const renewedRoot = Object.defineProperty(parse(root), 'validTo', { value: new Date(90 * dayMs).toUTCString() });

const cases: readonly (readonly [string, chain: IssuedCertificate[], trusted: X509Certificate[] | null, lastDay: number])[] = [
  ['the CA that issued the chain counts', [broker, middle], [parse(root)], 20],
  ['the chain is followed through the trust store', [broker], [parse(root), parse(middle)], 20],
  ['an intermediate CA can be the trust anchor', [broker], [parse(middle)], 30],
  ['an unrelated CA does not count', [broker, middle], [parse(issue('other', 5))], 30],
  ['a former CA with the same name does not count', [broker, middle], [parse(issue('root', 5)), parse(root)], 20],
  ['the later version of a renewed CA counts', [broker, middle], [parse(root), renewedRoot], 30],
  ['without a trust store, only the chain counts', [broker, middle], null, 30],
];

for (const [title, chain, trusted, lastDay] of cases) {
  test(title, () => {
    const entries = [{ key: createPrivateKey(broker.key), chain: chain.map(parse) }];
    assert.equal(soonestExpiry({ entries, trusted }) / dayMs, lastDay);
  });
}
