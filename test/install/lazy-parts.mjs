// Makes an installed broker load the files that it needs only on first use: the console's pages and the three worker threads.
//
//   node lazy-parts.mjs ADMIN-URL API-URL
import assert from 'node:assert/strict';

const [adminUrl, apiUrl] = process.argv.slice(2);
const avro = 'application/vnd.kafka.avro.v2+json';

/**
 * @param {string} url
 * @param {RequestInit} options
 */
async function fetchText(url, options = {}) {
  const response = await fetch(url, options);
  const text = await response.text();
  assert.equal(response.status, 200, `${url}: ${text.slice(0, 300)}`);
  return text;
}

/**
 * @param {string} path
 * @param {string} contentType
 * @param {object} body
 */
async function post(path, contentType, body) {
  const options = { method: 'POST', headers: { 'content-type': contentType }, body: JSON.stringify(body) };
  return JSON.parse(await fetchText(apiUrl + path, options));
}

assert.match(await fetchText(`${adminUrl}/`, { headers: { accept: 'text/html' } }), /<script/);

// A search runs in the scan thread.
assert.match(await fetchText(`${adminUrl}/api/v1/topics/compressed/messages?from=start&contains=42`), /"42"/);

// A large schema is parsed in the schema thread, and a large record is converted in the data thread.
const fields = [{ name: 'text', type: 'string' }];
const schema = JSON.stringify({ type: 'record', name: 'Large', doc: 'd'.repeat(300_000), fields });
const { id } = await post('/subjects/large-value/versions', 'application/json', { schema });
const text = 't'.repeat(300_000);
const { offsets } = await post('/topics/large', avro, { value_schema_id: id, records: [{ value: { text } }] });
const records = await fetchText(`${apiUrl}/topics/large/partitions/${offsets[0].partition}/records?offset=0&timeout=20000`, {
  headers: { accept: avro },
});
assert.ok(records.includes(text), 'the large record is read back');
