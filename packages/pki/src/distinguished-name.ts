/**
 * Formats X.500 names as Java's `X500Principal.getName` does (RFC 2253): `CN=alice,OU=sales,O=Example`.
 *
 * ACLs and `ssl.principal.mapping.rules` match against this string, so it must be identical to Java's. Attributes without a
 * short name in RFC 2253 are written as an OID with a hexadecimal value.
 */
import type { Buffer } from 'node:buffer';
import { expectTag, oidText, partsOf, readValue, tags, type DerValue } from './der.ts';

const shortNames: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['2.5.4.6', 'C'],
  ['2.5.4.9', 'STREET'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
]);

/** Decoders for the ASN.1 string types that Java prints as text. Other types are printed in hexadecimal. */
const decoders: ReadonlyMap<number, (bytes: Buffer) => string> = new Map([
  [0x0c, (bytes) => bytes.toString('utf8')],
  [0x13, (bytes) => bytes.toString('latin1')],
  [0x14, (bytes) => bytes.toString('latin1')],
  [0x16, (bytes) => bytes.toString('latin1')],
  [0x1b, (bytes) => bytes.toString('latin1')],
  [0x1e, (bytes) => utf16(bytes)],
]);

/** Returns the subject name of a DER-encoded certificate. */
export function subjectOf(certificate: Buffer): string {
  return distinguishedName(fieldsOf(certificate)[4]);
}

/** Returns the issuer name of a DER-encoded certificate. */
export function issuerOf(certificate: Buffer): string {
  return distinguishedName(fieldsOf(certificate)[2]);
}

/**
 * Returns the certificate's fields after the optional version: serial number, signature algorithm, issuer, validity and
 * subject.
 */
function fieldsOf(certificate: Buffer): readonly DerValue[] {
  const [toBeSigned] = partsOf(expectTag(readValue(certificate), tags.sequence));
  const fields = partsOf(toBeSigned);
  return fields[0]?.tag === 0xa0 ? fields.slice(1) : fields;
}

/** Formats a DER-encoded name. RFC 2253 lists its components in reverse order. */
export function distinguishedName(name: DerValue | undefined): string {
  return partsOf(name)
    .toReversed()
    .map((set) => partsOf(set).map(attribute).join('+'))
    .join(',');
}

function attribute(pair: DerValue): string {
  const [type, value] = partsOf(pair);
  const id = oidText(type);
  const short = shortNames.get(id);
  const decode = value === undefined ? undefined : decoders.get(value.tag);
  if (value === undefined) return `${id}=`;
  if (short === undefined || decode === undefined) return `${short ?? id}=#${value.whole.toString('hex')}`;
  return `${short}=${escaped(decode(value.contents))}`;
}

/** Escapes a value as Java does, which includes every `=` and `#` as well as leading and trailing spaces and carriage returns. */
function escaped(text: string): string {
  return text
    .replaceAll(/[,+"\\<>;=#]/g, String.raw`\$&`)
    .replaceAll('\0', String.raw`\00`)
    .replaceAll(/^[ \r]+|(?<![ \r])[ \r]+$/g, (blanks) => blanks.replaceAll(/./gs, String.raw`\$&`));
}

function utf16(bytes: Buffer): string {
  let text = '';
  for (let at = 0; at + 1 < bytes.length; at += 2) text += String.fromCharCode(bytes.readUInt16BE(at));
  return text;
}
