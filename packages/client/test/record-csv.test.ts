/** Tests the CSV form of records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvErrorRowOf, csvHeader, csvRowOf } from '../src/record-csv.ts';
import type { ConsumedRecord } from '../src/records.ts';

const record: ConsumedRecord = {
  topic: 't',
  partition: 1,
  offset: 7,
  timestamp: 0,
  timestampType: 'CreateTime',
  leaderEpoch: 0,
  key: null,
  value: null,
  headers: [],
};

test('a row tells null, empty and binary data apart, and quotes text', () => {
  const start = '"t",1,7,"1970-01-01T00:00:00.000Z"';
  assert.equal(csvRowOf({ ...record, value: Buffer.alloc(0) }), `${start},,"",,"null","text",\n`);
  assert.equal(
    csvRowOf({ ...record, key: Uint8Array.of(0xfb, 1), value: Buffer.from('a,"b"\nc'), headers: [{ key: 'h', value: null }] }),
    `${start},"0xfb01","a,""b""\nc","[{""key"":""h"",""value"":null}]","hex","text",\n`,
  );
  assert.match(csvRowOf({ ...record, timestamp: -1 }), /^"t",1,7,-1,/);
  assert.match(csvRowOf({ ...record, timestamp: 2 ** 53 - 1 }), /^"t",1,7,9007199254740991,/);
  assert.equal(csvErrorRowOf(record, 'gone').split(',').length, csvHeader.split(',').length);
});

test('no cell is a formula, whether a spreadsheet splits at commas, semicolons or tabs', () => {
  for (const sign of ['=', '+', '-', '@', '\uff1d']) {
    for (const before of ['', ' ', '\u00a0', '\t', '\r', '\n', 'a;', 'a; ', 'a;"', 'a\t', 'a\n', ';;']) {
      const text = `${before}${sign}SUM(1)`;
      const data = Buffer.from(text);
      const row = csvRowOf({ ...record, topic: '-t', key: data, value: data, headers: [{ key: text, value: data }] });
      const cells = [...row.slice(0, -1).split('","'), ...row.split(/[;\t\r\n]/)];
      for (const cell of cells) assert.doesNotMatch(cell, /^["\s]*[=+\-@\uff1d]/, JSON.stringify(row));
    }
  }
  assert.match(csvRowOf({ ...record, value: Buffer.from('a=b-c') }), /,"a=b-c",/);
});

test('a negative number is written as it is, but not a formula that starts like one', () => {
  const cellOf = (text: string) => csvRowOf({ ...record, value: Buffer.from(text) }).split(',')[5];
  for (const text of ['-12.5', '-7', '-1.5E-3']) assert.equal(cellOf(text), `"${text}"`);
  for (const text of ['-12.5+A1', '-1-2', '-', '+49', '-1\n']) assert.equal(cellOf(text), `"'${text}"`);
});

test('a large value of quotes, formulas or spaces is escaped in full', () => {
  const count = 500_000;
  const lengthOf = (text: string) => csvRowOf({ ...record, value: Buffer.from(text) }).length;
  for (const [piece, escapedLength] of [
    ['"', 2],
    [';=', 3],
    [' ', 1],
  ] as const) {
    assert.equal(lengthOf(piece.repeat(count)) - lengthOf(''), count * escapedLength);
  }
});
