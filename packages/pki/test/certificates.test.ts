/** Tests issuing certificates and formatting distinguished names. */
import assert from 'node:assert/strict';
import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { der, oid, readValue, sequence } from '../src/der.ts';
import { distinguishedName, subjectOf } from '../src/distinguished-name.ts';
import { issueCertificate } from '../src/issue-certificate.ts';

const dates = { notBefore: new Date('2026-01-01'), notAfter: new Date('2051-01-01') };

test('OpenSSL accepts the certificates that a generated CA issues', () => {
  const authority = issueCertificate({ commonName: 'authority', usage: 'authority', ...dates });
  const hosts = ['kafka1.example', '10.0.0.7', '2001:db8::17'];
  const broker = issueCertificate(
    { commonName: 'kafka1', organization: 'Example, Inc.', hosts, usage: 'both', ...dates },
    authority,
  );
  const [ca, own] = [authority, broker].map(({ certificate }) => new X509Certificate(certificate));
  assert.ok(ca !== undefined && own !== undefined);
  assert.ok(ca.ca && !own.ca && own.checkIssued(ca) && own.verify(ca.publicKey));
  assert.deepEqual([own.checkHost('kafka1.example'), own.checkHost('kafka2.example')], ['kafka1.example', undefined]);
  assert.ok(own.checkIP('10.0.0.7') !== undefined && own.checkIP('2001:db8::17') !== undefined);
  assert.equal(own.checkIP('10.0.0.8'), undefined);
  assert.deepEqual(own.keyUsage, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
  assert.equal(new Date(own.validTo).getUTCFullYear(), 2051);
  assert.equal(subjectOf(own.raw), String.raw`CN=kafka1,O=Example\, Inc.`);
});

test('subjects are formatted like X500Principal.getName', () => {
  const part = (id: string, tag: number, text: string): Buffer => der(0x31, sequence(oid(id), der(tag, Buffer.from(text))));
  const name = sequence(
    part('2.5.4.6', 0x13, 'DE'),
    part('0.9.2342.19200300.100.1.25', 0x16, 'example'),
    part('1.2.840.113549.1.9.1', 0x16, 'a@b.c'),
    der(0x31, sequence(oid('2.5.4.11'), der(0x0c, Buffer.from('a'))), sequence(oid('2.5.4.11'), der(0x0c, Buffer.from('b')))),
    part('2.5.4.3', 0x0c, ' #J"ü;r=g '),
  );
  const expected = String.raw`CN=\ \#J\"ü\;r\=g\ ,OU=a+OU=b,1.2.840.113549.1.9.1=#160561406 22e63,DC=example,C=DE`.replace(
    ' 2',
    '2',
  );
  assert.equal(distinguishedName(readValue(name)), expected);
});

test('subject values of every string type are escaped as in Java', () => {
  const utf8 = 0x0c;
  const cases: readonly (readonly [number, string, string])[] = [
    [utf8, 'a#b', String.raw`a\#b`],
    [utf8, '##', String.raw`\#\#`],
    [utf8, ' ', String.raw`\ `],
    [utf8, '  a b ', String.raw`\ \ a b\ `],
    [utf8, '\ra\r', '\\\ra\\\r'],
    [utf8, '\na\t', '\na\t'],
    [utf8, 'a\0b', String.raw`a\00b`],
    [utf8, '', ''],
    [0x13, 'a/b', 'a/b'],
    [0x1b, 'Ab c', 'Ab c'],
    [0x1e, '\0a\0#', String.raw`a\#`],
    [0x12, '17', '#12023137'],
  ];
  for (const [type, text, expected] of cases) {
    const name = sequence(der(0x31, sequence(oid('2.5.4.3'), der(type, Buffer.from(text)))));
    assert.equal(distinguishedName(readValue(name)), `CN=${expected}`);
  }
});
